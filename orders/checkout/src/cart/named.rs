//! The checkouts that a cart remembers, and the cart that a request names. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use storefront_types::{IdempotencyKey, OrderId};
use uuid::Uuid;

use super::{CartRecord, id::follows};

/// Checkouts that a cart remembers. A client repeats a lost request within minutes.
const MAX_CHECKOUTS: usize = 16;

/// The id of a record without a cart, and of a cart that only the home region knows.
pub(crate) const NO_CART: OrderId = OrderId::new(Uuid::nil());

/// How a request names what it buys.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Names<'a> {
    pub(crate) cart: Option<OrderId>,
    pub(crate) quote: Option<&'a str>,
    pub(crate) key: Option<&'a IdempotencyKey>,
}

/// The attempts at one request that may still buy the cart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Running {
    #[default]
    None,
    One,
    Several,
}

impl Running {
    pub(crate) fn is_none(&self) -> bool {
        *self == Self::None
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
    #[serde(default, skip_serializing_if = "Running::is_none")]
    running: Running,
}

impl NamedCheckout {
    pub(crate) fn new(names: Names<'_>, cart: OrderId) -> Self {
        Self {
            key: names.key.cloned(),
            quote: names.quote.map(str::to_owned),
            cart,
            order: None,
            running: Running::None,
        }
    }

    pub(crate) fn names(&self) -> Names<'_> {
        Names {
            cart: Some(self.cart),
            quote: self.quote.as_deref(),
            key: self.key.as_ref(),
        }
    }

    fn is(&self, names: Names<'_>) -> bool {
        self.key.as_ref() == names.key
            && self.quote.as_deref() == names.quote
            && names.cart.is_none_or(|cart| cart == self.cart)
    }
}

/// The cart that a checkout names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Named {
    Live,
    /// Another cart than the live one. Look up its outcome, and never buy it.
    Earlier(OrderId),
    /// Only the home region knows the cart.
    Uncertain,
    /// The key belongs to the checkout of another cart.
    KeyReused,
    Nothing,
}

impl CartRecord {
    /// Finds the cart that a checkout names, and remembers an attempt to buy the live cart.
    ///
    /// An unknown quote names the live cart. The checkout buys it only if it has the same quote.
    pub(crate) fn name_checkout(&mut self, names: Names<'_>) -> Named {
        let by_key = names.key.and_then(|key| self.checkout_of(key));
        let named = match (names.cart, by_key) {
            (Some(cart), Some(known)) if cart != known => return Named::KeyReused,
            (Some(cart), _) => cart,
            (None, _) if names.key.is_none() && names.quote.is_none() => return Named::Nothing,
            (None, _) => match self.known_cart(names) {
                Some(NO_CART) => return Named::Uncertain,
                known => known.unwrap_or(self.id),
            },
        };
        if named != self.id {
            return Named::Earlier(named);
        }
        if !self.lines.is_empty() {
            let checkout = self.remember(names, named);
            checkout.running = match checkout.running {
                Running::None => Running::One,
                Running::One | Running::Several => Running::Several,
            };
        }
        Named::Live
    }

    /// The cart that a request names, unless it means whichever cart the shopper has.
    pub(crate) fn known_cart(&self, names: Names<'_>) -> Option<OrderId> {
        let by_quote = || {
            let quote = names.quote?;
            let mut checkouts = self.checkouts.iter();
            let earlier = checkouts.find(|known| known.quote.as_deref() == Some(quote));
            let live = self.quote.as_ref().filter(|live| live.id == quote);
            earlier.map(|known| known.cart).or(live.map(|_| self.id))
        };
        let by_key = || self.checkout_of(names.key?);
        names.cart.or_else(by_key).or_else(by_quote)
    }

    /// Keeps this copy from buying anything for a request that may have bought another cart.
    pub(crate) fn leave_to_home(&mut self, names: Names<'_>) {
        if self.known_cart(names).is_none() {
            self.remember(names, NO_CART);
        }
    }

    /// Notes the cart that a request has turned out to mean.
    pub(crate) fn bind(&mut self, names: Names<'_>, cart: OrderId) {
        self.remember(names, cart);
    }

    /// The home region knows the carts of all requests that it got.
    pub(super) fn forget_uncertain(&mut self) {
        Arc::make_mut(&mut self.checkouts).retain(|known| known.cart != NO_CART);
    }

    fn remember(&mut self, names: Names<'_>, cart: OrderId) -> &mut NamedCheckout {
        let names = Names {
            cart: Some(cart),
            ..names
        };
        let checkouts = Arc::make_mut(&mut self.checkouts);
        let known = checkouts.iter().position(|known| known.is(names));
        let at = known.unwrap_or_else(|| {
            let excess = (checkouts.len() + 1).saturating_sub(MAX_CHECKOUTS);
            checkouts.drain(..excess);
            checkouts.push(NamedCheckout::new(names, cart));
            checkouts.len() - 1
        });
        &mut checkouts[at]
    }

    /// Adds the checkouts that another copy knows.
    pub(super) fn learn_checkouts(&mut self, other: &Self) {
        for theirs in other.checkouts.iter() {
            let ours = self.remember(theirs.names(), theirs.cart);
            ours.order = ours.order.or(theirs.order);
            ours.running = ours.running.max(theirs.running);
        }
    }

    /// `None` if this copy has not seen the request.
    pub(crate) fn running(&self, names: Names<'_>) -> Option<Running> {
        let same = self.checkouts.iter().filter(|known| known.is(names));
        same.map(|known| known.running).max()
    }

    /// Notes that up to this many attempts at a request can buy nothing any more.
    pub(crate) fn end_attempts(&mut self, names: Names<'_>, ended: Running) {
        for known in Arc::make_mut(&mut self.checkouts) {
            if known.is(names) && known.running <= ended {
                known.running = Running::None;
            }
        }
    }

    pub(super) fn note_order(&mut self, cart: OrderId, order: OrderId) {
        let checkouts = Arc::make_mut(&mut self.checkouts).iter_mut();
        for known in checkouts.filter(|known| known.cart == cart) {
            known.order = Some(order);
            known.running = Running::None;
        }
    }

    /// The cart that a checkout with this key named.
    pub fn checkout_of(&self, key: &IdempotencyKey) -> Option<OrderId> {
        self.checkouts
            .iter()
            .find(|known| known.key.as_ref() == Some(key))
            .map(|known| known.cart)
    }

    /// Returns whether the shopper began the checkout with the key `later` after that with `key`.
    pub(crate) fn is_superseded(
        &self,
        key: &IdempotencyKey,
        later: Option<&IdempotencyKey>,
    ) -> bool {
        let last = |key| {
            self.checkouts
                .iter()
                .rposition(|known| known.key.as_ref() == key)
        };
        last(Some(key)) < last(later)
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
        // A running checkout goes on under the id to which another one has moved the cart.
        let may_buy = |checkout: &NamedCheckout| {
            checkout.cart == self.id
                || (!checkout.running.is_none() && follows(self.id, checkout.cart))
        };
        !self.lines.is_empty() && self.checkouts.iter().any(may_buy)
    }
}
