//! The sales on the first page: today beside the same day of last week. Pure.

use orders_api::SalesOfHour;
use serde::Serialize;
use storefront_types::{Currency, Money};
use texts::zone::Zone;
use time::{Duration, OffsetDateTime};

use crate::view::money;

/// Sales of one hour, with the height of its bar in percent.
#[derive(Clone, Copy, Debug, Default, Serialize)]
struct Hour {
    total: i64,
    orders: u64,
    height: i64,
}

/// Figures in the currency with the most orders.
#[derive(Debug, Serialize)]
pub(crate) struct Sales {
    total: String,
    total_before: String,
    orders: u64,
    orders_before: u64,
    average: String,
    /// The current hour. Last week counts until the end of the same hour.
    until: usize,
    today: Vec<Hour>,
    before: Vec<Hour>,
    labels: Vec<String>,
    most: String,
    other_currencies: Vec<String>,
}

/// Converts the response of `/admin/v1/sales` for the last eight days. Hours are those of the
/// shop's zone.
pub(crate) fn compare(rows: &[SalesOfHour], now: OffsetDateTime, zone: &Zone) -> Sales {
    let now = zone.local(now);
    let rows: Vec<_> = rows
        .iter()
        .map(|row| (zone.local(row.hour), row.orders, row.total))
        .collect();
    let mut currencies: Vec<(u64, Currency)> = Vec::new();
    for (_, orders, total) in &rows {
        match currencies
            .iter_mut()
            .find(|(_, known)| *known == total.currency())
        {
            Some((sum, _)) => *sum += orders,
            None => currencies.push((*orders, total.currency())),
        }
    }
    currencies.sort_unstable_by(|a, b| b.cmp(a));
    let currency = currencies
        .first()
        .map_or(Currency::EUR, |(_, currency)| *currency);
    let day = |date: time::Date| {
        let mut hours = vec![Hour::default(); 24];
        for (at, orders, total) in rows
            .iter()
            .filter(|(at, _, total)| at.date() == date && total.currency() == currency)
        {
            // The clocks show one hour twice when they are set back.
            let hour = &mut hours[usize::from(at.hour())];
            hour.total += total.amount();
            hour.orders += orders;
        }
        hours
    };
    let mut today = day(now.date());
    let mut before = day((now - Duration::days(7)).date());
    let most = today
        .iter()
        .chain(&before)
        .map(|hour| hour.total)
        .max()
        .unwrap_or_default()
        .max(1);
    for hour in today.iter_mut().chain(&mut before) {
        // An hour with more refunds than sales has no bar.
        hour.height = hour.total.max(0) * 100 / most;
    }
    let until = usize::from(now.hour());
    let sum = |hours: &[Hour]| {
        hours.iter().fold((0, 0), |(total, orders), hour| {
            (total + hour.total, orders + hour.orders)
        })
    };
    let (total, orders) = sum(&today);
    let (total_before, orders_before) = sum(&before[..=until]);
    let text = |amount| money(Money::new(amount, currency));
    Sales {
        total: text(total),
        total_before: text(total_before),
        average: text(total / i64::try_from(orders.max(1)).unwrap_or(1)),
        orders,
        orders_before,
        until,
        labels: today.iter().map(|hour| text(hour.total)).collect(),
        today,
        before,
        most: text(most),
        other_currencies: currencies
            .iter()
            .skip(1)
            .map(|(_, currency)| currency.to_string())
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use time::macros::datetime;

    #[test]
    fn compares_with_the_same_hours_of_last_week() {
        let row = |hour, orders, amount, currency| json!({"hour": hour, "orders": orders, "total": {"amount": amount, "currency": currency}});
        let rows = [
            row("2026-12-14T09:00:00Z", 2, 2_000, "EUR"),
            row("2026-12-14T11:00:00Z", 9, 9_000, "EUR"),
            row("2026-12-21T09:00:00Z", 4, 5_000, "EUR"),
            row("2026-12-21T09:00:00Z", 1, 700, "USD"),
        ]
        .map(|row| serde_json::from_value(row).unwrap());
        let sales = compare(&rows, datetime!(2026-12-21 10:30 UTC), &Zone::utc());
        assert_eq!(sales.total.as_str(), "€50.00");
        assert_eq!(sales.total_before.as_str(), "€20.00");
        assert_eq!(sales.average.as_str(), "€12.50");
        assert_eq!(sales.orders, 4);
        assert_eq!(sales.orders_before, 2);
        assert_eq!(sales.today[9].height, 55);
        assert_eq!(sales.other_currencies, ["USD"]);
    }

    #[test]
    fn today_begins_at_midnight_in_the_shop() {
        let row = |hour, amount| json!({"hour": hour, "orders": 1, "total": {"amount": amount, "currency": "EUR"}});
        let rows = [
            row("2026-12-20T22:00:00Z", 700),
            row("2026-12-20T23:00:00Z", 500),
            row("2026-12-21T09:00:00Z", -200),
        ]
        .map(|row| serde_json::from_value(row).unwrap());
        let berlin = "Europe/Berlin".parse().unwrap();
        let sales = compare(&rows, datetime!(2026-12-21 10:30 UTC), &berlin);
        assert_eq!(sales.total, "€3.00");
        assert_eq!(sales.until, 11);
        assert_eq!(sales.today[0].height, 100);
        assert_eq!(sales.today[10].height, 0);
    }
}
