//! Gives a program and its children another wall clock.

use std::{fs, path::Path, process::Command, sync::Once};

use local_servers::{Packaged, ensure_installed, ensure_packages};

const FAKETIME: Packaged = Packaged {
    program: "/usr/bin/faketime",
    name: "libfaketime",
    package: "faketime",
};

/// The dynamic linker expands `$LIB`. libc's `malloc` must win over the jemalloc of Redis, which reads
/// the clock while libfaketime initialises.
const PRELOAD: &str = "/usr/$LIB/faketime/libfaketimeMT.so.1 libc.so.6";

/// A process that is killed leaves two files with its id. Another user's process that gets this id then
/// cannot start.
fn remove_stale_files() {
    for file in fs::read_dir("/dev/shm").unwrap().flatten() {
        let name = file.file_name().to_string_lossy().into_owned();
        let prefixes = ["sem.faketime_sem_", "faketime_shm_"];
        let pid = prefixes.iter().find_map(|prefix| name.strip_prefix(prefix));
        if pid.is_some_and(|pid| !Path::new("/proc").join(pid).exists()) {
            // It may belong to another user.
            let _ = fs::remove_file(file.path());
        }
    }
}

/// The caller sets the time.
pub(crate) fn preload(command: &mut Command) -> &mut Command {
    ensure_installed(|text| eprintln!("{text}")).unwrap();
    ensure_packages(&[FAKETIME], |text| eprintln!("{text}")).unwrap();
    static CLEANUP: Once = Once::new();
    CLEANUP.call_once(remove_stale_files);
    command
        .env("LD_PRELOAD", PRELOAD)
        .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
}
