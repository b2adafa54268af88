//! Converts a regular price and a sale price, with optional dates, to a price and a compare-at
//! price. Pure.

use catalog_api::messages;
use storefront_types::Message;

use crate::header::{Cell, Cells, filled};

/// What shoppers pay, and what they paid before.
pub(crate) struct Prices {
    pub(crate) price: Option<Cell>,
    pub(crate) compare_at: Option<Cell>,
    /// What the merchant should know about the days of the reduction.
    pub(crate) remark: Option<Message>,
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
    // A reduction applies only if it certainly runs.
    let unreadable = |cell: &Cell| Some(messages::sale_date_unreadable(&cell.text));
    let [first, last] =
        days.map(|cell| filled(cell).map(|cell| (cells.header.date_order.read(&cell.text), cell)));
    let shown = |(earliest, latest): (time::Date, time::Date), cell: &Cell| match earliest == latest
    {
        true => earliest.to_string(),
        false => cell.text.clone(),
    };
    let remark = match (&first, &last) {
        (_, Some((Some((_, latest)), _))) if *latest < today => None,
        (Some((Some(days), cell)), _) if days.0 > today => {
            Some(messages::future_sale_ignored(shown(*days, cell)))
        }
        (Some((days, cell)), _) if days.is_none_or(|(_, latest)| latest > today) => {
            unreadable(cell)
        }
        (_, Some((Some(days), cell))) if days.0 >= today => {
            let remark = Some(messages::sale_end_ignored(shown(*days, cell)));
            return Prices { remark, ..reduced };
        }
        (_, Some((_, cell))) => unreadable(cell),
        (_, None) => return reduced,
    };
    Prices {
        remark,
        ..without()
    }
}
