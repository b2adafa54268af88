//! A quote's id carries its cart, a hash of its price and the shopper's choices, so that any region can
//! price it again. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use std::collections::BTreeMap;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use orders_api::{MAX_CART_SELLERS, PaymentMethod};
use orders_pricing::{Cart, Id, Names, Offer, Priced, Quote};
use storefront_types::{OrderId, SellerId};
use uuid::Uuid;

use crate::digest::{hash, hash_of};

/// What the 64 characters of an id leave for the shipping methods of the shop and all sellers.
const METHODS_BYTES: usize = MAX_CART_SELLERS + 1;

/// Most bytes of the hash that names one method.
const MAX_TAG_BYTES: usize = 4;

pub(crate) type PriceHash = [u8; 10];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct QuoteId {
    pub(crate) price: PriceHash,
    /// `None` in an id that is only a hash, as older carts have it.
    pub(crate) choices: Option<Choices>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Choices {
    pub(crate) cart: OrderId,
    pub(crate) way: PaymentMethod,
    pub(crate) methods: MethodTags,
}

/// A hash of each sub-order's shipping method. Unlike a position, it survives a change of the offers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MethodTags(Vec<u8>);

/// The same cart at the same price has the same hash, in every region and at any time.
pub(crate) fn price_hash(cart: OrderId, priced: &Priced) -> PriceHash {
    // Each sale changes the stock, names change no price, and the checkout adds the others.
    let priced = Priced {
        quote: priced.quote.clone().into_stored(),
        names: Names::default(),
        backordered: BTreeMap::new(),
        language: None,
        time_zone: None,
        billing: None,
        via: None,
        ..priced.clone()
    };
    hash_of(&(cart, &priced))
}

fn tag_bytes(quote: &Quote) -> usize {
    (METHODS_BYTES / quote.parts.len().max(1)).clamp(1, MAX_TAG_BYTES)
}

fn tag(seller: Option<&SellerId>, method: &Id) -> [u8; MAX_TAG_BYTES] {
    hash_of(&(seller, method))
}

pub(crate) fn id_of(cart: OrderId, priced: &Priced) -> String {
    let quote = &priced.quote;
    let way = (0..).zip(PaymentMethod::ALL);
    let way = way.filter(|(_, way)| **way == priced.way_to_pay());
    let mut bytes = [&cart.as_bytes()[..], &price_hash(cart, priced)].concat();
    bytes.extend(way.map(|(number, _): (u8, _)| number));
    let of_parts = quote.parts.iter();
    let of_parts = of_parts.map(|sub_order| (sub_order.seller.as_ref(), &sub_order.shipping));
    for (seller, shipping) in
        of_parts.chain(quote.parts.is_empty().then_some((None, &quote.shipping)))
    {
        bytes.extend(&tag(seller, &shipping.method)[..tag_bytes(quote)]);
    }
    URL_SAFE_NO_PAD.encode(bytes)
}

impl QuoteId {
    /// Any other text than an id gets a hash that no price has.
    pub(crate) fn read(text: &str) -> Self {
        let current = || {
            let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
            let (cart, rest) = bytes.split_first_chunk()?;
            let (price, rest) = rest.split_first_chunk()?;
            let (way, methods) = rest.split_first()?;
            let choices = Choices {
                cart: OrderId::new(Uuid::from_bytes(*cart)),
                way: *PaymentMethod::ALL.get(usize::from(*way))?,
                methods: MethodTags(methods.to_vec()),
            };
            Some((*price, Some(choices)))
        };
        let only_hash = || Some((*hex::decode(text).ok()?.first_chunk()?, None));
        let (price, choices) = current().or_else(only_hash).unwrap_or((hash(text), None));
        Self { price, choices }
    }
}

impl MethodTags {
    /// Chooses each of the methods that still delivers its sub-order.
    pub(crate) fn choose(&self, input: &mut Cart) {
        let payment = input.payment.take();
        let offered = orders_pricing::quote(input);
        input.payment = payment;
        let Ok(quote) = offered else { return };
        let of_parts = quote.parts.iter();
        let of_parts = of_parts.map(|sub_order| (&sub_order.seller, &sub_order.shipping_methods));
        let whole = quote
            .parts
            .is_empty()
            .then_some((&None, &quote.shipping_methods));
        let bytes = tag_bytes(&quote);
        for (nth, (seller, offers)) in of_parts.chain(whole).enumerate() {
            // The sellers may have changed since. Short tags collide too often for a search.
            let tags = self.0.chunks(bytes).enumerate();
            let tags = tags.filter(|(at, _)| bytes == MAX_TAG_BYTES || *at == nth);
            let is_wanted = |offer: &Offer| {
                let tag = tag(seller.as_ref(), &offer.id);
                tags.clone().any(|(_, wanted)| tag.starts_with(wanted))
            };
            // The first one is the default.
            let Some(at @ 1..) = offers.iter().position(is_wanted) else {
                continue;
            };
            let method = offers[at].id.clone();
            match seller {
                Some(seller) => _ = input.seller_methods.insert(seller.clone(), method),
                None => input.shipping_method = Some(method),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use orders_records::testing::accepted;

    use super::*;

    #[test]
    fn the_id_of_the_largest_cart_fits_and_its_hash_alone_is_an_id_too() {
        let cart = OrderId::new(Uuid::max());
        let skus: Vec<String> = (0..MAX_CART_SELLERS)
            .map(|n| format!("seller:s{n}:cup"))
            .collect();
        let skus = skus.iter().map(String::as_str).chain(["cup"]);
        let lines: Vec<_> = skus.map(|sku| (sku, 1, 500)).collect();
        let priced = accepted(1, &lines).priced;
        let id = id_of(cart, &priced);
        assert_eq!(id.len(), 64);
        let read = QuoteId::read(&id);
        assert_eq!(read.choices.map(|choices| choices.cart), Some(cart));

        let short = hex::encode([&read.price[..], &[7; 6]].concat());
        let short = QuoteId::read(&short);
        assert_eq!(short.price, read.price);
        assert_eq!(short.choices, None);
    }
}
