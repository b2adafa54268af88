//! No coupon, gift card or licence key is used beyond its limit, and none is both refunded and spent.

use crate::Violation;

/// `uses` counts the orders with the coupon that are not cancelled. A merchant may lower a limit below
/// the uses, so `limit` is the highest one under which these orders were placed.
pub fn check_coupon(coupon: &str, limit: u64, uses: u64) -> Option<Violation> {
    (uses > limit).then(|| {
        let what = format!("{uses} uses, but the limit is {limit}");
        Violation::new("coupon_overused", coupon, what)
    })
}

/// Amounts are in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GiftCard {
    /// The first balance.
    pub value: i64,
    /// What the card paid for orders, minus what their refunds put back on it.
    pub spent: i64,
    /// What the buyer of the card got back for it.
    pub refunded: i64,
}

pub fn check_gift_card(id: &str, card: GiftCard) -> Option<Violation> {
    let GiftCard {
        value,
        spent,
        refunded,
    } = card;
    if spent > value {
        let what = format!("a card of {value} paid {spent}");
        return Some(Violation::new("gift_card_overspent", id, what));
    }
    (spent + refunded > value).then(|| {
        let what = format!("a card of {value} paid {spent}, and its buyer got {refunded} back");
        Violation::new("gift_card_refunded_and_spent", id, what)
    })
}

/// The licence keys of one line of an order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Keys {
    /// Units that are paid and not cancelled. A returned key stays with its buyer.
    pub bought: u64,
    /// Keys that the order has.
    pub held: u64,
}

/// Call this when the shop has had the time to provide the keys.
pub fn check_keys(order: &str, sku: &str, Keys { bought, held }: Keys) -> Option<Violation> {
    let kind = match held < bought {
        true => "licence_key_missing",
        false => "licence_key_not_bought",
    };
    (held != bought).then(|| {
        let what = format!("{bought} x {sku} are paid, but the order has {held} keys");
        Violation::new(kind, order, what)
    })
}

/// `orders` are those whose shoppers were shown this key.
pub fn check_key_holders(key: &str, orders: &[&str]) -> Option<Violation> {
    orders.iter().any(|order| *order != orders[0]).then(|| {
        let what = format!("one key belongs to the orders {orders:?}");
        Violation::new("licence_key_sold_twice", key, what)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kind(found: Option<Violation>) -> Option<&'static str> {
        found.map(|found| found.kind)
    }

    #[test]
    fn a_coupon_works_up_to_its_limit() {
        assert_eq!(check_coupon("c", 3, 3), None);
        assert_eq!(kind(check_coupon("c", 3, 4)), Some("coupon_overused"));
    }

    #[test]
    fn the_value_of_a_card_is_spent_or_refunded_once() {
        for (spent, refunded, expected) in [
            (100, 0, None),
            (0, 100, None),
            (40, 60, None),
            (101, 0, Some("gift_card_overspent")),
            (1, 100, Some("gift_card_refunded_and_spent")),
        ] {
            let card = GiftCard {
                value: 100,
                spent,
                refunded,
            };
            assert_eq!(kind(check_gift_card("g", card)), expected, "{card:?}");
        }
    }

    #[test]
    fn each_paid_unit_has_one_key() {
        let with = |held| kind(check_keys("a", "KEY", Keys { bought: 2, held }));
        assert_eq!(with(2), None);
        assert_eq!(with(1), Some("licence_key_missing"));
        assert_eq!(with(3), Some("licence_key_not_bought"));
    }

    #[test]
    fn a_key_has_one_buyer() {
        assert_eq!(check_key_holders("k", &[]), None);
        assert_eq!(check_key_holders("k", &["a", "a"]), None);
        assert!(check_key_holders("k", &["a", "b"]).is_some());
    }
}
