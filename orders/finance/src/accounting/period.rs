//! Months, weeks and days at the place of the shop. Pure.

use texts::zone::Zone;
use time::{Date, Duration, OffsetDateTime, macros::format_description};

/// A month such as `2026-12`, or one day of it, such as `2026-12-24`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Month {
    first: Date,
    /// The day after the last one.
    end: Date,
}

/// The length of the buckets of a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Hour,
    Day,
    /// From Monday.
    Week,
    Month,
}

storefront_types::enum_names!(
    Step,
    Hour = "hour",
    Day = "day",
    Week = "week",
    Month = "month"
);

/// The first day of the next month.
fn next_month(first: Date) -> Date {
    let later = first.saturating_add(Duration::days(31));
    later.replace_day(1).unwrap_or(later)
}

impl Month {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let format = format_description!("[year]-[month]-[day]");
        if let Ok(day) = Date::parse(text, format) {
            let end = day.next_day()?;
            return Some(Self { first: day, end });
        }
        let first = Date::parse(&format!("{text}-01"), format).ok()?;
        let end = next_month(first);
        Some(Self { first, end })
    }

    pub(crate) const fn first_day(self) -> Date {
        self.first
    }

    pub(crate) fn last_day(self) -> Date {
        self.end.previous_day().unwrap_or(self.first)
    }

    /// Its first moment, and that of the next month or day.
    pub(crate) fn period(self, zone: &Zone) -> (OffsetDateTime, OffsetDateTime) {
        (zone.start_of(self.first), zone.start_of(self.end))
    }
}

/// Returns the beginnings of all buckets that touch a period, in order. `None` if there are more than
/// `most`.
pub(crate) fn starts(
    (from, to): (OffsetDateTime, OffsetDateTime),
    step: Step,
    zone: &Zone,
    most: usize,
) -> Option<Vec<OffsetDateTime>> {
    let local = zone.local(from);
    let day = local.date();
    let mut starts = Vec::new();
    let mut next_day = match step {
        Step::Hour | Step::Day => day,
        Step::Week => day.saturating_sub(Duration::days(
            day.weekday().number_days_from_monday().into(),
        )),
        Step::Month => day.replace_day(1).unwrap_or(day),
    };
    let mut at = match step {
        Step::Hour => {
            local
                - Duration::seconds(i64::from(local.minute()) * 60 + i64::from(local.second()))
                - Duration::nanoseconds(local.nanosecond().into())
        }
        _ => zone.start_of(next_day),
    };
    while at < to {
        if starts.len() == most {
            return None;
        }
        starts.push(at);
        let before = next_day;
        next_day = match step {
            Step::Hour => next_day,
            Step::Day => next_day.saturating_add(Duration::days(1)),
            Step::Week => next_day.saturating_add(Duration::weeks(1)),
            Step::Month => next_month(next_day),
        };
        at = match step {
            Step::Hour => zone.local(at + Duration::hours(1)),
            // The end of the calendar.
            _ if next_day == before => break,
            _ => zone.start_of(next_day),
        };
    }
    Some(starts)
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    fn berlin() -> Zone {
        "Europe/Berlin".parse().unwrap()
    }

    #[test]
    fn a_month_ends_where_the_next_one_begins() {
        let period = |text: &str| Month::parse(text).unwrap().period(&berlin());
        let (from, to) = period("2026-12");
        assert_eq!(from, datetime!(2026-11-30 23:00 UTC));
        assert_eq!(to, datetime!(2026-12-31 23:00 UTC));
        assert_eq!(period("2026-01").0, datetime!(2025-12-31 23:00 UTC));
        let (from, to) = period("2026-03");
        assert_eq!((to - from).whole_hours(), 31 * 24 - 1);
        let (from, to) = period("2026-12-24");
        assert_eq!(from, datetime!(2026-12-23 23:00 UTC));
        assert_eq!((to - from).whole_hours(), 24);
        for wrong in [
            "",
            "2026",
            "2026-13",
            "2026-0",
            "26-01",
            "2026-1",
            "2026-12-32",
        ] {
            assert_eq!(Month::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn days_are_those_of_the_shop() {
        let period = (
            datetime!(2026-03-28 10:00 UTC),
            datetime!(2026-03-30 10:00 UTC),
        );
        let buckets = |step| starts(period, step, &berlin(), 100).unwrap();
        let days = buckets(Step::Day);
        assert_eq!(days[0], datetime!(2026-03-27 23:00 UTC));
        assert_eq!(days[1], datetime!(2026-03-28 23:00 UTC));
        assert_eq!(days[2], datetime!(2026-03-29 22:00 UTC));
        assert_eq!(days.len(), 3);
        assert_eq!(buckets(Step::Hour).len(), 48);
        assert_eq!(
            buckets(Step::Week),
            [
                datetime!(2026-03-22 23:00 UTC),
                datetime!(2026-03-29 22:00 UTC)
            ]
        );
        assert_eq!(buckets(Step::Month), [datetime!(2026-02-28 23:00 UTC)]);
        assert_eq!(starts(period, Step::Hour, &berlin(), 47), None);
        // The clocks of Kolkata show full hours at half past.
        let kolkata = "Asia/Kolkata".parse().unwrap();
        let hours = starts(period, Step::Hour, &kolkata, 100).unwrap();
        assert_eq!(hours[0], datetime!(2026-03-28 9:30 UTC));
    }
}
