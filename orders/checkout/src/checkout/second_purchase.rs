//! A new confirmation after a payment page, with one commit and no read at the leader.
//!
//! The nearest node may lag, so the command also proves that it was right: only an unsold hold can be
//! replaced, and only an unused id gives a new outcome. Otherwise, or while the inventory has members
//! of an earlier release, the attempt ends as unknown, and the edge's next one asks the leader.

use std::ops::ControlFlow;

use orders_api::CheckoutRequest;
use orders_records::AcceptedOrder;
use storefront_types::IdempotencyKey;

use super::{
    LiveServices,
    checkouts::Checkouts,
    hold::is_retry,
    purchase::{Attempts, Purchase, Services, Step, Task},
};
use crate::cart::{CartRecord, MAX_SUCCESSORS, Owner};

impl Checkouts {
    /// The earlier attempts as the nearest node knows them, unless the request needs the leader's word.
    pub(super) async fn presumed_attempts(
        &self,
        asked @ (_, key, _): (&Owner, Option<&IdempotencyKey>, &CheckoutRequest),
        cart: &CartRecord,
    ) -> Option<Attempts> {
        // Only an edge that dates its requests also marks their later attempts.
        self.asked_at_ms.filter(|_| !self.follows_attempt)?;
        let mut known = self.unsold_attempts_nearby(cart.id).await?;
        known.is_presumed = true;
        // No command would prove that these were right.
        let needs_leader = known.held.as_deref().is_some_and(|held| {
            let is_late = key.is_some_and(|key| cart.is_superseded(key, held.key.as_ref()));
            is_late || is_retry(asked, cart, held)
        });
        (!needs_leader).then_some(known)
    }

    /// Continues with attempts that the leader has confirmed, unless the purchase is over.
    pub(super) async fn buy_as_presumed(
        &self,
        services: &LiveServices,
        presumed: &Attempts,
        order: &AcceptedOrder,
    ) -> ControlFlow<Purchase, Attempts> {
        let replaces = presumed.held.as_ref().map(|_| presumed.id());
        let mut next = Attempts::none(presumed.nth_id(0));
        next.ended = presumed.ended + usize::from(replaces.is_some());
        let is_held = (presumed.held.as_ref()).is_some_and(|held| held.is_confirmed_like(order));
        // The old hold still counts for the limit here.
        let is_plain = !is_held
            && next.ended < MAX_SUCCESSORS
            && (order.payment.is_none() || services.may_hold(next.id(), order).await.is_ok());
        if !is_plain {
            return match self.attempts(presumed.nth_id(0)).await {
                Ok(known) if known.progress() == presumed.progress() => {
                    ControlFlow::Continue(known)
                }
                _ => ControlFlow::Break(Purchase::Unknown),
            };
        }
        let task = Task::BuyIfNext { replaces };
        let flow = match self.run_or_forward(services, next.id(), task, order).await {
            Step::Held => {
                next.held = Some(Box::new(order.clone()));
                ControlFlow::Continue(next)
            }
            Step::Done(done @ (Purchase::Sold { .. } | Purchase::Refused { .. })) => {
                ControlFlow::Break(done)
            }
            Step::Done(failed) => return ControlFlow::Break(failed),
            Step::NextId => return ControlFlow::Break(Purchase::Unknown),
        };
        // Only this region's Redis counts the old hold, and knows its payment page.
        if let Some(old) = replaces {
            tokio::join!(services.holds.free(old), services.void(old, None));
        }
        flow
    }
}
