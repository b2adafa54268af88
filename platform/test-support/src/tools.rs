//! Installs programs and libraries that only tests need, each into a folder of its own.
//!
//! All functions panic if the installation fails, with the output of the package manager.

use std::{
    env,
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    path::Path,
    process::Command,
};

use tempfile::TempDir;

use local_servers::{Packaged, ensure_packages};

/// Debian's packages are older, so the tests cannot install it themselves.
const NODE_MAJOR: u32 = 26;

const PIP: Packaged = Packaged {
    program: "/usr/bin/pip3",
    name: "pip",
    package: "python3-pip",
};

/// Runs a command, and returns its standard output. Panics with all output unless it succeeds.
#[track_caller]
pub fn succeed(command: &mut Command) -> String {
    let output = command.output();
    let output = output.unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(
        output.status.success(),
        "{command:?}: {}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn works(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

/// Installs Debian's packages, unless the command works without them.
fn ensure(command: &mut Command, packages: &[Packaged]) {
    if !works(command) {
        let installed = ensure_packages(packages, |text| eprintln!("{text}"));
        installed.unwrap_or_else(|error| panic!("{error}"));
    }
}

/// A temporary folder that all users can enter, because servers refuse to run as root.
pub fn open_folder() -> TempDir {
    let folder = tempfile::tempdir().and_then(|folder| {
        fs::set_permissions(folder.path(), Permissions::from_mode(0o755)).map(|()| folder)
    });
    folder.unwrap_or_else(|error| panic!("no temporary folder: {error}"))
}

/// Returns a folder with `node_modules`.
pub fn from_npm(package: &str) -> TempDir {
    let check = format!("process.exit(parseInt(process.versions.node) >= {NODE_MAJOR} ? 0 : 1)");
    assert!(
        works(Command::new("node").args(["--eval", &check])),
        "this test needs Node.js {NODE_MAJOR} or later for {package}; see docs/develop/tests.md"
    );
    let folder = open_folder();
    let mut npm = Command::new("npm");
    npm.args(["install", "--no-audit", "--no-fund", "--ignore-scripts"]);
    succeed(npm.args(["--prefix", ".", package]).current_dir(&folder));
    folder
}

/// Returns a folder for `PYTHONPATH`, with the programs in `bin`. Takes the arguments of `pip install`.
pub fn from_pypi(packages: &[&str]) -> TempDir {
    ensure(
        Command::new("python3").args(["-m", "pip", "--version"]),
        &[PIP],
    );
    let folder = open_folder();
    let mut pip = Command::new("python3");
    pip.args(["-m", "pip", "install", "--quiet", "--no-compile"]);
    succeed(pip.arg("--target").arg(folder.path()).args(packages));
    folder
}

/// Returns a folder with programs of conda-forge in `env/bin`. A package can have a version, as in
/// `postgresql=14`.
pub fn from_conda(packages: &[&str]) -> TempDir {
    assert!(
        works(Command::new("micromamba").arg("--version")),
        "this test needs micromamba for {packages:?}; see docs/develop/tests.md"
    );
    let folder = open_folder();
    let mut create = Command::new("micromamba");
    create.args(["create", "--yes", "--quiet", "--override-channels"]);
    create.args(["--channel", "conda-forge", "--prefix"]);
    succeed(create.arg(folder.path().join("env")).args(packages));
    folder
}

/// Returns a folder with the files of Debian's packages, such as `usr/sbin/postfix`. The system
/// does not change, so a mail server does not replace that of the machine. Name the libraries too.
pub fn from_debian(packages: &[&str]) -> TempDir {
    let folder = open_folder();
    let mut download = Command::new("apt-get");
    download.arg("download").args(packages).current_dir(&folder);
    if !works(&mut download) {
        // The list of packages is missing or old.
        succeed(Command::new("apt-get").arg("update"));
        succeed(&mut download);
    }
    let files = fs::read_dir(folder.path()).unwrap_or_else(|error| panic!("{error}"));
    let archives: Vec<_> = files.flatten().map(|file| file.path()).collect();
    for archive in archives {
        let mut unpack = Command::new("dpkg-deb");
        succeed(unpack.arg("--extract").arg(archive).arg(folder.path()));
    }
    folder
}

/// Compiles a program of crates.io into `root/bin`, unless that folder has this version. Takes the
/// arguments of `cargo install`.
pub fn from_crates(root: &Path, arguments: &[&str]) {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["install", "--locked", "--debug", "--quiet", "--root"]);
    cargo.arg(root).args(arguments);
    // The lints of this project do not apply to it.
    cargo
        .env_remove("RUSTFLAGS")
        .env_remove("RUSTC_WORKSPACE_WRAPPER");
    succeed(cargo.env("CARGO_PROFILE_DEV_DEBUG", "none"));
}
