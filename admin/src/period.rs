//! Default reporting periods, and the periods that they are compared with. Pure.

use time::{Date, Duration, Month, OffsetDateTime, macros::format_description};

/// Weeks on the page with the sales.
const WEEKS: i64 = 8;

/// Names and values of a query.
type Choice = Vec<(&'static str, String)>;

/// The last whole month.
pub(crate) fn last_month(now: OffsetDateTime) -> Choice {
    let end = now.date().saturating_sub(Duration::days(now.day().into()));
    let month = format!("{:04}-{:02}", end.year(), u8::from(end.month()));
    vec![("month", month)]
}

pub(crate) fn this_month(now: OffsetDateTime) -> Choice {
    let month = format!("{:04}-{:02}", now.year(), u8::from(now.month()));
    vec![("month", month)]
}

/// This month as both ends of a period.
pub(crate) fn days_of_month(now: OffsetDateTime) -> Choice {
    let ends = |(_, month): (&str, String)| [("from", month.clone()), ("to", month)];
    this_month(now).into_iter().flat_map(ends).collect()
}

/// The year of the sellers' income that the owner reports next. The last one is due on 31 January.
pub(crate) fn report_year(now: OffsetDateTime) -> i32 {
    now.year() - i32::from(now.month() == Month::January)
}

/// The last weeks with today.
pub(crate) fn last_weeks(now: OffsetDateTime) -> Choice {
    let from = now.date().saturating_sub(Duration::weeks(WEEKS));
    vec![
        ("from", from.to_string()),
        ("to", now.date().to_string()),
        ("by", "week".to_owned()),
    ]
}

/// Adds to a query what it leaves open.
pub(crate) fn complete(query: &mut Vec<(String, String)>, missing: Choice) {
    for (name, value) in missing {
        if !query.iter().any(|(known, _)| known == name) {
            query.push((name.to_owned(), value));
        }
    }
}

/// A period, and the time that it is compared with. Each has its first and its last day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Days {
    pub(crate) from: Date,
    pub(crate) to: Date,
    pub(crate) before_from: Date,
    pub(crate) before_to: Date,
}

/// Returns the first day of the month that is some months after that of `day`.
fn month_after(day: Date, months: i32) -> Option<Date> {
    let month = day.year() * 12 + i32::from(u8::from(day.month())) - 1 + months;
    let of_year = u8::try_from(month.rem_euclid(12) + 1).ok()?;
    let of_year = Month::try_from(of_year).ok()?;
    Date::from_calendar_date(month.div_euclid(12), of_year, 1).ok()
}

impl Days {
    /// Takes two days such as `2026-12-01`. Whole months are compared with the months before, and
    /// other periods with the same days of earlier weeks, because weekends sell differently.
    pub(crate) fn parse(from: &str, to: &str) -> Option<Self> {
        let format = format_description!("[year]-[month]-[day]");
        let from = Date::parse(from, format).ok()?;
        let to = Date::parse(to, format).ok().filter(|to| *to >= from)?;
        let next = to.next_day()?;
        if from.day() == 1 && next.day() == 1 {
            let number = |day: Date| day.year() * 12 + i32::from(u8::from(day.month()));
            return Some(Self {
                from,
                to,
                before_from: month_after(from, number(from) - number(next))?,
                before_to: from.previous_day()?,
            });
        }
        let weeks = ((next - from).whole_days() + 6) / 7;
        Some(Self {
            from,
            to,
            before_from: from.checked_sub(Duration::weeks(weeks))?,
            before_to: to.checked_sub(Duration::weeks(weeks))?,
        })
    }

    /// What a request for products or countries adds to its query.
    pub(crate) fn compared(&self) -> String {
        let Self {
            before_from,
            before_to,
            ..
        } = self;
        format!("&before_from={before_from}&before_to={before_to}")
    }
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    #[test]
    fn the_first_period_is_the_last_one() {
        let month = |now| last_month(now).remove(0).1;
        assert_eq!(month(datetime!(2027-01-01 0:00 UTC)), "2026-12");
        assert_eq!(month(datetime!(2026-03-31 23:59 UTC)), "2026-02");
        let weeks = last_weeks(datetime!(2026-12-23 8:00 UTC));
        assert_eq!(weeks[0].1, "2026-10-28");
        assert_eq!(weeks[1].1, "2026-12-23");
    }

    #[test]
    fn a_period_is_compared_with_one_that_sells_alike() {
        let before = |from, to| {
            let days = Days::parse(from, to)?;
            Some(format!("{} {}", days.before_from, days.before_to))
        };
        for (from, to, expected) in [
            ("2026-12-01", "2026-12-31", Some("2026-11-01 2026-11-30")),
            ("2026-01-01", "2026-03-31", Some("2025-10-01 2025-12-31")),
            ("2026-12-23", "2026-12-23", Some("2026-12-16 2026-12-16")),
            ("2026-12-14", "2026-12-20", Some("2026-12-07 2026-12-13")),
            ("2026-12-10", "2026-12-20", Some("2026-11-26 2026-12-06")),
            ("2026-12-20", "2026-12-10", None),
            ("2026-12-01T00:00:00Z", "2026-12-31", None),
        ] {
            assert_eq!(before(from, to).as_deref(), expected, "{from} {to}");
        }
    }
}
