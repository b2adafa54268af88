//! The processor time of one checkout, for each program. It depends less on the machine and on
//! other work than throughput does.

use std::{collections::BTreeMap, time::Duration};

use deploy_api::{Topology, cpu_time};
use tokio::time::{Instant, sleep};

use crate::figures::Figure;

/// The figure with the sum.
pub(crate) const OF_ALL_PROGRAMS: &str = "processor time of a checkout: all programs";

/// A shop is quiet if it uses at most `MAX_IDLE_CPU_TIME` of processor time within `SAMPLE_WINDOW`.
const SAMPLE_WINDOW: Duration = Duration::from_millis(500);
const MAX_IDLE_CPU_TIME: Duration = Duration::from_millis(100);

/// On a slow machine, even an idle shop may never be that quiet.
const LONGEST_WAIT: Duration = Duration::from_secs(15);

/// Waits for the work that the preparation has caused, such as a message for each registration. It
/// would count as work for the first checkouts.
pub(crate) async fn until_quiet(topology: &Topology) {
    let used = || ProcessorTime::read(topology).0.values().sum::<Duration>();
    let began = Instant::now();
    while began.elapsed() < LONGEST_WAIT {
        let before = used();
        sleep(SAMPLE_WINDOW).await;
        if used().saturating_sub(before) <= MAX_IDLE_CPU_TIME {
            return;
        }
    }
}

/// The processor time of each kind of process so far.
pub(crate) struct ProcessorTime(BTreeMap<String, Duration>);

impl ProcessorTime {
    pub(crate) fn read(topology: &Topology) -> Self {
        let mut used: BTreeMap<String, Duration> = BTreeMap::new();
        for process in &topology.processes {
            let name = format!("{:?}", process.kind).to_lowercase();
            *used.entry(name).or_default() += process.pid.and_then(cpu_time).unwrap_or_default();
        }
        Self(used)
    }

    /// The time of each kind of process between `self` and `now`.
    pub(crate) fn until<'a>(
        &'a self,
        now: &'a Self,
    ) -> impl Iterator<Item = (&'a String, Duration)> {
        now.0.iter().map(|(name, after)| {
            let before = self.0.get(name).copied().unwrap_or_default();
            (name, after.saturating_sub(before))
        })
    }

    /// The time since `self`, divided by the number of checkouts. Programs that did nothing for
    /// them are left out.
    pub(super) fn figures(&self, now: &Self, checkouts: u64, bench: &'static str) -> Vec<Figure> {
        let each_us = |time: Duration| time.as_micros() as f64 / checkouts.max(1) as f64;
        let spent: Vec<(&String, f64)> = self
            .until(now)
            .map(|(name, time)| (name, each_us(time)))
            .filter(|(_, us)| *us >= 1.0)
            .collect();
        let sum = spent.iter().map(|(_, us)| us).sum();
        let figure = |name: &str, us: f64| {
            Figure::new(
                bench,
                format!("processor time of a checkout: {name}"),
                us,
                "us",
            )
        };
        let mut figures: Vec<Figure> = spent.iter().map(|(name, us)| figure(name, *us)).collect();
        figures.push(Figure::new(bench, OF_ALL_PROGRAMS, sum, "us"));
        figures
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn divides_the_time_by_the_checkouts() {
        let used = |orders: u64, redis: u64| {
            let times = [("orders", orders), ("redis", redis)];
            ProcessorTime(
                times
                    .map(|(name, ms)| (name.to_owned(), Duration::from_millis(ms)))
                    .into(),
            )
        };
        let figures = used(100, 70).figures(&used(300, 70), 1_000, "checkout/full");
        let expected = ["orders", "all programs"].map(|name| {
            let name = format!("processor time of a checkout: {name}");
            Figure::new("checkout/full", name, 200.0, "us")
        });
        assert_eq!(figures, expected);
    }
}
