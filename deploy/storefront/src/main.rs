//! `storefront`: the launcher, all services and all tools in one file.
//!
//! `storefront orders serve` runs `orders`, and so does a link with the name `orders`.

mod command_line;
mod package_files;
mod programs;

use std::{
    env,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

use anyhow::Context;
use clap::FromArgMatches;
use clap_complete::Shell;
use deploy_api::installation::{self, Installed};
use storefront_allocator as _;
use storefront_service::command_output;

fn main() -> ExitCode {
    installation::declare(Installed {
        disk_faults_library: include_bytes!(concat!(env!("OUT_DIR"), "/disk-faults.so")),
    });
    let called = env::args_os().next().unwrap_or_default();
    let done = match Path::new(&called).file_name().and_then(programs::named) {
        Some(program) => deploy::continue_with_local_shop(program.name).map(|()| (program.main)()),
        None => run().map(ExitCode::from),
    };
    done.unwrap_or_else(|error| {
        eprintln!("error: {}", ::command_line::explain(&error));
        ExitCode::FAILURE
    })
}

fn run() -> anyhow::Result<u8> {
    deploy::hand_over_to_packaged_shop()?;
    let mut arguments = env::args_os().skip(1);
    if let Some(program) = arguments.next().as_deref().and_then(programs::named) {
        // Each program reads the arguments of its process, so the process begins again.
        let error = Command::new(env::current_exe()?)
            .arg0(program.name)
            .args(arguments)
            .exec();
        return Err(error).with_context(|| format!("cannot run {}", program.name));
    }
    let matches = command_line::command().get_matches();
    match matches.subcommand() {
        Some(("completions", of)) => {
            let shell: Shell = *of.get_one("shell").context("name a shell")?;
            let mut command = command_line::command();
            clap_complete::generate(
                shell,
                &mut command,
                command_line::NAME,
                &mut command_output(),
            );
        }
        Some(("package-files", of)) => {
            let folder: &PathBuf = of.get_one("folder").context("name a folder")?;
            package_files::write(folder).with_context(|| folder.display().to_string())?;
        }
        _ => return deploy::run(deploy::Cli::from_arg_matches(&matches)?),
    }
    Ok(0)
}
