//! The bar chart of sales in a period, compared with the previous period. Pure.

use orders_api::SalesOfHour;
use serde::Serialize;
use storefront_types::{Currency, Money};
use texts::zone::Zone;
use time::{Date, Duration};

use crate::{country::dates, i18n::t, period::Days, view::money};

/// `orders` returns no longer lists.
const MAX_BARS: usize = 1_200;

/// The sales of a day, week or month in one currency.
struct Row {
    day: Date,
    orders: u64,
    total: Money,
    refunds: i64,
}

/// A bar, with its height in percent.
#[derive(Clone, Debug, Default, Serialize)]
struct Bar {
    /// Its first day.
    name: String,
    total: String,
    before: String,
    height: i64,
    height_before: i64,
}

/// Figures in the currency with the most orders.
#[derive(Debug, Serialize)]
pub(crate) struct Chart {
    bars: Vec<Bar>,
    most: String,
    total: String,
    total_before: String,
    orders: u64,
    orders_before: u64,
    refunds: String,
    /// The earlier time, such as `Nov 1, 2026 to Nov 30, 2026`.
    before: String,
    other_currencies: Vec<String>,
}

fn rows(sales: &[SalesOfHour], zone: &Zone) -> Vec<Row> {
    let row = |sales: &SalesOfHour| Row {
        day: zone.local(sales.hour).date(),
        orders: sales.orders,
        total: sales.total,
        refunds: sales.refunds.map_or(0, Money::amount),
    };
    sales.iter().map(row).collect()
}

/// The currencies of the rows, those with the most orders first.
fn currencies(rows: &[Row]) -> Vec<Currency> {
    let mut known: Vec<(u64, Currency)> = Vec::new();
    for row in rows {
        let currency = row.total.currency();
        match known.iter_mut().find(|(_, known)| *known == currency) {
            Some((orders, _)) => *orders += row.orders,
            None => known.push((row.orders, currency)),
        }
    }
    known.sort_unstable_by(|a, b| b.cmp(a));
    known.into_iter().map(|(_, currency)| currency).collect()
}

/// The number of the bar that has a day, or `None` if it is before the first one.
fn position(day: Date, first: Date, by: &str) -> Option<usize> {
    let month = |day: Date| i64::from(day.year()) * 12 + i64::from(u8::from(day.month()));
    let monday = |day: Date| {
        let weekday = day.weekday().number_days_from_monday();
        day.saturating_sub(Duration::days(weekday.into()))
    };
    let position = match by {
        "month" => month(day) - month(first),
        "week" => (monday(day) - monday(first)).whole_weeks(),
        _ => (day - first).whole_days(),
    };
    usize::try_from(position).ok()
}

fn name(day: Date) -> String {
    dates().day(day.midnight().assume_utc())
}

/// Converts two answers of `/admin/v1/sales`, for a period and for the time before it. `by` is
/// `day`, `week` or `month`.
pub(crate) fn draw(
    now: &[SalesOfHour],
    before: &[SalesOfHour],
    days: &Days,
    by: &str,
    zone: &Zone,
) -> Option<Chart> {
    if !["day", "week", "month"].contains(&by) {
        return None;
    }
    let count = position(days.to, days.from, by)? + 1;
    let now = rows(now, zone);
    let before = rows(before, zone);
    let currencies = currencies(&now);
    let currency = *currencies.first()?;
    let mut amounts = vec![[0_i64; 2]; count.min(MAX_BARS)];
    let mut orders = [0; 2];
    let mut totals = [0_i64; 2];
    let mut refunds = 0;
    for (nth, (rows, first)) in [(&now, days.from), (&before, days.before_from)]
        .into_iter()
        .enumerate()
    {
        for row in rows.iter().filter(|row| row.total.currency() == currency) {
            // A first week can begin before the period.
            let position = position(row.day, first, by).unwrap_or_default();
            // The time before can be longer. Its last days have no bar, but they count.
            if let Some(bar) = amounts.get_mut(position) {
                bar[nth] += row.total.amount();
            }
            totals[nth] += row.total.amount();
            orders[nth] += row.orders;
            if nth == 0 {
                refunds += row.refunds;
            }
        }
    }
    let most = amounts.iter().flatten().max().copied().unwrap_or_default();
    let most = most.max(1);
    let text = |amount| money(Money::new(amount, currency));
    // More refunds than sales have no bar.
    let height = |amount: i64| amount.max(0).saturating_mul(100) / most;
    let mut bars = vec![Bar::default(); amounts.len()];
    for (bar, [total, before]) in bars.iter_mut().zip(&amounts) {
        bar.total = text(*total);
        bar.before = text(*before);
        bar.height = height(*total);
        bar.height_before = height(*before);
    }
    let mut day = days.from;
    while let Some(bar) = position(day, days.from, by).and_then(|nth| bars.get_mut(nth)) {
        if bar.name.is_empty() {
            bar.name = name(day);
        }
        let Some(next) = day.next_day() else { break };
        day = next;
    }
    Some(Chart {
        most: text(most),
        total: text(totals[0]),
        total_before: text(totals[1]),
        orders: orders[0],
        orders_before: orders[1],
        refunds: text(refunds),
        before: t!(
            "sales-period",
            first = name(days.before_from),
            last = name(days.before_to)
        ),
        other_currencies: currencies[1..].iter().map(Currency::to_string).collect(),
        bars,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn row(hour: &str, orders: u32, amount: i64, currency: &str) -> SalesOfHour {
        let row = json!({"hour": hour, "orders": orders, "total": {"amount": amount, "currency": currency},
            "refunds": {"amount": 100, "currency": currency}});
        serde_json::from_value(row).unwrap()
    }

    #[test]
    fn a_period_stands_beside_the_time_before() {
        let days = Days::parse("2026-12-01", "2026-12-31").unwrap();
        let berlin = "Europe/Berlin".parse().unwrap();
        let now = [
            row("2026-11-30T23:00:00Z", 2, 4_000, "EUR"),
            row("2026-12-30T23:00:00Z", 1, 1_000, "EUR"),
            row("2026-12-30T23:00:00Z", 1, 9_000, "USD"),
        ];
        let before = [row("2026-10-31T23:00:00Z", 1, 2_000, "EUR")];
        let chart = draw(&now, &before, &days, "day", &berlin).unwrap();
        assert_eq!(chart.bars.len(), 31);
        assert_eq!(chart.bars[0].name, "Dec 1, 2026");
        assert_eq!(chart.bars[0].height, 100);
        assert_eq!(chart.bars[0].height_before, 50);
        assert_eq!(chart.bars[30].height, 25);
        assert_eq!(chart.total, "\u{20ac}50.00");
        assert_eq!(chart.total_before, "\u{20ac}20.00");
        assert_eq!(chart.refunds, "\u{20ac}2.00");
        assert_eq!(chart.orders, 3);
        assert_eq!(chart.before, "Nov 1, 2026 to Nov 30, 2026");
        assert_eq!(chart.other_currencies, ["USD"]);
        assert!(draw(&[], &before, &days, "day", &berlin).is_none());
    }

    #[test]
    fn a_longer_month_before_counts_whole() {
        let days = Days::parse("2026-11-01", "2026-11-30").unwrap();
        let now = [row("2026-11-02T00:00:00Z", 1, 1_000, "EUR")];
        let before = [row("2026-10-31T00:00:00Z", 3, 2_000, "EUR")];
        let chart = draw(&now, &before, &days, "day", &Zone::utc()).unwrap();
        assert_eq!(chart.total_before, "\u{20ac}20.00");
        assert_eq!(chart.orders_before, 3);
    }

    #[test]
    fn a_week_can_begin_before_the_period() {
        let days = Days::parse("2026-12-23", "2027-01-05").unwrap();
        let now = [
            row("2026-12-21T00:00:00Z", 1, 1_000, "EUR"),
            row("2027-01-04T00:00:00Z", 1, 2_000, "EUR"),
        ];
        let chart = draw(&now, &[], &days, "week", &Zone::utc()).unwrap();
        assert_eq!(chart.bars.len(), 3);
        assert_eq!(chart.bars[0].height, 50);
        assert_eq!(chart.bars[1].height, 0);
        assert_eq!(chart.bars[2].name, "Jan 4, 2027");
    }
}
