//! Finds the binaries that tests start.

use std::{
    env,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::Command,
};

/// The binary `name` of another package. `own` is `env!("CARGO_BIN_EXE_…")` of the test's package:
/// Cargo puts all binaries into one folder, but promises no place for those of tests.
pub fn built_program(own: &str, name: &str) -> PathBuf {
    let path = Path::new(own).with_file_name(name);
    assert!(
        path.exists(),
        "{} is not built; run `cargo build --bins`",
        path.display()
    );
    path
}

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
