//! What a shopper confirms with one press of "Buy now", and what the shop answers.

use guarantees::{Units, confirmed::Terms};
use orders_api::{Address, Cart, CheckoutQuote};
use uuid::Uuid;

use super::cart::units;
use crate::workload::destination;

pub(super) struct Confirmation {
    pub(super) key: String,
    pub(super) terms: Terms,
    pub(super) address: Address,
    pub(super) cart_id: Option<String>,
    pub(super) quote_id: Option<String>,
    /// `None`: the shopper pays on the provider's page, or the shop takes no payments.
    pub(super) card: Option<&'static str>,
    /// The fields of the checkout form, if the shopper sends one.
    pub(super) form: Option<Vec<(&'static str, String)>>,
}

pub(super) enum Answer {
    /// With its lines, if the response has them.
    Order(Uuid, Option<Units>),
    SoldOut,
    Declined,
    /// With the new quote, if the response has one.
    Changed(Option<Box<CheckoutQuote>>),
    /// With the path of the page.
    PaymentPage(String),
    /// With the ticket.
    WaitingRoom(String),
    Unknown,
}

/// Each shopper has another address, so that a mix-up shows.
pub(super) fn address(shopper: u64, is_corrected: bool) -> Address {
    let (street, postal_code, city) = match is_corrected {
        false => ("Old Street", "10115", "Berlin"),
        true => ("New Road", "20095", "Hamburg"),
    };
    let place = destination::domestic().unwrap_or_else(|| Address {
        city: city.to_owned(),
        postal_code: postal_code.to_owned(),
        ..destination::address()
    });
    Address {
        line1: format!("{} {street}", shopper + 1),
        ..place
    }
}

/// As the lookup of an order writes it.
fn one_line(address: &Address) -> String {
    let Address {
        name,
        line1,
        line2,
        city,
        region,
        postal_code,
        country,
    } = address;
    let parts = [
        Some(name),
        Some(line1),
        line2.as_ref(),
        Some(postal_code),
        Some(city),
        region.as_ref(),
        Some(country),
    ];
    let parts = parts.into_iter().flatten().map(String::as_str);
    Vec::from_iter(parts.filter(|part| !part.is_empty())).join(", ")
}

pub(super) fn quoted_units(quote: &CheckoutQuote) -> Units {
    let lines = quote.lines.iter();
    lines
        .map(|line| (line.sku.to_string(), line.quantity.into()))
        .collect()
}

impl Confirmation {
    fn new(address: Address, contact: &str, lines: Units, total: i64) -> Self {
        let terms = Terms {
            lines,
            address: one_line(&address),
            contact: contact.to_owned(),
            shipping: None,
            total,
        };
        Self {
            key: Uuid::new_v4().to_string(),
            terms,
            address,
            cart_id: None,
            quote_id: None,
            card: None,
            form: None,
        }
    }

    /// `None` if the cart shows no total.
    pub(super) fn of_cart(cart: &Cart, address: Address, contact: &str) -> Option<Self> {
        let total = cart.total?.amount();
        Some(Self {
            cart_id: cart.id.map(|id| id.to_string()),
            ..Self::new(address, contact, units(cart), total)
        })
    }

    pub(super) fn of_quote(quote: &CheckoutQuote, address: Address, contact: &str) -> Self {
        let cost = &quote.cost;
        let of_sellers = cost.parts.iter().filter_map(|part| {
            let seller = part.goods.seller.as_ref()?;
            Some(format!(" {seller}:{}", part.shipping_method))
        });
        let mut new = Self::new(address, contact, quoted_units(quote), cost.total.amount());
        new.terms.shipping = Some(cost.shipping_method.clone() + &of_sellers.collect::<String>());
        new.cart_id = Some(quote.cart_id.to_string());
        new.quote_id = Some(quote.quote_id.clone());
        new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_confirmation_has_the_state_and_no_empty_postal_code() {
        let address = Address {
            region: Some("CA".to_owned()),
            postal_code: String::new(),
            ..address(0, false)
        };
        assert_eq!(one_line(&address), "Ada, 1 Old Street, Berlin, CA, DE");
    }
}
