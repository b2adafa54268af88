//! The return from the payment page, with one commit and no read at the leader.
//!
//! The nearest node may lag. That is safe: a sale is final, the memo of an id never changes, this path
//! creates no payment, and the inventory refuses to confirm a hold that has ended.

use std::time::Duration;

use inventory_api::Consistency;
use orders_api::CheckoutRequest;
use orders_payments::Authorisation;
use storefront_types::IdempotencyKey;
use tokio::time::timeout;

use super::{
    checkouts::Checkouts,
    hold::is_retry,
    purchase::{Purchase, Services, Step, Task},
};
use crate::cart::{CartRecord, Owner};

/// Leaves the usual path its time if the provider hangs.
const PROVIDER_TIMEOUT: Duration = Duration::from_secs(1);

impl Checkouts {
    /// `None` unless the cart is sold, or the shopper has paid for what the request confirms.
    pub(super) async fn confirm_paid(
        &self,
        asked @ (_, _, request): (&Owner, Option<&IdempotencyKey>, &CheckoutRequest),
        cart: &CartRecord,
    ) -> Option<Purchase> {
        if request.payment_method.is_some() || !self.services.payments.are_taken() {
            return None;
        }
        let known = self.read_attempts(cart.id, Consistency::Local).await.ok()?;
        // The provider's webhook is often faster than the shopper.
        if known.sold.is_some() {
            return known.sold;
        }
        let id = known.id();
        let held = known.held.filter(|held| is_retry(asked, cart, held))?;
        if self.quotes.has_blocked_card(&held.priced).await {
            return None;
        }
        let payment = timeout(PROVIDER_TIMEOUT, self.services.payment(id, &held, None));
        let Ok(Authorisation::Authorised { reference }) = payment.await else {
            return None;
        };
        let task = Task::Confirm { reference };
        match self.run_or_forward(&self.services, id, task, &held).await {
            Step::Done(result @ (Purchase::Sold { .. } | Purchase::Unknown)) => Some(result),
            // Only the leader knows whether another hold has followed this one.
            Step::Done(late @ Purchase::PaidTooLate { .. }) => {
                let now = self.attempts(cart.id).await.ok()?;
                (now.held.is_none() && now.sold.is_none()).then_some(late)
            }
            Step::Done(_) | Step::NextId | Step::Held => None,
        }
    }
}
