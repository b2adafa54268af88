//! Finds server programs. Systems keep them in different folders, and some of these are not in
//! `PATH`.

use std::{
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

/// Folders that have servers on Debian, Ubuntu, Fedora, and with Homebrew.
const FOLDERS: [&str; 6] = [
    "/usr/local/bin",
    "/usr/local/sbin",
    "/usr/bin",
    "/usr/sbin",
    "/opt/homebrew/bin",
    "/home/linuxbrew/.linuxbrew/bin",
];

/// The folders in which programs can be, those of `PATH` first.
pub(crate) fn folders() -> Vec<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    env::split_paths(&path)
        .chain(FOLDERS.map(PathBuf::from))
        .collect()
}

/// The first program that has one of these names.
pub(crate) fn find(names: &[&str]) -> Option<PathBuf> {
    let folders = folders();
    names.iter().find_map(|name| {
        folders
            .iter()
            .map(|folder| folder.join(name))
            .find(|program| program.is_file())
    })
}

/// The path for a program that may be missing. Its start then fails with its name.
fn path_of(names: &[&str]) -> PathBuf {
    find(names).unwrap_or_else(|| PathBuf::from(names[0]))
}

/// Fedora and others have Valkey in the place of Redis.
pub(crate) const REDIS: [&str; 2] = ["redis-server", "valkey-server"];

pub(crate) fn redis() -> PathBuf {
    path_of(&REDIS)
}

pub(crate) fn patroni() -> PathBuf {
    path_of(&["patroni"])
}

pub(crate) fn etcd() -> PathBuf {
    path_of(&["etcd"])
}

pub(crate) fn haproxy() -> PathBuf {
    path_of(&["haproxy"])
}

/// Returns true if every user can enter the directories above `path`. A directory that does not
/// exist yet does not count.
pub fn is_reachable_for_all(path: &Path) -> bool {
    path.ancestors().skip(1).all(|directory| {
        fs::metadata(directory).map_or(true, |found| found.permissions().mode() & 0o001 != 0)
    })
}
