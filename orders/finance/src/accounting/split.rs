//! Divides a period into the part that stored sums cover, and its two ends. Pure.

use time::{Duration, OffsetDateTime};

/// The first moment of a time, and the moment after it.
pub(super) type Period = (OffsetDateTime, OffsetDateTime);

/// Sums cover the time from `first` until `last`. Single rows cover the rest of the period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Split {
    pub(super) from: OffsetDateTime,
    pub(super) first: OffsetDateTime,
    pub(super) last: OffsetDateTime,
    pub(super) to: OffsetDateTime,
}

/// Returns the beginning of the step that has this moment. Steps count from 1970 in UTC.
fn step_of(at: OffsetDateTime, step: Duration) -> OffsetDateTime {
    let seconds = at.unix_timestamp().rem_euclid(step.whole_seconds());
    let nanoseconds = Duration::nanoseconds(at.nanosecond().into());
    at.saturating_sub(Duration::seconds(seconds) + nanoseconds)
}

impl Split {
    /// Each sum covers one `step`.
    pub(super) fn new((from, to): Period, step: Duration) -> Self {
        let first = step_of(from.saturating_add(step - Duration::NANOSECOND), step).min(to);
        let last = step_of(to, step).max(first);
        Self {
            from,
            first,
            last,
            to,
        }
    }
}

/// Returns the parts of `earlier` that `period` lacks.
pub(super) fn outside(earlier: Period, period: Period) -> Vec<Period> {
    let before = (earlier.0, earlier.1.min(period.0));
    let after = (earlier.0.max(period.1).max(period.0), earlier.1);
    let parts = [before, after].into_iter();
    parts.filter(|(from, to)| from < to).collect()
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    #[test]
    fn sums_cover_the_whole_days_of_utc() {
        let from = datetime!(2026-12-01 0:00 +1);
        let split = Split::new((from, datetime!(2026-12-08 0:00 +1)), Duration::DAY);
        assert_eq!(split.first, datetime!(2026-12-01 0:00 UTC));
        assert_eq!(split.last, datetime!(2026-12-07 0:00 UTC));

        let day = (split.first, split.first + Duration::DAY);
        let split = Split::new(day, Duration::DAY);
        assert_eq!(split.first, day.0);
        assert_eq!(split.last, day.1);
    }

    #[test]
    fn a_short_period_has_no_sums() {
        let from = datetime!(2026-12-01 9:00:00.5 UTC);
        let to = datetime!(2026-12-01 17:00 UTC);
        let split = Split::new((from, to), Duration::DAY);
        assert_eq!(split.first, to);
        assert_eq!(split.last, to);
    }

    #[test]
    fn no_moment_counts_in_both_times() {
        let at = |day: i64| OffsetDateTime::UNIX_EPOCH + Duration::days(day);
        let period = (at(10), at(20));
        assert_eq!(outside((at(0), at(5)), period), [(at(0), at(5))]);
        assert_eq!(outside((at(5), at(15)), period), [(at(5), at(10))]);
        assert_eq!(outside((at(12), at(15)), period), []);
        let around = [(at(5), at(10)), (at(20), at(25))];
        assert_eq!(outside((at(5), at(25)), period), around);
    }
}
