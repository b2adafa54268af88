//! What a checkout page showed, as its form sends it back in the field `seen`. Pure.
//!
//! The field is `PRICE~DIGEST~QUOTES~CONTENTS~NONCE`. It is one field, because merchants' themes
//! send it and would drop a new one. A theme may also lack it, and an older cookie has only `PRICE`.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::fmt;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use orders_api::{Cart, CartLine, PaymentMethod, QuoteResponse};
use serde::{Deserialize, Serialize};
use storefront_types::{Money, Sku};
use uuid::Uuid;

use crate::cost;

/// The lines and codes under "Your order", each sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
struct Contents {
    /// With quantity and unit price.
    lines: Vec<(Sku, u32, Money)>,
    codes: Vec<String>,
    gift_cards: Vec<String>,
}

impl Contents {
    /// The lines are those of the quote, if the page has one.
    fn of(cart: &Cart, quote: Option<&QuoteResponse>) -> Self {
        let mut lines: Vec<_> = match quote {
            Some(response) => (response.quote.lines.iter())
                .map(|line| (line.sku.clone(), line.quantity, line.unit_price))
                .collect(),
            None => (cart.lines.iter())
                .map(|line| (line.sku.clone(), line.quantity, line.unit_price))
                .collect(),
        };
        lines.sort_by(|a, b| a.0.cmp(&b.0));
        let sorted = |list: &[String]| {
            let mut list = list.to_vec();
            list.sort();
            list
        };
        Self {
            lines,
            codes: sorted(&cart.codes),
            gift_cards: sorted(&cart.gift_cards),
        }
    }

    fn json(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    fn digest(&self) -> String {
        blake3::hash(&self.json()).to_hex()[..16].to_owned()
    }

    fn units(&self) -> impl Iterator<Item = (&Sku, u32)> {
        self.lines.iter().map(|(sku, quantity, _)| (sku, *quantity))
    }

    fn into_cart(self) -> Cart {
        let line = |(sku, quantity, unit_price): (Sku, u32, Money)| CartLine {
            title: sku.to_string(),
            sku,
            quantity,
            unit_price,
            no_withdrawal: false,
            allows_backorder: false,
            backordered: 0,
        };
        let lines = self.lines.into_iter().take(orders_api::MAX_CART_LINES);
        Cart {
            lines: lines.map(line).collect(),
            codes: self.codes,
            gift_cards: self.gift_cards,
            ..Cart::default()
        }
    }
}

/// It comes from the browser, so it only decides what a page shows, and the quote and key of a form.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Shown {
    /// See [`cost::seen`]. Empty on a page without a price.
    pub(crate) price: String,
    /// Of the contents. `assets/checkout.js` compares it. `None` if the field lacks it.
    pub(crate) digest: Option<String>,
    /// The quote id for each payment method at this price.
    quotes: Vec<(PaymentMethod, String)>,
    contents: Option<Contents>,
    /// Tells a resent form from the same entries on a later page. `None` if the field lacks it.
    nonce: Option<Uuid>,
}

impl Shown {
    pub(crate) fn of(cart: &Cart, quote: Option<&QuoteResponse>, nonce: Uuid) -> Self {
        let contents = Contents::of(cart, quote);
        let mut shown = Self {
            digest: Some(contents.digest()),
            contents: Some(contents),
            nonce: Some(nonce),
            ..Self::default()
        };
        if let Some(response) = quote {
            let quote = &response.quote;
            let own = quote.way_to_pay.map(|way| (way, quote.quote_id.clone()));
            let others = response.same_price.iter();
            let others = others.map(|other| (other.way_to_pay, other.quote_id.clone()));
            shown.price = cost::seen(quote);
            shown.quotes = own.into_iter().chain(others).collect();
        }
        shown
    }

    /// Leaves out what it cannot read.
    pub(crate) fn parse(field: &str) -> Self {
        let mut parts = field.split('~');
        let price = parts.next().unwrap_or_default().to_owned();
        let digest = parts.next().map(str::to_owned);
        let quotes = parts.next().unwrap_or_default().split('.');
        let quotes = quotes.filter_map(|quote| {
            let (way, id) = quote.split_once('-')?;
            Some((PaymentMethod::parse(way)?, id.to_owned()))
        });
        let json = parts
            .next()
            .and_then(|part| URL_SAFE_NO_PAD.decode(part).ok());
        Self {
            price,
            digest,
            quotes: quotes.collect(),
            contents: json.and_then(|json| serde_json::from_slice(&json).ok()),
            nonce: parts.next().and_then(|part| part.parse().ok()),
        }
    }

    /// The `Idempotency-Key` of a checkout from this page. It covers the body, because a shopper can
    /// go back and send the same page with another address.
    pub(crate) fn key_for(&self, body: &[u8]) -> Option<String> {
        let nonce = self.nonce?;
        let mut hasher = blake3::Hasher::new();
        let hash = hasher.update(nonce.as_bytes()).update(body).finalize();
        Some(format!("form-{}", &hash.to_hex()[..32]))
    }

    pub(crate) fn with_nonce(mut self, nonce: Uuid) -> Self {
        self.nonce = Some(nonce);
        self
    }

    pub(crate) fn quote_for(&self, way: &str) -> Option<&str> {
        let found = self.quotes.iter().find(|(known, _)| known.as_str() == way);
        found.map(|(_, id)| id.as_str())
    }

    /// Returns whether both are known to have other SKUs or quantities.
    pub(crate) fn has_other_units(&self, other: &Self) -> bool {
        let both = self.contents.as_ref().zip(other.contents.as_ref());
        both.is_some_and(|(one, other)| !one.units().eq(other.units()))
    }

    /// Returns whether both are known to have other codes or gift cards.
    pub(crate) fn has_other_codes(&self, other: &Self) -> bool {
        let both = self.contents.as_ref().zip(other.contents.as_ref());
        both.is_some_and(|(one, other)| {
            one.codes != other.codes || one.gift_cards != other.gift_cards
        })
    }

    /// The cart that the page showed: the `live` one if that is still the same, because it has more
    /// details. Empty if the form does not say what it was.
    pub(crate) fn into_cart(self, live: Cart) -> Cart {
        match self.digest == Some(Contents::of(&live, None).digest()) {
            true => live,
            false => self.contents.unwrap_or_default().into_cart(),
        }
    }

    /// A cookie has no room for the lines, and no cookie keeps a code.
    pub(crate) fn for_cookie(self) -> Self {
        Self {
            quotes: Vec::new(),
            contents: None,
            ..self
        }
    }
}

impl fmt::Display for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let price = &self.price;
        let Some(digest) = &self.digest else {
            return f.write_str(price);
        };
        let quotes = self.quotes.iter();
        let quotes = quotes.map(|(way, id)| format!("{}-{id}", way.as_str()));
        let quotes = quotes.collect::<Vec<_>>().join(".");
        let json = self.contents.as_ref().map(Contents::json);
        let contents = URL_SAFE_NO_PAD.encode(json.unwrap_or_default());
        write!(f, "{price}~{digest}~{quotes}~{contents}~")?;
        match self.nonce {
            Some(nonce) => write!(f, "{}", nonce.simple()),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use storefront_types::Currency;

    use super::*;

    const NONCE: Uuid = Uuid::from_u128(7);

    fn cart(skus: &[&str], code: &str) -> Cart {
        let price = Money::new(2_000, Currency::EUR);
        let lines = skus.iter().map(|sku| (sku.parse().unwrap(), 1, price));
        let contents = Contents {
            lines: lines.collect(),
            codes: vec![code.to_owned()],
            gift_cards: Vec::new(),
        };
        contents.into_cart()
    }

    #[test]
    fn the_field_keeps_everything_and_a_bare_price_stays_as_it_is() {
        let shown = Shown {
            price: "EUR.1.2".to_owned(),
            quotes: vec![
                (PaymentMethod::Online, "a-1".to_owned()),
                (PaymentMethod::BankTransfer, "b".to_owned()),
            ],
            ..Shown::of(&cart(&["RED"], "Grüße ~ 10%"), None, NONCE)
        };
        assert_eq!(Shown::parse(&shown.to_string()), shown);
        let bare = Shown::parse("EUR.1.2");
        assert_eq!(bare.digest, None);
        assert_eq!(bare.key_for(b"{}"), None);
        assert_eq!(bare.to_string(), "EUR.1.2");
    }

    #[test]
    fn the_digest_follows_lines_and_codes_but_not_their_order() {
        let digest = |skus: &[&str], code| Shown::of(&cart(skus, code), None, NONCE).digest;
        assert_eq!(digest(&["A", "B"], "X"), digest(&["B", "A"], "X"));
        assert_ne!(digest(&["A", "B"], "X"), digest(&["A", "C"], "X"));
        assert_ne!(digest(&["A", "B"], "X"), digest(&["A", "B"], "Y"));
    }

    #[test]
    fn a_cookie_recognizes_its_cart_and_shows_no_other() {
        let red = cart(&["RED"], "X");
        let cookie = Shown::of(&red, None, NONCE).for_cookie().to_string();
        assert!(cookie.len() < 64, "{cookie}");
        let shown = |live| Shown::parse(&cookie).into_cart(live);
        assert_eq!(shown(red.clone()), red);
        assert_eq!(shown(cart(&["BLUE"], "X")), Cart::default());
    }
}
