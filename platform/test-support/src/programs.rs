//! Lets tests start optimized services.

use std::{
    env,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::Command,
};

/// `TEST_PROGRAMS`: a folder with the binary `storefront`, which contains all services.
pub fn other_programs() -> Option<PathBuf> {
    env::var_os("TEST_PROGRAMS").map(PathBuf::from)
}

/// Runs the service that cargo has `built`, or the same one of [`other_programs`].
pub fn service_command(built: &str) -> Command {
    let Some(folder) = other_programs() else {
        return Command::new(built);
    };
    let mut command = Command::new(folder.join("storefront"));
    command.arg0(Path::new(built).file_name().unwrap());
    command
}
