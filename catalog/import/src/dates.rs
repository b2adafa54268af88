//! Parses the dates of a file. Pure.

use time::{Date, Month};

/// The beginnings of the names of the months in English, German, French, Spanish, Italian, Portuguese and
/// Dutch.
const MONTHS: [&str; 12] = [
    "jan jän ene gen",
    "feb fév fev",
    "mar mär mrz maa mrt",
    "apr avr abr",
    "may mai mag mei",
    "jun juin giu",
    "jul juil lug",
    "aug aoû aou ago",
    "sep set",
    "oct okt ott out",
    "nov",
    "dec dez déc dic",
];

/// What the dates of a file show about `05/01/2027`.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DateOrder {
    has_day_first: bool,
    has_month_first: bool,
}

fn date(year: u16, month: u16, day: u16) -> Option<Date> {
    let year = if year < 100 { year + 2_000 } else { year };
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    Date::from_calendar_date(year.into(), month, u8::try_from(day).ok()?).ok()
}

fn named_month(text: &str) -> Option<u16> {
    let text = text.to_lowercase();
    let month = |word: &str| {
        let mut months = (1..).zip(MONTHS);
        months.find(|(_, names)| names.split(' ').any(|name| word.starts_with(name)))
    };
    // The name of a weekday stands before it, and can begin like a month.
    let words = text.split(|c: char| !c.is_alphabetic());
    words.rev().find_map(month).map(|(month, _)| month)
}

/// The date with the day first, and with the month first. They are the same unless the text leaves it open.
fn readings(text: &str) -> [Option<Date>; 2] {
    let numbers = text.split(|c: char| !c.is_ascii_digit());
    let numbers: Vec<u16> = numbers
        .filter_map(|number| number.parse().ok())
        .take(3)
        .collect();
    let certain = match (named_month(text), &numbers[..]) {
        (Some(month), &[year @ 1_000..=9_999, day, ..] | &[day, year, ..]) => {
            date(year, month, day)
        }
        (None, &[year @ 1_000..=9_999, month, day]) => date(year, month, day),
        (None, &[day, month, year]) if text.contains('.') => date(year, month, day),
        (None, &[first, second, year]) => {
            return [date(year, second, first), date(year, first, second)];
        }
        _ => None,
    };
    [certain; 2]
}

impl DateOrder {
    pub(crate) fn learn(&mut self, text: &str) {
        let [day_first, month_first] = readings(text);
        self.has_day_first |= day_first.is_some() && month_first.is_none();
        self.has_month_first |= month_first.is_some() && day_first.is_none();
    }

    /// The earliest and the latest date that a text can mean. `None` if it is no date.
    pub(crate) fn read(self, text: &str) -> Option<(Date, Date)> {
        match (readings(text), self.has_day_first, self.has_month_first) {
            ([Some(date), _], true, false) | ([_, Some(date)], false, true) => Some((date, date)),
            ([Some(one), Some(other)], ..) => Some((one.min(other), one.max(other))),
            ([one, other], ..) => one.or(other).map(|date| (date, date)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(file: &[&str], text: &str) -> Option<String> {
        let mut order = DateOrder::default();
        file.iter().for_each(|text| order.learn(text));
        order
            .read(text)
            .map(|(first, last)| format!("{first} {last}"))
    }

    #[test]
    fn shops_write_days_in_their_own_way() {
        for text in [
            "2026-02-13 23:59:59",
            "2026-02-13T13:00-0800",
            "2026/2/13 0:00",
            "13.02.2026",
            "2/13/26",
            "13/02/2026",
            "13 Feb 2026",
            "February 13th, 2026 8:00 PM",
            "mardi 13 février 2026",
            "13-Feb-26",
        ] {
            assert_eq!(read(&[], text).unwrap(), "2026-02-13 2026-02-13", "{text}");
        }
        assert_eq!(read(&[], "soon"), None);
        assert_eq!(read(&[], "31 Feb 2026"), None);
    }

    #[test]
    fn a_file_has_one_order_of_day_and_month() {
        assert_eq!(
            read(&["20/12/2026"], "05/01/2027").unwrap(),
            "2027-01-05 2027-01-05"
        );
        assert_eq!(
            read(&["12/20/2026"], "05/01/2027").unwrap(),
            "2027-05-01 2027-05-01"
        );
        assert_eq!(read(&[], "05/01/2027").unwrap(), "2027-01-05 2027-05-01");
    }
}
