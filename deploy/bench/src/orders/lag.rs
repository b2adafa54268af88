//! What samples of the queues show. The lag of a queue is the age of its oldest item, in seconds.

use std::fmt;

use tokio::time::Instant;

use crate::table::median;

/// A queue with less lag has caught up, even if its usual lag is shorter.
const HARMLESS_LAG_S: f64 = 5.0;

/// One queue feeds the next, so all must have caught up in this many samples in a row.
const CALM_SAMPLES: usize = 10;

#[derive(Clone, Debug)]
pub(super) struct Backlog {
    pub(super) queue: String,
    pub(super) items: i64,
    pub(super) lag: f64,
}

/// All samples have the same queues in the same order.
#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) at: Instant,
    pub(super) backlogs: Vec<Backlog>,
}

impl Sample {
    pub(super) fn is_empty(&self) -> bool {
        self.backlogs.iter().all(|backlog| backlog.items == 0)
    }
}

impl fmt::Display for Sample {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text =
            |Backlog { queue, items, lag }: &Backlog| format!("{queue} {items} ({lag:.1} s)");
        let waiting = self.backlogs.iter().filter(|backlog| backlog.items > 0);
        formatter.write_str(&Vec::from_iter(waiting.map(text)).join(", "))
    }
}

/// One value for each queue, from its lags.
fn summarise(samples: &[Sample], summary: impl Fn(&[f64]) -> f64) -> Vec<(String, f64)> {
    let queues = samples.first().into_iter().flat_map(|one| &one.backlogs);
    let of = |(nth, first): (usize, &Backlog)| {
        let lags = Vec::from_iter(samples.iter().map(|sample| sample.backlogs[nth].lag));
        (first.queue.clone(), summary(&lags))
    };
    queues.enumerate().map(of).collect()
}

pub(super) fn longest(samples: &[Sample]) -> Vec<(String, f64)> {
    summarise(samples, |lags| lags.iter().copied().fold(0.0, f64::max))
}

/// The median lag in the last third, less that in the first. So a single stall does not count.
pub(super) fn growth(samples: &[Sample]) -> Vec<(String, f64)> {
    summarise(samples, |lags| {
        let third = lags.len().div_ceil(3);
        median(lags[lags.len() - third..].to_vec()) - median(lags[..third].to_vec())
    })
}

/// The time since which no queue lags more than `usual`, if that is long enough.
pub(super) fn recovered_at(samples: &[Sample], usual: &[(String, f64)]) -> Option<Instant> {
    let is_calm = |sample: &Sample| {
        let mut both = sample.backlogs.iter().zip(usual);
        both.all(|(backlog, (_, usual))| backlog.lag <= usual.max(HARMLESS_LAG_S))
    };
    let last = samples.last_chunk::<CALM_SAMPLES>()?;
    last.iter().all(is_calm).then_some(last[0].at)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn samples(lags: impl IntoIterator<Item = u8>) -> Vec<Sample> {
        let began = Instant::now();
        let sample = |(second, lag): (u64, u8)| Sample {
            at: began + Duration::from_secs(second),
            backlogs: vec![Backlog {
                queue: "e-mails".to_owned(),
                items: lag.into(),
                lag: lag.into(),
            }],
        };
        (0..).zip(lags).map(sample).collect()
    }

    #[test]
    fn a_rising_lag_is_growth_and_a_stall_is_not() {
        let of_emails = |value| [("e-mails".to_owned(), value)];
        let stall = samples([1, 1, 1, 1, 1, 1, 1, 1, 9]);
        assert_eq!(growth(&stall), of_emails(0.0));
        assert_eq!(longest(&stall), of_emails(9.0));
        assert_eq!(growth(&samples(0..9)), of_emails(6.0));
    }

    #[test]
    fn a_short_calm_is_no_recovery() {
        let usual = longest(&samples([1]));
        let samples = samples([30, 2, 20].into_iter().chain([2; CALM_SAMPLES]));
        let (_, without_last) = samples.split_last().unwrap();
        assert_eq!(recovered_at(without_last, &usual), None);
        assert_eq!(recovered_at(&samples, &usual), Some(samples[3].at));
    }
}
