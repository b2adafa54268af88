//! Runs a purchase beside the inventory's leader and PostgreSQL, so that it crosses the distance once.
//!
//! The home region keeps the cart and the price. It forwards the work for one id at a time, and does
//! that work itself if no answer comes. A late peer can only act on that id, which the inventory
//! decides once, and release the hold before it, so it cannot turn a refusal into an order.

use orders_records::{AcceptedOrder, NewOrder};
use storefront_types::OrderId;

use super::{
    LiveServices,
    checkouts::{Bought, Checkouts},
    forwarder::{ForwardedPurchase, ForwardedResult, NotForwarded},
    purchase::{Purchase, Step, Task, step},
};

/// Returns whether the units of this id no longer count as unpaid.
fn ends_hold(step: &Step) -> bool {
    matches!(
        step,
        Step::NextId
            | Step::Done(
                Purchase::Sold { .. }
                    | Purchase::Recorded { .. }
                    | Purchase::Refused { .. }
                    | Purchase::Declined { .. }
            )
    )
}

impl Checkouts {
    /// Returns whether the task needs more than one round trip from here. A payment page stays in the
    /// home region, whose Redis keeps its reference.
    fn gains_by_forwarding(&self, task: &Task, order: &AcceptedOrder) -> bool {
        let has_card = |order: &AcceptedOrder| {
            let payment = order.payment.as_ref();
            payment.is_some_and(|payment| payment.method.is_some())
        };
        match task {
            Task::Continue(held) => has_card(held),
            Task::BuyIfNext { .. } => order.payment.is_none() && !self.responds_async,
            Task::Buy if order.payment.is_some() => has_card(order),
            Task::Buy | Task::Confirm { .. } => !self.responds_async,
        }
    }

    pub(super) async fn run_or_forward(
        &self,
        services: &LiveServices,
        id: OrderId,
        task: Task,
        order: &AcceptedOrder,
    ) -> Step {
        if self.gains_by_forwarding(&task, order) && self.forwarder.has_target() {
            return Box::pin(self.forward(services, id, task, order)).await;
        }
        step(services, id, task, order).await
    }

    async fn forward(
        &self,
        services: &LiveServices,
        id: OrderId,
        task: Task,
        order: &AcceptedOrder,
    ) -> Step {
        let purchase = ForwardedPurchase {
            id,
            task: task.clone(),
            order: order.clone(),
            preferred: services.preferred.to_vec(),
            allowances: services.allowances.clone(),
            shop_url: services.shop_url.to_string(),
            hold: services.hold,
            responds_async: self.responds_async,
        };
        let has_hold = order.payment.is_some() || matches!(task, Task::Continue(_));
        let step = match self.forwarder.forward(&services.context, purchase).await {
            Ok(ForwardedResult(step)) => step,
            Err(reason) => match step(services, id, task, order).await {
                Step::Done(Purchase::Unavailable(_) | Purchase::Busy { .. })
                    if reason == NotForwarded::Unanswered =>
                {
                    Step::Done(Purchase::Unknown)
                }
                step => step,
            },
        };
        // Only this region's Redis counts the hold, whoever has ended it.
        if has_hold && ends_hold(&step) {
            let holds = services.holds.clone();
            let freed = tokio::spawn(async move { holds.free(id).await });
            // The next id's hold must not count against this one. A finished purchase does not wait.
            if matches!(step, Step::NextId) {
                let _ = freed.await;
            }
        }
        step
    }

    /// Does the work of another region. `None` if that region or the shop has another payment provider.
    pub async fn run_forwarded(mut self, purchase: ForwardedPurchase) -> Option<ForwardedResult> {
        let ForwardedPurchase {
            id,
            task,
            order,
            preferred,
            allowances,
            shop_url,
            hold,
            responds_async,
        } = purchase;
        let provider = order.payment.as_ref().map(|payment| &payment.provider);
        let payments = &self.services.payments;
        if provider.is_some_and(|provider| provider != payments.name())
            || payments.missing_setting().is_some()
        {
            return None;
        }
        self.responds_async = responds_async;
        self.services = LiveServices {
            preferred: preferred.into(),
            allowances,
            shop_url: shop_url.into(),
            hold,
            ..self.services
        };
        let mut step = step(&self.services, id, task, &order).await;
        if let Step::Done(Purchase::Sold {
            id,
            order,
            reference,
            status,
        }) = &mut step
        {
            let new = NewOrder {
                id: *id,
                content: AcceptedOrder::clone(order),
                reference: reference.clone(),
            };
            let (Bought::Placed(shown) | Bought::Accepted(shown)) = self.record(new).await;
            *status = Some(shown.status);
        }
        Some(ForwardedResult(step))
    }
}
