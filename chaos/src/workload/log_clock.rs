//! Dates the inventory's changes on the clock of the run.
//!
//! The log's clock can be far from every other one. But it never goes back, so its readings during the
//! run say between which two of them a change was committed.

use std::time::Duration;

use inventory_api::InventoryClient;
use storefront_service::background_context;
use tokio::sync::watch;

use super::Meter;
use crate::check::IN_LOG_NS;

/// The precision of a change's time while the log's clock is wrong.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The log's clock had this value at some time between `call` and `ret`.
struct Reading {
    call: u64,
    ret: u64,
    applied_ms: u64,
}

/// In the order of their times. Empty if the leader does not tell its clock.
pub(super) struct Readings(Vec<Reading>);

impl Readings {
    pub(super) async fn take(
        client: &InventoryClient,
        meter: &Meter,
        mut ended: watch::Receiver<bool>,
    ) -> Self {
        let mut readings = Vec::new();
        loop {
            let is_last = *ended.borrow();
            let call = meter.now();
            let placement = client.placement(&background_context()).await;
            if let Some(clock) = placement.ok().and_then(|found| found.log_clock) {
                readings.push(Reading {
                    call,
                    ret: meter.now(),
                    applied_ms: clock.applied_ms,
                });
            }
            let end = tokio::time::timeout(POLL_INTERVAL, ended.wait_for(|ended| *ended));
            if is_last || matches!(end.await, Ok(Err(_))) {
                return Self(readings);
            }
        }
    }

    /// The earliest time of a change, and the latest one if that differs. `stamp_ms` is its stamp, and
    /// `stamped` the same as a time of the run, which counts if the readings allow it.
    pub(super) fn date(&self, stamp_ms: u64, stamped: u64) -> (u64, Option<u64>) {
        let next = self.0.partition_point(|read| read.applied_ms < stamp_ms);
        let earliest = self.0[..next].last().map_or(0, |before| before.call);
        let latest = self.0.get(next).map_or(u64::MAX, |after| after.ret);
        match (earliest.saturating_sub(IN_LOG_NS)..=latest).contains(&stamped) {
            true => (stamped, None),
            false => (earliest, Some(latest)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_stamp_counts_only_between_the_readings_around_it() {
        let read = |(at, applied_ms): (u64, u64)| Reading {
            call: at * SECOND,
            ret: at * SECOND + 1,
            applied_ms,
        };
        let readings = Readings([(10, 100), (20, 200), (30, 300)].map(read).into());
        assert_eq!(readings.date(150, 15 * SECOND), (15 * SECOND, None));
        for wrong in [0, 1_200 * SECOND] {
            let between = (10 * SECOND, Some(20 * SECOND + 1));
            assert_eq!(readings.date(150, wrong), between);
        }
        assert_eq!(
            readings.date(50, 1_200 * SECOND),
            (0, Some(10 * SECOND + 1))
        );
        assert_eq!(Readings(Vec::new()).date(150, SECOND), (SECOND, None));
    }
}
