//! Runs a purchase beside the inventory's leader and PostgreSQL, so that it crosses the distance once.
//!
//! The home region keeps the cart and the price, and does the work itself if no answer comes. To the
//! inventory, a late peer is one more attempt at the request.

use orders_records::{AcceptedOrder, NewOrder};

use super::request::Asked;
use crate::checkout::{
    checkouts::Checkouts,
    ledger::{
        forwarder::{ForwardedPurchase, ForwardedResult, NotForwarded},
        purchase::{Purchase, Step, Task},
        services::LiveServices,
    },
};

impl Checkouts {
    /// Returns whether the task needs more than one round trip from here. A payment page stays in the
    /// home region, whose Redis keeps its reference.
    fn gains_by_forwarding(asked: &Asked, task: &Task, order: &AcceptedOrder) -> bool {
        match (task, &order.payment) {
            (Task::Buy(_) | Task::Pay(_), Some(payment)) => payment.method.is_some(),
            _ => !asked.responds_async,
        }
    }

    pub(super) async fn run_or_forward(
        &self,
        asked: &Asked,
        services: &LiveServices,
        task: Task,
        order: &AcceptedOrder,
    ) -> Step {
        if Self::gains_by_forwarding(asked, &task, order) && self.forwarder.has_target() {
            return Box::pin(self.forward(asked, services, task, order)).await;
        }
        services.run(task, order).await
    }

    async fn forward(
        &self,
        asked: &Asked,
        services: &LiveServices,
        task: Task,
        order: &AcceptedOrder,
    ) -> Step {
        let purchase = ForwardedPurchase {
            task: task.clone(),
            order: order.clone(),
            preferred: services.preferred.to_vec(),
            allowances: services.allowances.clone(),
            shop_url: services.shop_url.to_string(),
            hold: services.hold,
            responds_async: asked.responds_async,
        };
        let step = match self.forwarder.forward(&services.context, purchase).await {
            Ok(ForwardedResult(step)) => step,
            Err(reason) => {
                let mut step = services.run(task.clone(), order).await;
                if reason == NotForwarded::Unanswered && step.purchase.claims_no_sale() {
                    step.purchase = Purchase::Unknown;
                }
                step
            }
        };
        // Only this region's Redis counts the hold, whoever has ended it.
        if let (
            Task::Pay(id) | Task::Confirm(id, _),
            Purchase::Sold { .. } | Purchase::Declined(_),
        ) = (task, &step.purchase)
        {
            let holds = services.holds.clone();
            tokio::spawn(async move { holds.free(id).await });
        }
        step
    }

    /// Does the work of another region. `None` if that region or the shop has another payment provider.
    pub async fn run_forwarded(mut self, purchase: ForwardedPurchase) -> Option<ForwardedResult> {
        let ForwardedPurchase {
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
        self.services = LiveServices {
            preferred: preferred.into(),
            allowances,
            shop_url: shop_url.into(),
            hold,
            ..self.services
        };
        let mut step = self.services.run(task, &order).await;
        if let Purchase::Sold {
            id,
            order,
            reference,
            status,
        } = &mut step.purchase
        {
            let new = NewOrder {
                id: *id,
                content: AcceptedOrder::clone(order),
                reference: reference.clone(),
            };
            *status = Some(self.record(new, responds_async).await.order().status);
        }
        Some(ForwardedResult(step))
    }
}
