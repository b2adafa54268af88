//! Opens a stored shop on the day of its release. By today's date, its holds, carts and unpaid orders
//! would have expired.

use std::{
    env,
    path::{Path, PathBuf},
    thread,
};

use local_servers::guarded;
use time::OffsetDateTime;

use crate::faketime;

const RELEASE: &str = "STOREFRONT_TEST_RELEASE";

/// `Some` in the process that [`rerun_test_at`] starts.
pub(super) fn release_to_open() -> Option<PathBuf> {
    env::var_os(RELEASE).map(PathBuf::from)
}

/// Runs the calling test in a process whose wall clock starts at `unix_time`. Its children share that
/// clock.
pub(super) fn rerun_test_at(unix_time: i64, release: &Path) {
    let offset = unix_time - OffsetDateTime::now_utc().unix_timestamp();
    let output = faketime::preload(&mut guarded(&env::current_exe().unwrap(), None, "KILL"))
        // The test harness names each thread after its test.
        .args(["--exact", thread::current().name().unwrap()])
        .env(RELEASE, release)
        .env("FAKETIME", format!("{offset:+}"))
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
