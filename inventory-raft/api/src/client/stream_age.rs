//! Makes the age in a heartbeat count until the client reads it.

use std::time::{Duration, Instant};

use time::OffsetDateTime;

use crate::StockChange;

/// The clocks of two machines run at rates that differ by less.
const MAX_DRIFT: f64 = 0.001;

/// Measures how much longer a heartbeat has travelled than the fastest one of its stream.
pub(super) struct StreamAge {
    began: Instant,
    /// The smallest difference between the client's and the node's age of the stream, and the node's at
    /// the last heartbeat.
    fastest: Option<(f64, u64)>,
}

impl StreamAge {
    pub(super) fn new() -> Self {
        Self {
            began: Instant::now(),
            fastest: None,
        }
    }

    pub(super) fn update(&mut self, change: &mut StockChange) {
        let StockChange::Heartbeat {
            as_of,
            age_ms,
            stream_ms,
            ..
        } = change
        else {
            return;
        };
        *age_ms = match *stream_ms {
            Some(sent_ms) => {
                let read_ms = self.began.elapsed().as_secs_f64() * 1_000.0;
                let delay_ms = self.delay_ms(sent_ms, read_ms);
                age_ms.map(|age_ms| age_ms.saturating_add(delay_ms))
            }
            // The node has sent only a time.
            None => as_of.map(|as_of| {
                let age = OffsetDateTime::now_utc() - as_of;
                u64::try_from(age.whole_milliseconds()).unwrap_or_default()
            }),
        };
    }

    fn delay_ms(&mut self, sent_ms: u64, read_ms: f64) -> u64 {
        let difference = read_ms - sent_ms as f64;
        let fastest = self.fastest.map_or(difference, |(fastest, last_ms)| {
            difference.min(fastest + sent_ms.saturating_sub(last_ms) as f64 * MAX_DRIFT)
        });
        self.fastest = Some((fastest, sent_ms));
        let delay = Duration::from_secs_f64((difference - fastest) / 1_000.0);
        u64::try_from(delay.as_millis()).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heartbeat_that_waited_is_older_but_drift_ages_none() {
        let mut stream = StreamAge::new();
        assert_eq!(stream.delay_ms(0, 40.0), 0);
        assert_eq!(stream.delay_ms(1_000, 9_041.0), 8_000);
        assert_eq!(stream.delay_ms(9_000, 9_040.0), 0);
        let day = 86_400_000;
        assert_eq!(stream.delay_ms(day, day as f64 * 1.000_1), 0);
    }
}
