//! Opens a stored shop on the day of its release. By today's date, its holds, carts and unpaid orders
//! would have expired.

use std::{
    env,
    path::{Path, PathBuf},
    thread,
};

use local_servers::{Packaged, ensure_installed, ensure_packages, guarded};
use time::OffsetDateTime;

const FAKETIME: Packaged = Packaged {
    program: "/usr/bin/faketime",
    name: "libfaketime",
    package: "faketime",
};

/// The dynamic linker expands `$LIB`. libc's `malloc` must win over the jemalloc of Redis, which reads
/// the clock while libfaketime initialises.
const PRELOAD: &str = "/usr/$LIB/faketime/libfaketimeMT.so.1 libc.so.6";

const RELEASE: &str = "STOREFRONT_TEST_RELEASE";

/// `Some` in the process that [`rerun_test_at`] starts.
pub(super) fn release_to_open() -> Option<PathBuf> {
    env::var_os(RELEASE).map(PathBuf::from)
}

/// Runs the calling test in a process whose wall clock starts at `unix_time`. Its children share that
/// clock.
pub(super) fn rerun_test_at(unix_time: i64, release: &Path) {
    ensure_installed(|text| eprintln!("{text}")).unwrap();
    ensure_packages(&[FAKETIME], |text| eprintln!("{text}")).unwrap();
    let offset = unix_time - OffsetDateTime::now_utc().unix_timestamp();
    let output = guarded(&env::current_exe().unwrap(), None, "KILL")
        // The test harness names each thread after its test.
        .args(["--exact", thread::current().name().unwrap()])
        .env(RELEASE, release)
        .env("LD_PRELOAD", PRELOAD)
        .env("FAKETIME", format!("{offset:+}"))
        .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        .output()
        .unwrap();
    let report = crate::running::text(&output);
    // The harness also succeeds if no test has this name.
    assert!(
        report.contains("ok. 1 passed"),
        "{}: {report}",
        release.display()
    );
}
