//! The price breakdown, and what changed in it since the shopper saw it. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use minijinja::value::Serde;
use orders_api::{CheckoutQuote, Deduction};
use serde::{Deserialize, Serialize};
use storefront_types::{Currency, Money};
use uuid::Uuid;

/// A part of the price that differs from the one on the last page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Change {
    part: &'static str,
    from: Money,
    to: Money,
}

/// A line of a cart, a quote or an order.
#[derive(Deserialize)]
pub(crate) struct Line {
    quantity: u32,
    unit_price: Money,
}

fn sum(deductions: &[Deduction]) -> i64 {
    deductions
        .iter()
        .map(|deduction| deduction.amount.amount())
        .sum()
}

/// The place of the fee among the parts. Prices without a fee lack it.
const FEE: usize = 5;

/// The last part is what the shopper pays.
fn parts(quote: &CheckoutQuote) -> [(&'static str, i64); 7] {
    let goods = quote
        .lines
        .iter()
        .map(|line| line.unit_price.amount() * i64::from(line.quantity))
        .sum();
    let cost = &quote.cost;
    [
        ("goods", goods),
        ("discounts", sum(&cost.discounts)),
        ("shipping", cost.shipping.amount()),
        ("tax", cost.tax.amount()),
        ("gift-cards", sum(&cost.gift_cards)),
        (
            "fee",
            cost.fee.as_ref().map_or(0, |fee| fee.amount.amount()),
        ),
        ("total", quote.to_pay.amount()),
    ]
}

/// Writes the parts into a field of the form, so that the next page can compare them.
pub(crate) fn seen(quote: &CheckoutQuote) -> String {
    let mut amounts = parts(quote).map(|(_, amount)| amount.to_string()).to_vec();
    if quote.cost.fee.is_none() {
        amounts.remove(FEE);
    }
    format!("{}.{}", quote.to_pay.currency(), amounts.join("."))
}

fn read(seen: &str) -> Option<(Currency, Vec<i64>)> {
    let (currency, amounts) = seen.split_once('.')?;
    Some((
        currency.parse().ok()?,
        amounts
            .split('.')
            .map(|amount| amount.parse().ok())
            .collect::<Option<_>>()?,
    ))
}

/// The total that the shopper saw.
pub(crate) fn total_of(seen: &str) -> Option<Money> {
    let (currency, amounts) = read(seen)?;
    Some(Money::new(*amounts.last()?, currency))
}

pub(crate) fn changes(seen: &str, quote: &CheckoutQuote) -> Vec<Change> {
    let currency = quote.to_pay.currency();
    let now = parts(quote);
    let Some((_, mut before)) = read(seen).filter(|(known, _)| *known == currency) else {
        return Vec::new();
    };
    if before.len() + 1 == now.len() {
        before.insert(FEE, 0);
    }
    if before.len() != now.len() {
        return Vec::new();
    }
    let differing = now
        .into_iter()
        .zip(before)
        .filter(|((_, now), before)| now != before);
    let money = |amount| Money::new(amount, currency);
    differing
        .map(|((part, now), before)| Change {
            part,
            from: money(before),
            to: money(now),
        })
        .collect()
}

/// The template filter `list_price`: the price of all lines without discounts.
pub(crate) fn list_price(lines: Serde<Vec<Line>>) -> Option<Serde<Money>> {
    let currency = lines.first()?.unit_price.currency();
    let amounts = lines
        .iter()
        .map(|line| line.unit_price.amount() * i64::from(line.quantity));
    Some(Serde(Money::new(amounts.sum(), currency)))
}

/// The template filter `label`: the id of a discount or shipping method without a name, as words.
/// A generated id has none.
pub(crate) fn label(id: &str) -> String {
    if Uuid::parse_str(id).is_ok() {
        return String::new();
    }
    let words = id.replace(['-', '_'], " ");
    let mut letters = words.chars();
    letters
        .next()
        .map(|first| first.to_uppercase().chain(letters).collect())
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use orders_api::{PaymentFee, PaymentMethod};
    use serde_json::json;

    use super::*;

    fn quote(shipping: i64) -> CheckoutQuote {
        let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
        let line = json!({"sku": "LAMP", "title": "Lamp", "quantity": 2, "unit_price": euros(4_200), "amount": euros(8_000)});
        serde_json::from_value(json!({
            "quote_id": "q", "cart_id": "8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3e", "lines": [line],
            "shipping_methods": [], "shipping_method": "standard", "shipping": euros(shipping),
            "discounts": [{"id": "winter", "amount": euros(400)}], "tax": euros(700), "tax_included": true,
            "total": euros(8_000 + shipping), "to_pay": euros(8_000 + shipping), "valid_until": "2026-01-01T00:00:00Z",
        }))
        .unwrap()
    }

    #[test]
    fn only_the_parts_that_changed_are_named() {
        let before = seen(&quote(500));
        assert_eq!(before, "EUR.8400.400.500.700.0.8500");
        assert_eq!(total_of(&before), Some(Money::new(8_500, Currency::EUR)));
        assert_eq!(changes(&before, &quote(500)), []);
        let named = |seen: &str| {
            changes(seen, &quote(900))
                .iter()
                .map(|change| change.part)
                .collect::<Vec<_>>()
        };
        assert_eq!(named(&before), ["shipping", "total"]);
        for unreadable in ["", "EUR", "EUR.x", "USD.8400.400.500.700.0.8500"] {
            assert!(named(unreadable).is_empty(), "{unreadable}");
        }
    }

    #[test]
    fn a_new_fee_is_named() {
        let mut with_fee = quote(500);
        let euros = |amount| Money::new(amount, Currency::EUR);
        with_fee.cost.fee = Some(PaymentFee {
            way: PaymentMethod::CashOnDelivery,
            amount: euros(300),
            tax: euros(0),
        });
        with_fee.to_pay = euros(8_800);
        let parts = |seen: &str, quote: &CheckoutQuote| -> Vec<_> {
            let changes = changes(seen, quote).into_iter();
            changes
                .map(|change| (change.part, change.to.amount()))
                .collect()
        };
        let before = seen(&quote(500));
        assert_eq!(parts(&before, &with_fee), [("fee", 300), ("total", 8_800)]);
        let before = seen(&with_fee);
        assert_eq!(parts(&before, &quote(500)), [("fee", 0), ("total", 8_500)]);
    }

    #[test]
    fn an_id_that_people_chose_is_a_label() {
        assert_eq!(label("WELCOME10"), "WELCOME10".to_owned());
        assert_eq!(label("next-day"), "Next day".to_owned());
        assert_eq!(label("01910000-0000-7000-8000-000000000001"), "");
    }
}
