//! The ledger entries that follow from the current state of an order. Pure.
//!
//! The result follows from the order's price and state alone. So a repeated booking books nothing,
//! and the next one repairs one that was missed.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

#[cfg(test)]
mod tests;

use orders_pricing::{Commission, Priced};
use serde::Serialize;
use storefront_types::SellerId;
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::state::OrderState;

/// 100 % in parts per million.
const WHOLE: i128 = 1_000_000;

/// What a booking adds to each account, in minor units. The amounts add up to zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ToSchema, sqlx::FromRow)]
pub struct Amounts {
    /// The shopper's money, so a payment is below zero and a refund above.
    pub payment: i64,
    /// The same for gift cards. They count in the shop's sub-order, which pays the sellers' sub-orders for them.
    pub gift_cards: i64,
    /// The shop's own sales, and what it charges sellers.
    pub shop: i64,
    pub commission: i64,
    pub commission_tax: i64,
    /// The seller's money for a sub-order that is not completely shipped.
    pub open: i64,
    /// The seller's money for a shipped sub-order.
    pub due: i64,
    pub paid_out: i64,
}

impl Amounts {
    pub(crate) const fn minus(self, other: Self) -> Self {
        Self {
            payment: self.payment - other.payment,
            gift_cards: self.gift_cards - other.gift_cards,
            shop: self.shop - other.shop,
            commission: self.commission - other.commission,
            commission_tax: self.commission_tax - other.commission_tax,
            open: self.open - other.open,
            due: self.due - other.due,
            paid_out: self.paid_out - other.paid_out,
        }
    }
}

/// The money of one sub-order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Share {
    /// `None`: the shop.
    pub seller: Option<SellerId>,
    pub amounts: Amounts,
    /// The rate of the commission's tax.
    pub tax_ppm: u32,
    /// The seller's return window begins at this time.
    pub shipped_at: Option<OffsetDateTime>,
}

fn narrow(amount: i128) -> i64 {
    i64::try_from(amount).unwrap_or(i64::MAX)
}

/// Rounds half up.
fn sub_order_of(amount: i64, ppm: u32) -> i64 {
    narrow((i128::from(amount) * i128::from(ppm) + WHOLE / 2) / WHOLE)
}

/// Returns the commission on what the shopper paid and kept, and its tax. Together they never exceed
/// that amount, so a cheap sale leaves its seller no debt, and a whole refund no fee.
fn commission(kept: i64, terms: Commission) -> (i64, i64) {
    let most = narrow(i128::from(kept) * WHOLE / (WHOLE + i128::from(terms.tax_ppm)));
    let net = (sub_order_of(kept, terms.ppm) + terms.fee).min(most);
    (net, sub_order_of(net, terms.tax_ppm))
}

/// Returns what the shop keeps of the payment and of gift cards. Too
/// much money that waits to go back is not the shop's. Store credit leaves the payment with the shop,
/// which owes it on a gift card.
fn received(priced: &Priced, state: &OrderState) -> (i64, i64) {
    let quote = &priced.quote;
    let cards = state.account.on_cards() - state.account.credited_payment;
    let payment = match &state.bill {
        Some(_) => state.account.received() - state.account.excess(state.refunded),
        None => quote.total - state.refunded - cards,
    };
    (payment, cards)
}

/// Returns the share of the shop, and then that of each seller. Returns none for an order without
/// goods of sellers, and until the shop has the money.
pub(crate) fn shares(priced: &Priced, state: &OrderState) -> Vec<Share> {
    if state.sub_orders.is_empty() || !state.has_money() {
        return Vec::new();
    }
    let mut sellers = Vec::new();
    for sub_order in state
        .sub_orders
        .iter()
        .filter(|sub_order| sub_order.seller.is_some())
    {
        let stored = priced
            .quote
            .parts
            .iter()
            .find(|stored| stored.seller == sub_order.seller);
        let terms = stored
            .and_then(|stored| stored.commission)
            .unwrap_or_default();
        let kept = sub_order.total - sub_order.refunded;
        let (commission, commission_tax) = commission(kept, terms);
        let rest = kept - commission - commission_tax;
        let own = state.of_part(sub_order.seller.as_ref());
        let shipped_at = own.and_then(|own| own.shipped_whole_at());
        let due = if shipped_at.is_some() { rest } else { 0 };
        sellers.push(Share {
            seller: sub_order.seller.clone(),
            amounts: Amounts {
                payment: -kept,
                commission,
                commission_tax,
                open: rest - due,
                due,
                ..Amounts::default()
            },
            tax_ppm: terms.tax_ppm,
            shipped_at,
        });
    }
    // If staff accept less than the price, the shop bears the difference.
    let (payment, cards) = received(priced, state);
    let own_payment = payment
        + sellers
            .iter()
            .map(|share| share.amounts.payment)
            .sum::<i64>();
    let shop = Share {
        seller: None,
        amounts: Amounts {
            payment: -own_payment,
            gift_cards: -cards,
            shop: own_payment + cards,
            ..Amounts::default()
        },
        tax_ppm: 0,
        shipped_at: None,
    };
    std::iter::once(shop).chain(sellers).collect()
}
