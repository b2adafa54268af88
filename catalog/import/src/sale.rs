//! Converts a regular price and a sale price, with optional dates, to a price and a compare-at
//! price. Pure.

use catalog_api::messages;
use storefront_types::Message;
use time::{Date, Month};

use crate::header::{Cell, Cells, filled};

/// What shoppers pay, and what they paid before.
pub(crate) struct Prices {
    pub(crate) price: Option<Cell>,
    pub(crate) compare_at: Option<Cell>,
    /// What the merchant should know about the days of the reduction.
    pub(crate) remark: Option<Message>,
}

/// Reads `2026-12-31 23:59`, `31.12.2026` and `12/31/26`.
fn day(text: &str) -> Option<Date> {
    let mut parts = text.split(|c: char| !c.is_ascii_digit());
    let mut next = || parts.next()?.parse::<u16>().ok();
    let [year, month, day] = match [next()?, next()?, next()?] {
        [year, month, day] if year >= 1_000 => [year, month, day],
        [month @ ..=12, day, year] if text.contains('/') => [year, month, day],
        [day, month, year] => [year, month, day],
    };
    let year = if year < 100 { year + 2_000 } else { year };
    let month = Month::try_from(u8::try_from(month).ok()?).ok()?;
    Date::from_calendar_date(year.into(), month, u8::try_from(day).ok()?).ok()
}

/// The prices of a reduction without days. Many programs write a sale price of 0 for none.
pub(crate) fn prices(regular: Option<Cell>, sale: Option<Cell>) -> Prices {
    let is_zero = |cell: &Cell| cell.text.chars().all(|c| "0.,-".contains(c));
    let (price, compare_at) = match sale {
        Some(sale) if !is_zero(&sale) => (Some(sale), regular),
        // The sale is over.
        sale => (regular, sale.map(|sale| sale.with(""))),
    };
    Prices {
        price,
        compare_at,
        remark: None,
    }
}

/// The prices of today. `days`: the first and the last day of the reduction.
pub(crate) fn prices_today(
    cells: &Cells<'_>,
    regular: Option<Cell>,
    sale: Option<Cell>,
    days: [Option<Cell>; 2],
) -> Prices {
    let reduced = prices(regular.clone(), sale.clone());
    if filled(reduced.compare_at.clone()).is_none() {
        return reduced;
    }
    let without = || prices(regular, sale.map(|sale| sale.with("")));
    let today = cells.header.today;
    match days.map(|cell| day(&cell?.text)) {
        [_, Some(last)] if last < today => without(),
        [Some(first), _] if first > today => Prices {
            remark: Some(messages::future_sale_ignored(first.to_string())),
            ..without()
        },
        [_, Some(last)] => Prices {
            remark: Some(messages::sale_end_ignored(last.to_string())),
            ..reduced
        },
        [_, None] => reduced,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shops_write_days_in_their_own_way() {
        for text in [
            "2026-02-13 23:59:59",
            "2026-02-13T13:00-0800",
            "2026/2/13 0:00",
            "13.02.2026",
            "2/13/26",
            "13/02/2026",
        ] {
            let read = day(text).map(|day| day.to_string());
            assert_eq!(read.as_deref(), Some("2026-02-13"), "{text}");
        }
        assert_eq!(day("soon"), None);
    }
}
