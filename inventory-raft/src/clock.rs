//! The only place that reads the wall clock. The leader stamps log entries with it.

use std::{
    sync::atomic::{AtomicI64, Ordering},
    time::{SystemTime, UNIX_EPOCH},
};

use time::OffsetDateTime;

use crate::ledger::LogTime;

/// The clock of a simulation, for the whole process.
#[cfg(feature = "simulation")]
pub(crate) static SIMULATED: std::sync::OnceLock<fn() -> LogTime> = std::sync::OnceLock::new();

fn simulated() -> Option<LogTime> {
    #[cfg(feature = "simulation")]
    return SIMULATED.get().map(|now| now());
    #[cfg(not(feature = "simulation"))]
    None
}

pub(crate) fn is_simulated() -> bool {
    simulated().is_some()
}

/// How far this node's clock is ahead of the machine's, in milliseconds. For drills.
static AHEAD_MS: AtomicI64 = AtomicI64::new(0);

/// Reads the clock offset from the file every 200 ms. Without a number in the file, the offset is
/// 0.
pub(crate) async fn follow_offset(file: std::path::PathBuf) {
    const READ_INTERVAL: std::time::Duration = std::time::Duration::from_millis(200);
    loop {
        let ahead = tokio::fs::read_to_string(&file)
            .await
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .unwrap_or_default();
        if AHEAD_MS.swap(ahead, Ordering::Relaxed) != ahead {
            tracing::warn!(ahead_ms = ahead, "a drill changed the clock of this node");
        }
        metrics::gauge!("inventory_clock_ahead_ms").set(now().0 as f64 - machine_ms() as f64);
        tokio::time::sleep(READ_INTERVAL).await;
    }
}

fn machine_ms() -> u64 {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Milliseconds since the Unix epoch, or 0 if the clock shows an earlier time.
pub(crate) fn now() -> LogTime {
    simulated().unwrap_or_else(|| {
        LogTime(machine_ms().saturating_add_signed(AHEAD_MS.load(Ordering::Relaxed)))
    })
}

/// The time for a response. RFC 3339 cannot write very late times, so they become the epoch.
pub(crate) fn date(time: LogTime) -> OffsetDateTime {
    let nanos = i128::from(time.0) * 1_000_000;
    OffsetDateTime::from_unix_timestamp_nanos(nanos).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}
