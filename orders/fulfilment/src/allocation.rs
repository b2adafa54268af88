//! Chooses the locations whose units an order gets.

use orders_api::messages;
use orders_http::{database_failed, no_such_order, unavailable};
use orders_pricing::is_redemption;
use orders_records::TransitionRequest;
use storefront_service::{ProblemResponse, background_context, invalid_field};
use storefront_types::OrderId;

use crate::{
    app::App,
    commands::{self, actor},
    transition::carry_out,
};

impl App {
    /// Allocates the units as the inventory took them, unless staff chose other locations before.
    /// So staff can ship an order in one step.
    pub(crate) async fn allocate_first(&self, id: &str) -> Result<(), ProblemResponse> {
        self.allocate_as(id, &actor()).await
    }

    /// `actor` is the colleague who ships.
    pub(crate) async fn allocate_as(&self, id: &str, actor: &str) -> Result<(), ProblemResponse> {
        let order: OrderId = id
            .parse()
            .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
        let found = self.states.read(order).await.map_err(database_failed)?;
        if found
            .ok_or_else(no_such_order)?
            .state
            .allowed()
            .contains(&"allocate")
        {
            let command = commands::allocate(self.as_taken(id).await?)?;
            let request = TransitionRequest {
                order,
                command,
                actor: actor.to_owned(),
                reason: None,
                key: None,
                seen: None,
            };
            carry_out(self, &background_context(), &request).await?;
        }
        Ok(())
    }

    /// Returns the locations that the inventory chose, or nothing if it has forgotten them.
    pub(crate) async fn as_taken(
        &self,
        id: &str,
    ) -> Result<Vec<orders_api::UnitsFrom>, ProblemResponse> {
        let id: OrderId = id
            .parse()
            .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
        let found = self.inventory.reservation(&background_context(), id.into()).await.map_err(|error| {
            tracing::warn!(%error, order = %id, "the inventory does not say where the units of an order are");
            unavailable(messages::allocation_unavailable())
        })?;
        let lines = found.map(|found| found.lines).unwrap_or_default();
        let parts = lines.into_iter().flat_map(|line| {
            line.allocations
                .into_iter()
                .map(move |allocation| (line.sku.clone(), allocation))
        });
        // Coupons and gift cards are not goods.
        let from = parts
            .filter(|(sku, _)| !is_redemption(sku))
            .filter_map(|(sku, allocation)| {
                let quantity =
                    storefront_types::Quantity::new(u32::try_from(allocation.quantity).ok()?)
                        .ok()?;
                Some(orders_api::UnitsFrom {
                    sku,
                    quantity,
                    location: allocation.location,
                })
            });
        Ok(from.collect())
    }
}
