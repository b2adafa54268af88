//! The command line of `storefront`: the launcher's commands, and one for each program.

use std::path::PathBuf;

use clap::{Arg, Command, CommandFactory, value_parser};
use clap_complete::Shell;

use crate::programs;

pub(crate) const NAME: &str = "storefront";

pub(crate) fn command() -> Command {
    let launcher = deploy::Cli::command();
    let anywhere = launcher
        .get_subcommands()
        .filter(|command| !deploy::NEED_SOURCES.contains(&command.get_name()));
    let completions = Command::new("completions")
        .about("Print the script with which a shell completes these commands")
        .arg(
            Arg::new("shell")
                .required(true)
                .value_parser(value_parser!(Shell)),
        );
    let package_files = Command::new("package-files").hide(true).arg(
        Arg::new("folder")
            .required(true)
            .value_parser(value_parser!(PathBuf)),
    );
    let programs = programs::ALL.iter().map(|program| (program.command)());
    let all = anywhere
        .cloned()
        .chain(programs)
        .chain([completions, package_files]);
    Command::new(NAME)
        .version(env!("CARGO_PKG_VERSION"))
        .about("Run a whole shop on this machine, or one of its services")
        .after_help(
            "Try the demo with `storefront up`, or begin your own shop with `storefront init`. Shops \
             keep their data in ~/.local/share/storefront, or in the folder that the variable STOREFRONT_HOME names.\n\n\
             The commands of `orders`, `catalog`, `accounts` and `inventoryctl` act on the local shop, or on the \
             one in --name, unless their flags or variables name other stores.",
        )
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommands(
            all.enumerate()
                .map(|(nth, command)| command.display_order(nth)),
        )
}
