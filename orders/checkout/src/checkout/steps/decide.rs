//! Lets the inventory decide about a proposal, and pays for the hold that it makes or returns.

use std::time::Duration;

use inventory_api::{
    CartReservation, Checkout, CheckoutDecision, CheckoutOutcome, MAX_CART_HOLDS, Terms,
};
use orders_records::AcceptedOrder;
use storefront_types::OrderId;

use super::{
    propose::Refusal,
    request::{Asked, Difference},
};
use crate::{
    cart::{Holder, order_id},
    checkout::{
        checkouts::{Checkouts, NotBought},
        ledger::{
            purchase::{Purchase, Task},
            services::LiveServices,
        },
    },
};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// An order counts as unpaid for this time if the merchant waits longer, or without a limit. By then,
/// staff have seen it.
const MAX_UNPAID_DAYS: u16 = 14;

impl Checkouts {
    /// Also returns why this region would have refused.
    pub(super) async fn decide(
        &self,
        asked: &Asked,
        proposal: Result<AcceptedOrder, Refusal>,
    ) -> (Purchase, Option<Refusal>) {
        let order = match proposal {
            Ok(order) => order,
            Err(refusal) => return (self.send(asked, None).await, Some(refusal)),
        };
        // Otherwise, a shopper could hold or buy a whole product, and never pay.
        let pay_later = order.priced.quote.pay_later.as_ref();
        let days =
            pay_later.map(|later| later.days.unwrap_or(MAX_UNPAID_DAYS).min(MAX_UNPAID_DAYS));
        let paying = order.payment.as_ref().map(|_| self.services.hold);
        let Some(unpaid_for) = days.map(|days| DAY * u32::from(days)).or(paying) else {
            return (self.send(asked, Some(&order)).await, None);
        };
        let holds = &self.services.holds;
        let holder = Holder {
            shopper: order.shopper,
            cart: asked.cart,
            network: asked.network.clone(),
        };
        let counted = asked.counted();
        let units = order.units();
        let context = &self.services.context;
        if let Err(held) = holds
            .hold(context, &holder, counted, &units, unpaid_for)
            .await
        {
            let refusal = NotBought::TooMuchHeld(held).into();
            return (self.send(asked, None).await, Some(refusal));
        }
        let purchase = self.send(asked, Some(&order)).await;
        match &purchase {
            Purchase::Unpaid(id, _) => holds.rename(counted, *id).await,
            Purchase::Sold { id, .. } if pay_later.is_some() => holds.rename(counted, *id).await,
            Purchase::Decided(outcome)
                if pay_later.is_some()
                    && let Some(id) = own_sale(asked, outcome) =>
            {
                holds.rename(counted, id).await;
            }
            Purchase::Sold { .. } => {
                let holds = holds.clone();
                // The shopper need not wait for it.
                tokio::spawn(async move { holds.free(counted).await });
            }
            Purchase::Unknown => {}
            _ => holds.free(counted).await,
        }
        (purchase, None)
    }

    /// One command, unless it returns a hold that the request can neither continue nor has come after.
    async fn send(&self, asked: &Asked, order: Option<&AcceptedOrder>) -> Purchase {
        let mut checkout = asked.checkout();
        for _ in 0..=MAX_CART_HOLDS {
            let mut purchase = self.propose_once(asked, checkout.clone(), order).await;
            if let Purchase::Decided(outcome) = &purchase
                && let CheckoutDecision::Found(hold) = &outcome.decision
                && hold.is_held()
                && let Some(continued) = Box::pin(self.go_on(asked, outcome.key_terms, hold)).await
            {
                purchase = continued;
            }
            match purchase {
                Purchase::Unusable(id) => checkout.over = Some(id.into()),
                purchase => return purchase,
            }
        }
        Purchase::Unknown
    }

    /// Buys from the locations that the merchant prefers, and otherwise from the shopper's region.
    async fn propose_once(
        &self,
        asked: &Asked,
        checkout: Checkout,
        order: Option<&AcceptedOrder>,
    ) -> Purchase {
        let Some(order) = order else {
            return self.services.propose(checkout, None).await.purchase;
        };
        let context = &self.services.context;
        let settings = self.quotes.settings.get().await;
        let country = order.address.country.parse().ok();
        let named = settings.map(|settings| settings.locations(&order.priced.quote, country));
        let region = asked.owner.home.as_str().parse().ok();
        let services = LiveServices {
            preferred: named.into_iter().flatten().chain(region).collect(),
            allowances: self
                .quotes
                .allowances(context, &order.priced.redeemed)
                .await,
            ..self.services.clone()
        };
        let task = Task::Buy(Box::new(checkout));
        let step = self.run_or_forward(asked, &services, task, order).await;
        // Only this region's Redis counts the old hold, and knows its payment page.
        if let Some(ended) = step.ended {
            services.clear_up(ended).await;
        }
        step.purchase
    }

    /// Pays for an earlier hold that has the request's terms. `None` leaves the hold and the decision as
    /// they are.
    async fn go_on(
        &self,
        asked: &Asked,
        key_terms: Option<Terms>,
        hold: &CartReservation,
    ) -> Option<Purchase> {
        let id = order_id(hold.id);
        let Some(held) = hold.memo.as_ref().and_then(AcceptedOrder::decode) else {
            return Some(Purchase::Unusable(id));
        };
        match asked.difference(key_terms, hold, None) {
            // The inventory cannot order a request and a hold without terms.
            Some(Difference::OtherTerms) if held.placed_at_ms <= asked.at_ms => {
                return Some(Purchase::Unusable(id));
            }
            Some(_) => return None,
            None => {}
        }
        Some(match self.owns(&asked.owner, &held).await {
            None => Purchase::Unknown,
            Some(false) => Purchase::Unusable(id),
            Some(true) if self.quotes.has_blocked_card(&held.priced).await => {
                match self.services.end_hold(id).await {
                    Ok(true) => Purchase::Decided(Box::new(CheckoutDecision::Nothing.into())),
                    Ok(false) | Err(_) => Purchase::Unknown,
                }
            }
            Some(true) => {
                let paid = self.run_or_forward(asked, &self.services, Task::Pay(id), &held);
                paid.await.purchase
            }
        })
    }
}

fn own_sale(asked: &Asked, outcome: &CheckoutOutcome) -> Option<OrderId> {
    match &outcome.decision {
        CheckoutDecision::Found(sale)
            if sale.is_sold() && asked.difference(outcome.key_terms, sale, None).is_none() =>
        {
            Some(order_id(sale.id))
        }
        _ => None,
    }
}
