//! The files that packages have beside the program: links, manual pages and completions.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::symlink,
    path::Path,
};

use clap::Command;
use clap_complete::Shell;
use flate2::{Compression, write::GzEncoder};

use crate::{
    command_line::{self, NAME},
    programs,
};

/// The commands that get a place on the `PATH`. Other packages could have a command `admin`.
const ON_PATH: [&str; 4] = [NAME, "inventory-raft", "inventoryctl", "storefront-edge"];

const COMPLETIONS: [(Shell, &str, &str); 3] = [
    (Shell::Bash, "bash-completion/completions", "storefront"),
    (Shell::Zsh, "zsh/vendor-completions", "_storefront"),
    (Shell::Fish, "fish/vendor_completions.d", "storefront.fish"),
];

/// Fills the folders `programs`, `commands` and `share` below `folder`.
pub(crate) fn write(folder: &Path) -> io::Result<()> {
    let made = |name: &str| {
        let below = folder.join(name);
        fs::create_dir_all(&below).map(|()| below)
    };
    let names = programs::ALL.iter().map(|program| program.name);
    for name in names.chain(["deploy"]) {
        symlink(NAME, made("programs")?.join(name))?;
    }
    for name in ON_PATH {
        symlink("../lib/storefront/storefront", made("commands")?.join(name))?;
    }
    for (shell, place, name) in COMPLETIONS {
        let mut file = File::create(made(&format!("share/{place}"))?.join(name))?;
        clap_complete::generate(shell, &mut command_line::command(), NAME, &mut file);
    }
    let mut command = command_line::command().disable_help_subcommand(true);
    command.build();
    let manuals = made("share/man/man1")?;
    for name in ON_PATH.into_iter().filter(|name| *name != NAME) {
        symlink(
            format!("{NAME}-{name}.1.gz"),
            manuals.join(format!("{name}.1.gz")),
        )?;
    }
    write_manuals(&command, &manuals)
}

/// Writes a page for the command, and one for each command below it.
fn write_manuals(command: &Command, folder: &Path) -> io::Result<()> {
    let manual = clap_mangen::Man::new(command.clone());
    let file = File::create(folder.join(manual.get_filename() + ".gz"))?;
    let mut page = GzEncoder::new(file, Compression::best());
    manual.render(&mut page)?;
    page.finish()?;
    command
        .get_subcommands()
        .filter(|below| !below.is_hide_set())
        .try_for_each(|below| write_manuals(below, folder))
}
