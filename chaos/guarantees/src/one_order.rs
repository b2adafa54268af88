//! One key, one cart, at most one order. A final refusal never becomes an order.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    Violation,
    confirmed::{Answer, Confirmation, Order},
};

/// Call this when the shop has recorded all that it accepted.
pub fn check(confirmations: &[Confirmation], orders: &[Order]) -> Vec<Violation> {
    let stored: BTreeSet<&str> = orders.iter().map(|order| order.id.as_str()).collect();
    let mut made_by: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for order in orders {
        if let Some(key) = &order.key {
            made_by.entry(key).or_default().push(&order.id);
        }
    }
    let mut violations = Vec::new();
    let mut of_cart: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for confirmation in confirmations {
        let key = confirmation.key.as_str();
        let made = made_by.get(key).map_or(&[][..], Vec::as_slice);
        let answered = confirmation
            .answers
            .iter()
            .filter_map(|answer| match answer {
                Answer::Order(id) => Some(id.as_str()),
                Answer::Refused | Answer::Unknown => None,
            });
        let all: BTreeSet<&str> = answered.chain(made.iter().copied()).collect();
        if all.len() > 1 {
            let what = format!("one key has the orders {all:?}");
            violations.push(Violation::new("key_bought_twice", key, what));
        }
        for id in all.difference(&stored) {
            let what = format!("the shop answered key {key} with an order that it does not have");
            violations.push(Violation::new("answered_order_missing", id, what));
        }
        if confirmation.answers.last() == Some(&Answer::Refused) && !made.is_empty() {
            let what = format!("the shop refused the checkout, but made the order {made:?}");
            violations.push(Violation::new("refusal_became_order", key, what));
        }
        if let Some(cart) = &confirmation.cart {
            of_cart.entry(cart).or_default().extend(made);
        }
    }
    for (cart, made) in of_cart.iter().filter(|(_, made)| made.len() > 1) {
        let what = format!("one cart has the orders {made:?}");
        violations.push(Violation::new("cart_bought_twice", cart, what));
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::confirmed::tests::{confirmation, order};

    fn kinds(confirmations: &[Confirmation], orders: &[Order]) -> Vec<&'static str> {
        let violations = check(confirmations, orders);
        violations.iter().map(|found| found.kind).collect()
    }

    #[test]
    fn an_unknown_outcome_may_be_one_order_and_a_refusal_none() {
        let unknown = [confirmation("k", &[Answer::Unknown])];
        let refused = [confirmation("k", &[Answer::Unknown, Answer::Refused])];
        let two = [order("a", "k"), order("b", "k")];
        assert!(kinds(&unknown, &[]).is_empty());
        assert!(kinds(&unknown, &two[..1]).is_empty());
        assert_eq!(kinds(&unknown, &two), ["key_bought_twice"]);
        assert!(kinds(&refused, &[]).is_empty());
        assert_eq!(kinds(&refused, &two[..1]), ["refusal_became_order"]);
    }

    #[test]
    fn an_answered_order_exists() {
        let answered = [confirmation("k", &[Answer::Order("a".to_owned())])];
        assert!(kinds(&answered, &[order("a", "k")]).is_empty());
        assert_eq!(kinds(&answered, &[]), ["answered_order_missing"]);
    }

    #[test]
    fn two_keys_buy_one_cart_once() {
        let tabs = ["k", "l"].map(|key| Confirmation {
            cart: Some("c".to_owned()),
            ..confirmation(key, &[Answer::Unknown])
        });
        let two = [order("a", "k"), order("b", "l")];
        assert!(kinds(&tabs, &two[..1]).is_empty());
        assert_eq!(kinds(&tabs, &two), ["cart_bought_twice"]);
    }
}
