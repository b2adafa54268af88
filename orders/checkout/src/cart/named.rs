//! The checkouts that a cart remembers. They name a cart for a key, and decide nothing. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use storefront_types::{IdempotencyKey, OrderId};
use uuid::Uuid;

use super::CartRecord;

/// Checkouts that a cart remembers.
const MAX_CHECKOUTS: usize = 16;

/// The id of a record without a cart.
pub(crate) const NO_CART: OrderId = OrderId::new(Uuid::nil());

/// How a request names what it buys.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Names<'a> {
    pub(crate) cart: Option<OrderId>,
    pub(crate) quote: Option<&'a str>,
    pub(crate) key: Option<&'a IdempotencyKey>,
}

impl Names<'_> {
    pub(crate) fn is_empty(self) -> bool {
        self.cart.is_none() && self.quote.is_none() && self.key.is_none()
    }
}

/// A checkout that was sent to the inventory, or is about to be.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedCheckout {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key: Option<IdempotencyKey>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    quote: Option<String>,
    cart: OrderId,
    /// The order that the cart became.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    order: Option<OrderId>,
}

impl NamedCheckout {
    fn is(&self, names: Names<'_>, cart: OrderId) -> bool {
        self.key.as_ref() == names.key && self.quote.as_deref() == names.quote && self.cart == cart
    }
}

/// What a request has done to the checkouts of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hint {
    Added,
    Unchanged,
    /// Nothing, because its key belongs to another cart than it names.
    OtherCart,
}

impl CartRecord {
    /// The cart that a request names, or else the live one. [`NO_CART`] if that is empty.
    pub(crate) fn named_by(&self, names: Names<'_>) -> OrderId {
        let by_key = || self.checkout_of(names.key?);
        let by_quote = || {
            let mut checkouts = self.checkouts.iter();
            let known = checkouts
                .find(|known| names.quote.is_some() && known.quote.as_deref() == names.quote);
            known.map(|known| known.cart)
        };
        let live = (!self.lines.is_empty()).then_some(self.id);
        let named = names.cart.or_else(by_key).or_else(by_quote);
        named.or(live).unwrap_or(NO_CART)
    }

    /// Finds the cart that a checkout names, and remembers an attempt to buy the live cart.
    pub(crate) fn name_checkout(&mut self, names: Names<'_>) -> (OrderId, Hint) {
        let named = self.named_by(names);
        let by_key = names.key.and_then(|key| self.checkout_of(key));
        if by_key.is_some_and(|known| known != named) {
            return (named, Hint::OtherCart);
        }
        let is_known = self.checkouts.iter().any(|known| known.is(names, named));
        if is_known || named != self.id || self.lines.is_empty() {
            return (named, Hint::Unchanged);
        }
        self.remember(names, named);
        (named, Hint::Added)
    }

    /// For a checkout that holds and has bought nothing.
    pub(crate) fn forget_checkout(&mut self, names: Names<'_>, cart: OrderId) {
        Arc::make_mut(&mut self.checkouts)
            .retain(|known| !known.is(names, cart) || known.order.is_some());
    }

    fn remember(&mut self, names: Names<'_>, cart: OrderId) -> &mut NamedCheckout {
        let checkouts = Arc::make_mut(&mut self.checkouts);
        let known = checkouts.iter().position(|known| known.is(names, cart));
        let at = known.unwrap_or_else(|| {
            let excess = (checkouts.len() + 1).saturating_sub(MAX_CHECKOUTS);
            checkouts.drain(..excess);
            checkouts.push(NamedCheckout {
                key: names.key.cloned(),
                quote: names.quote.map(str::to_owned),
                cart,
                order: None,
            });
            checkouts.len() - 1
        });
        &mut checkouts[at]
    }

    /// Adds the checkouts that another copy knows.
    pub(crate) fn learn_checkouts(&mut self, other: &Self) {
        for theirs in other.checkouts.iter() {
            let names = Names {
                cart: None,
                quote: theirs.quote.as_deref(),
                key: theirs.key.as_ref(),
            };
            let ours = self.remember(names, theirs.cart);
            ours.order = ours.order.or(theirs.order);
        }
    }

    pub(super) fn note_order(&mut self, cart: OrderId, order: OrderId) {
        let checkouts = Arc::make_mut(&mut self.checkouts).iter_mut();
        for known in checkouts.filter(|known| known.cart == cart) {
            known.order = Some(order);
        }
    }

    /// The cart that a checkout with this key named.
    pub fn checkout_of(&self, key: &IdempotencyKey) -> Option<OrderId> {
        // Older records have keys without a cart.
        let mut checkouts = self.checkouts.iter().filter(|known| known.cart != NO_CART);
        let known = checkouts.find(|known| known.key.as_ref() == Some(key));
        known.map(|known| known.cart)
    }

    /// The order that a cart became, if this record knows it.
    pub(crate) fn order_of(&self, cart: OrderId) -> Option<OrderId> {
        self.checkouts
            .iter()
            .filter(|checkout| checkout.cart == cart)
            .find_map(|checkout| checkout.order)
    }

    /// Returns whether a checkout of this cart began and its outcome is not in the record yet.
    pub fn is_undecided(&self) -> bool {
        !self.lines.is_empty() && self.checkouts.iter().any(|known| known.cart == self.id)
    }
}
