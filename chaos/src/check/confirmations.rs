//! Compares the orders in PostgreSQL with what shoppers confirmed, and with the answers they got.

use std::collections::{BTreeMap, BTreeSet};

use guarantees::{
    confirmed::{self, Answer, Confirmation, Order},
    one_order,
};

use crate::{
    history::{Checkout, Heard, ShopLine},
    verdict::{Outcome, Verdict, Violation},
};

pub const AS_CONFIRMED: &str = "as_confirmed";
pub const ONE_ORDER: &str = "one_order";

/// Each order has the lines, address, contact, shipping and total that its shopper confirmed.
pub fn as_confirmed(shop: &[ShopLine]) -> Verdict {
    let sales = Sales::of(shop);
    if sales.orders.is_empty() {
        return Verdict::skipped(AS_CONFIRMED, "the history has no order with its terms");
    }
    // An order must also equal a later confirmation that the shop answered with it.
    let mut orders = sales.orders.clone();
    for order in &sales.orders {
        let keys = sales.answered_with(&order.id).iter();
        let keys = keys.map(|nth| Some(sales.confirmations[*nth].key.clone()));
        orders.extend(keys.filter(|key| *key != order.key).map(|key| Order {
            key,
            ..order.clone()
        }));
    }
    let found = confirmed::check(&sales.confirmations, &orders);
    let all = sales.orders.len();
    let summary = match found.len() {
        0 => format!("each of {all} orders is what its shopper confirmed"),
        wrong => format!("{wrong} of {all} orders are not what their shoppers confirmed"),
    };
    Verdict::new(AS_CONFIRMED, Outcome::Pass, summary, sales.explain(found))
}

/// A key and a cart have at most one order, and a refused checkout has none.
pub fn one_order(shop: &[ShopLine]) -> Verdict {
    let sales = Sales::of(shop);
    if sales.orders.is_empty() {
        return Verdict::skipped(ONE_ORDER, "the history has no order with its terms");
    }
    let found = one_order::check(&sales.confirmations, &sales.orders);
    let all = sales.confirmations.len();
    let summary = match found.len() {
        0 => format!("each of {all} confirmations has at most one order, and none if refused"),
        wrong => format!("{wrong} of {all} confirmations contradict the orders"),
    };
    Verdict::new(ONE_ORDER, Outcome::Pass, summary, sales.explain(found))
}

#[derive(Default)]
struct Sales<'a> {
    confirmations: Vec<Confirmation>,
    orders: Vec<Order>,
    /// The attempts of each shopper.
    attempts: BTreeMap<String, Vec<&'a Checkout>>,
    /// Positions in `confirmations`, by the order in their answers.
    answered: BTreeMap<String, Vec<usize>>,
    /// Positions of the confirmations with a form, by their contact.
    forms: BTreeMap<&'a str, Vec<usize>>,
}

impl<'a> Sales<'a> {
    fn of(shop: &'a [ShopLine]) -> Self {
        let mut sales = Self::default();
        let mut positions: BTreeMap<&str, usize> = BTreeMap::new();
        for line in shop {
            if let ShopLine::Checkout(checkout) = line {
                sales.add(checkout, &mut positions);
            }
        }
        for line in shop {
            if let ShopLine::Found(found) = line
                && let Some(terms) = &found.terms
            {
                let id = found.order.to_string();
                // The edge makes the key of a form, so no shopper knows it.
                let key = found.key.clone();
                let key = key.filter(|key| positions.contains_key(key.as_str()));
                let key = key.or_else(|| sales.form_of(&id, &terms.contact));
                let terms = terms.clone();
                sales.orders.push(Order { id, key, terms });
            }
        }
        sales
    }

    fn add(&mut self, checkout: &'a Checkout, positions: &mut BTreeMap<&'a str, usize>) {
        let Some(confirmed) = &checkout.confirmed else {
            return;
        };
        let shopper = checkout.shopper.to_string();
        let nth = *positions.entry(&checkout.key).or_insert_with(|| {
            let nth = self.confirmations.len();
            self.confirmations.push(Confirmation {
                shopper: shopper.clone(),
                key: checkout.key.clone(),
                cart: confirmed.cart_id.clone(),
                terms: confirmed.terms.clone(),
                answers: Vec::new(),
            });
            if confirmed.by_form {
                let contact = &confirmed.terms.contact;
                self.forms.entry(contact).or_default().push(nth);
            }
            nth
        });
        let answer = match (checkout.order, confirmed.heard) {
            (Some(order), _) => {
                let answered = self.answered.entry(order.to_string());
                answered.or_default().push(nth);
                Answer::Order(order.to_string())
            }
            (None, Heard::SoldOut | Heard::Declined | Heard::Changed) => Answer::Refused,
            (None, Heard::Order | Heard::PaymentPage | Heard::Unknown) => Answer::Unknown,
        };
        self.confirmations[nth].answers.push(answer);
        self.attempts.entry(shopper).or_default().push(checkout);
    }

    fn answered_with(&self, order: &str) -> &[usize] {
        self.answered.get(order).map_or(&[], Vec::as_slice)
    }

    /// The key of the form that made an order. If no response named the order, it belongs to the last
    /// form of its shopper that got no other one.
    fn form_of(&self, order: &str, contact: &str) -> Option<String> {
        let has_order = |nth: usize| {
            let mut answers = self.confirmations[nth].answers.iter();
            answers.any(|answer| matches!(answer, Answer::Order(_)))
        };
        let nth = self.answered_with(order).first().or_else(|| {
            let forms = self.forms.get(contact)?;
            forms.iter().rfind(|nth| !has_order(**nth)).or(forms.last())
        })?;
        Some(self.confirmations[*nth].key.clone())
    }

    /// Adds the attempts of the shopper to each violation.
    fn explain(&self, found: Vec<guarantees::Violation>) -> Vec<Violation> {
        let mut shoppers: BTreeMap<&str, &str> = BTreeMap::new();
        for of in &self.confirmations {
            shoppers.insert(&of.key, &of.shopper);
            shoppers.extend(of.cart.as_deref().map(|cart| (cart, of.shopper.as_str())));
        }
        for order in &self.orders {
            let shopper = order.key.as_deref().and_then(|key| shoppers.get(key));
            let shopper = shopper.copied();
            shoppers.extend(shopper.map(|shopper| (order.id.as_str(), shopper)));
        }
        let mut known = BTreeSet::new();
        let found = found.iter().filter(|found| known.insert(found.to_string()));
        let explained = found.map(|found| {
            let shopper = shoppers.get(found.subject.as_str());
            let attempts = shopper.and_then(|shopper| self.attempts.get(*shopper));
            let attempts = attempts.into_iter().flatten();
            Violation {
                what: found.to_string(),
                operations: attempts.map(ToString::to_string).collect(),
            }
        });
        explained.collect()
    }
}

#[cfg(test)]
mod tests {
    use guarantees::confirmed::Terms;
    use uuid::Uuid;

    use super::*;
    use crate::history::{Confirmed, FinalState, Found, Out};

    fn terms(address: &str) -> Terms {
        Terms {
            address: address.to_owned(),
            contact: "ada@shopper.example".to_owned(),
            ..Terms::default()
        }
    }

    fn attempt(key: &str, address: &str, heard: Heard, order: Option<u128>) -> ShopLine {
        let confirmed = Confirmed {
            session: 1,
            terms: terms(address),
            cart_id: None,
            quote_id: None,
            by_form: key.starts_with("form"),
            heard,
            problem: None,
        };
        ShopLine::Checkout(Checkout {
            order: order.map(Uuid::from_u128),
            confirmed: Some(Box::new(confirmed)),
            ..Checkout::example(key, (1, Some(2)), Out::Unknown)
        })
    }

    fn stored(order: u128, key: Option<&str>, address: &str) -> ShopLine {
        ShopLine::Found(Found {
            order: Uuid::from_u128(order),
            inventory: FinalState::Sold,
            reserved: Vec::new(),
            recorded: Vec::new(),
            recorded_at: None,
            key: key.map(str::to_owned),
            terms: Some(terms(address)),
        })
    }

    #[test]
    fn an_order_must_have_the_corrected_address() {
        let verdict = |key, address| {
            as_confirmed(&[
                attempt("old", "1 Old Street", Heard::PaymentPage, None),
                attempt("new", "9 New Road", Heard::Order, Some(7)),
                stored(7, Some(key), address),
            ])
        };
        assert_eq!(verdict("new", "9 New Road").outcome, Outcome::Pass);
        let wrong = verdict("old", "1 Old Street").violations.remove(0);
        assert!(wrong.what.contains("wrong address"), "{wrong:?}");
        assert_eq!(wrong.operations.len(), 2);
    }

    #[test]
    fn a_form_whose_response_was_lost_may_have_an_order_and_a_refused_one_none() {
        let history = |heard| {
            [
                attempt("form-1", "1 Old Street", heard, None),
                stored(7, Some("of-the-edge"), "1 Old Street"),
            ]
        };
        assert_eq!(one_order(&history(Heard::Unknown)).outcome, Outcome::Pass);
        assert_eq!(
            as_confirmed(&history(Heard::Unknown)).outcome,
            Outcome::Pass
        );
        let wrong = one_order(&history(Heard::Changed)).violations.remove(0);
        assert!(wrong.what.starts_with("refusal_became_order"), "{wrong:?}");
    }

    #[test]
    fn each_planted_fault_has_its_violation() {
        const STREET: &str = "1 Old Street";
        let bought = |key, order| {
            let mut line = attempt(key, STREET, Heard::Order, Some(order));
            if let ShopLine::Checkout(checkout) = &mut line {
                checkout.confirmed.as_mut().unwrap().cart_id = Some("cart".to_owned());
            }
            line
        };
        let mut foreign = stored(8, Some("unsent"), STREET);
        if let ShopLine::Found(found) = &mut foreign {
            found.terms.as_mut().unwrap().contact.clear();
        }
        for (kind, fault) in [
            ("key_bought_twice", vec![stored(8, None, STREET)]),
            ("order_not_confirmed", vec![foreign]),
            ("answered_order_missing", vec![bought("b", 8)]),
            (
                "cart_bought_twice",
                vec![bought("b", 8), stored(8, Some("b"), STREET)],
            ),
            (
                "order_differs",
                vec![bought("b", 8), stored(8, Some("b"), "9 New Road")],
            ),
        ] {
            let mut history = vec![bought("form-1", 7), stored(7, None, STREET)];
            history.extend(fault);
            let mut found = as_confirmed(&history).violations;
            found.extend(one_order(&history).violations);
            assert!(found[0].what.starts_with(kind), "{kind}: {found:?}");
        }
    }
}
