//! Each order equals a confirmation of its shopper.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Units, Violation};

/// What a shopper confirms, and what an order says. The caller writes the texts of both alike.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    pub lines: Units,
    pub address: String,
    pub contact: String,
    /// The shipping method. A shopper without a quote chooses none.
    pub shipping: Option<String>,
    /// Minor units.
    pub total: i64,
}

/// What the shop answered to a checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    Order(String),
    /// A final refusal: nothing was bought.
    Refused,
    /// No answer, or one that asks for a payment or a retry.
    Unknown,
}

/// One press of "Buy now", with all retries of its request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    /// The same before and after a sign-in.
    pub shopper: String,
    /// The `Idempotency-Key`. Each confirmation has its own.
    pub key: String,
    /// The `cart_id` of the request.
    pub cart: Option<String>,
    /// The quote that the request names, or else the cart as the shopper saw it last.
    pub terms: Terms,
    /// The answer to each retry, in order.
    pub answers: Vec<Answer>,
}

/// An order as the shop stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub id: String,
    /// The key of the checkout that made it.
    pub key: Option<String>,
    pub terms: Terms,
}

/// Names the fields in which an order differs. Without a quote, the total may be lower.
fn differences(confirmed: &Terms, order: &Terms) -> Vec<&'static str> {
    let Terms {
        lines,
        address,
        contact,
        shipping,
        total,
    } = confirmed;
    let has_quote = shipping.is_some();
    let fields = [
        ("lines", *lines == order.lines),
        ("address", *address == order.address),
        ("contact", *contact == order.contact),
        ("shipping", !has_quote || *shipping == order.shipping),
        (
            "total",
            order.total == *total || (!has_quote && order.total < *total),
        ),
    ];
    let wrong = fields.into_iter().filter(|(_, is_equal)| !is_equal);
    wrong.map(|(field, _)| field).collect()
}

/// `orders` has only the orders of these shoppers.
pub fn check(confirmations: &[Confirmation], orders: &[Order]) -> Vec<Violation> {
    let by_key: BTreeMap<&str, &Confirmation> = confirmations
        .iter()
        .map(|confirmation| (confirmation.key.as_str(), confirmation))
        .collect();
    let violation = |order: &Order| {
        let Some(confirmation) = order.key.as_deref().and_then(|key| by_key.get(key)) else {
            let what = format!("no shopper confirmed {:?}", order.terms);
            return Some(Violation::new("order_not_confirmed", &order.id, what));
        };
        let wrong = differences(&confirmation.terms, &order.terms);
        (!wrong.is_empty()).then(|| {
            let what = format!(
                "wrong {}: shopper {} confirmed {:?}, but the order has {:?}",
                wrong.join(", "),
                confirmation.shopper,
                confirmation.terms,
                order.terms
            );
            Violation::new("order_differs", &order.id, what)
        })
    };
    orders.iter().filter_map(violation).collect()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn terms() -> Terms {
        Terms {
            lines: Units::from([("lamp".to_owned(), 1)]),
            address: "1 Old Street".to_owned(),
            contact: "a@example.org".to_owned(),
            shipping: Some("standard".to_owned()),
            total: 100,
        }
    }

    pub(crate) fn confirmation(key: &str, answers: &[Answer]) -> Confirmation {
        Confirmation {
            shopper: "1".to_owned(),
            key: key.to_owned(),
            cart: None,
            terms: terms(),
            answers: answers.to_vec(),
        }
    }

    pub(crate) fn order(id: &str, key: &str) -> Order {
        Order {
            id: id.to_owned(),
            key: Some(key.to_owned()),
            terms: terms(),
        }
    }

    #[test]
    fn each_field_of_an_order_counts() {
        let confirmed = [confirmation("k", &[])];
        assert_eq!(check(&confirmed, &[order("o", "k")]), []);
        type Edit = fn(&mut Terms);
        let edits: [(&str, Edit); 5] = [
            ("lines", |terms| terms.lines.clear()),
            ("address", |terms| terms.address.clear()),
            ("contact", |terms| terms.contact.clear()),
            ("shipping", |terms| terms.shipping = None),
            ("total", |terms| terms.total = 1),
        ];
        for (field, edit) in edits {
            let mut wrong = order("o", "k");
            edit(&mut wrong.terms);
            let found = check(&confirmed, &[wrong]);
            assert!(found[0].what.starts_with(&format!("wrong {field}:")));
        }
        let foreign = check(&confirmed, &[order("o", "other")]);
        assert_eq!(foreign[0].kind, "order_not_confirmed");
    }

    #[test]
    fn a_checkout_without_a_quote_may_cost_less_but_not_more() {
        let mut confirmed = confirmation("k", &[]);
        confirmed.terms.shipping = None;
        for (shown, violations) in [(101, 0), (100, 0), (99, 1)] {
            confirmed.terms.total = shown;
            let found = check(std::slice::from_ref(&confirmed), &[order("o", "k")]);
            assert_eq!(found.len(), violations, "{shown}");
        }
    }
}
