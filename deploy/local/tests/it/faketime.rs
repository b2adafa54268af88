//! Gives a program and its children another wall clock.

use std::process::Command;

use local_servers::{Packaged, ensure_installed, ensure_packages};

const FAKETIME: Packaged = Packaged {
    program: "/usr/bin/faketime",
    name: "libfaketime",
    package: "faketime",
};

/// The dynamic linker expands `$LIB`. libc's `malloc` must win over the jemalloc of Redis, which reads
/// the clock while libfaketime initialises.
const PRELOAD: &str = "/usr/$LIB/faketime/libfaketimeMT.so.1 libc.so.6";

/// The caller sets the time.
pub(crate) fn preload(command: &mut Command) -> &mut Command {
    ensure_installed(|text| eprintln!("{text}")).unwrap();
    ensure_packages(&[FAKETIME], |text| eprintln!("{text}")).unwrap();
    command
        .env("LD_PRELOAD", PRELOAD)
        .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
}
