//! Limits the units of orders that wait for their money without a payment provider. Otherwise, a
//! shopper could buy a whole product and never pay.

use std::time::Duration;

use orders_records::AcceptedOrder;
use storefront_types::OrderId;

use super::{
    checkouts::{Checkouts, NotBought},
    purchase::Purchase,
    purchase::Services,
    services::LiveServices,
};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// An order counts as unpaid for this time if the merchant waits longer, or without a limit. By then,
/// staff have seen it.
const MAX_DAYS: u16 = 14;

impl Checkouts {
    /// Counts the units before the purchase, like those of a shopper who pays by card.
    pub(super) async fn hold_unpaid(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> Result<(), NotBought> {
        let Some(later) = order.priced.quote.pay_later.as_ref() else {
            return Ok(());
        };
        let days = later.days.unwrap_or(MAX_DAYS).min(MAX_DAYS);
        let services = LiveServices {
            hold: DAY * u32::from(days),
            ..self.services.clone()
        };
        services
            .may_hold(id, order)
            .await
            .map_err(NotBought::TooMuchHeld)
    }

    /// Counts the units under the id that bought them. `id` is the one that `hold_unpaid` got.
    pub(super) async fn follow_unpaid(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
        result: &Purchase,
    ) {
        if order.priced.quote.pay_later.is_none() {
            return;
        }
        match result {
            Purchase::Sold { id: sold, .. } if *sold != id => {
                self.services.holds.free(id).await;
                // The order exists, so a refusal changes nothing.
                let _ = self.hold_unpaid(*sold, order).await;
            }
            Purchase::Refused { .. } => self.services.holds.free(id).await,
            _ => {}
        }
    }
}
