//! The terms of an order that is paid without the provider. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use orders_api::{OrderPayment, PaymentMethod, order_number};
use orders_pricing::{PayLater, Priced};
use storefront_types::{Currency, Money, OrderId};
use time::OffsetDateTime;

use crate::deadline;

use crate::account::Account;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bill {
    terms: PayLater,
    time_zone: Option<String>,
    currency: Currency,
}

impl Bill {
    /// `None`: the payment provider takes the money, or nothing is to be paid.
    pub fn of(priced: &Priced) -> Option<Self> {
        let quote = &priced.quote;
        Some(Self {
            terms: quote.pay_later.clone()?,
            time_zone: priced.time_zone.clone(),
            currency: quote.currency,
        })
    }

    pub const fn way(&self) -> PaymentMethod {
        self.terms.way
    }

    /// The end of the shopper's time to pay, which began at `since`.
    pub fn ends_at(&self, since: OffsetDateTime) -> Option<OffsetDateTime> {
        deadline::end(since, self.terms.days?, self.time_zone.as_deref())
    }

    /// When the shop gives up an order whose time to pay began at `since`.
    pub(crate) fn cancels_at(&self, since: OffsetDateTime) -> Option<OffsetDateTime> {
        let zone = self.time_zone.as_deref();
        Some(deadline::cancellation(
            self.ends_at(since)?,
            self.way(),
            zone,
        ))
    }

    /// The bill as shoppers and staff see it. `since`: the order ends if no money comes in time.
    pub(crate) fn shown(
        &self,
        order: OrderId,
        (account, refunded): (&Account, i64),
        since: Option<OffsetDateTime>,
    ) -> OrderPayment {
        let money = |amount| Money::new(amount, self.currency);
        OrderPayment {
            way: self.terms.way,
            missing: money(account.missing(refunded)),
            received: money(account.received()),
            excess: money(account.excess(refunded)),
            reference: order_number(order),
            text: self.terms.text.clone(),
            until: since.and_then(|since| self.ends_at(since)),
        }
    }
}
