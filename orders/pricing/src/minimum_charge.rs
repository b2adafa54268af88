//! Keeps the amount to pay above the minimum charge of the payment provider.

use orders_api::{DiscountReason, Id};

use crate::quote::{Deduction, Explanation, Quote, Subject};

/// Stands among the discounts of an order whose rest the shop waives.
const WAIVED: &str = "small-rest";

/// Lets gift cards pay less, so that at least `smallest` remains for the provider. If the whole order
/// costs less than that because of a discount or gift card, it costs nothing.
///
/// An order that is so cheap without either of them stays as it is, and nobody can pay it online.
pub(crate) fn keep_payable(quote: &mut Quote, smallest: i64) {
    if quote.to_pay == 0 || quote.to_pay >= smallest {
        return;
    }
    if quote.total >= smallest {
        let mut missing = smallest - quote.to_pay;
        // The last card has the largest balance.
        for card in quote.gift_cards.iter_mut().rev() {
            let less = missing.min(card.amount);
            card.amount -= less;
            missing -= less;
        }
        quote.gift_cards.retain(|card| card.amount > 0);
        quote.to_pay = smallest;
    } else if quote.discount > 0 || !quote.gift_cards.is_empty() {
        waive(quote);
    }
}

fn waive(quote: &mut Quote) {
    let Ok(id) = Id::try_from(WAIVED.to_owned()) else {
        return;
    };
    let mut saved = 0;
    for line in &mut quote.lines {
        saved += line.amount;
        line.discounts.push(Deduction {
            id: id.clone(),
            amount: line.amount,
        });
        line.amount = 0;
        line.tax = 0;
        line.total = 0;
    }
    let shipping = &mut quote.shipping;
    saved += shipping.amount;
    shipping.discount += shipping.amount;
    shipping.amount = 0;
    shipping.tax = 0;
    shipping.total = 0;
    quote.discount += saved;
    quote.taxes.clear();
    quote.tax = 0;
    quote.total = 0;
    quote.gift_cards.clear();
    quote.to_pay = 0;
    quote.explain.push(Explanation {
        subject: Subject::Discount(id),
        result: DiscountReason::Applied { saved },
    });
    quote
        .explain
        .sort_unstable_by(|a, b| a.subject.cmp(&b.subject));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{Cart, quote};

    /// Prices a cup, with a discount on it and gift cards. The provider takes 0.50 and more.
    fn priced(price: i64, off: i64, cards: &[i64]) -> super::Quote {
        let cards = cards.iter().enumerate();
        let cards =
            cards.map(|(nth, balance)| json!({"id": format!("g{nth}"), "balance": balance}));
        let discounts = if off > 0 {
            json!([{"id": "winter", "currency": "EUR", "effect": {"kind": "order", "off": {"amount": off}}}])
        } else {
            json!([])
        };
        let cart: Cart = serde_json::from_value(json!({
            "now": "2026-12-17T10:00:00Z", "delivery": {"country": "DE"}, "discounts": discounts,
            "market": {"id": "eu", "currency": "EUR", "tax_included": true},
            "lines": [{"sku": "CUP", "quantity": 1, "unit_price": price}],
            "shipping_methods": [{"id": "parcel", "rates": [{"price": 0}]}],
            "gift_cards": cards.collect::<Vec<_>>(),
            "payment": {"has_provider": true, "way": null}, "smallest_payment": 50,
        }))
        .unwrap();
        quote(&cart).unwrap()
    }

    #[test]
    fn gift_cards_leave_enough_for_the_provider() {
        for (price, cards, to_pay, paid) in [
            (2_530, vec![2_500], 50, vec![2_480]),
            (2_530, vec![10, 2_500], 50, vec![10, 2_470]),
            (60, vec![5, 10], 50, vec![5, 5]),
            (2_530, vec![3_000], 0, vec![2_530]),
            (2_530, vec![2_000], 530, vec![2_000]),
        ] {
            let quote = priced(price, 0, &cards);
            let amounts: Vec<i64> = quote.gift_cards.iter().map(|card| card.amount).collect();
            assert_eq!(quote.to_pay, to_pay, "{price} {cards:?}");
            assert_eq!(amounts, paid, "{price} {cards:?}");
        }
    }

    #[test]
    fn the_shop_waives_what_a_coupon_leaves() {
        let quote = priced(1_020, 1_000, &[]);
        assert_eq!(quote.total, 0);
        assert_eq!(quote.to_pay, 0);
        assert_eq!(quote.discount, 1_020);
        assert_eq!(quote.lines[0].total, 0);
        let with_card = priced(1_020, 1_000, &[5]);
        assert_eq!(with_card.total, 0);
        assert!(with_card.gift_cards.is_empty());
    }

    #[test]
    fn a_cheap_product_is_no_gift() {
        assert_eq!(priced(20, 0, &[]).to_pay, 20);
    }
}
