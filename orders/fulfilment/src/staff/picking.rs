//! The picking list of an order: `/admin/v1/orders/{id}/places`.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::StatusCode;
use inventory_api::Consistency;
use orders_api::{UnitsToFetch, messages, paths::admin};
use orders_http::{Answer, calling_seller, database_failed, no_such_order};
use orders_records::Allocation;
use storefront_service::{ProblemResponse, background_context, invalid_field, private};
use storefront_types::{LocationId, OrderId, Problem, Sku};

use crate::app::App;

/// Divides the units that are left among the places that gave the line. What is gone came from the
/// first ones. Units without a known place come last.
fn places(ordered: u32, left: u32, gave: &[Allocation]) -> Vec<(Option<LocationId>, u32)> {
    let mut gone = ordered.saturating_sub(left);
    let mut left = left;
    let mut places = Vec::new();
    for (location, units) in gave {
        let before = gone.min(*units);
        gone -= before;
        let here = left.min(units - before);
        left -= here;
        if here > 0 {
            places.push((Some(location.clone()), here));
        }
    }
    if left > 0 {
        places.push((None, left));
    }
    places
}

impl App {
    /// Returns the place with the most units of a SKU. The inventory forgets after two days where
    /// the units of an order are.
    async fn likely_place(&self, sku: &Sku) -> Option<LocationId> {
        let context = background_context();
        let stock = self.inventory.stock(&context, sku, Consistency::Local);
        let stock = stock.await.ok()??;
        let most = stock.locations.into_iter().max_by_key(|at| at.on_hand)?;
        Some(most.location)
    }

    async fn to_fetch(&self, id: &str) -> Result<Vec<UnitsToFetch>, ProblemResponse> {
        let order: OrderId = id
            .parse()
            .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
        let found = self.states.read(order).await.map_err(database_failed)?;
        let mut order = found.ok_or_else(no_such_order)?;
        let seller = calling_seller();
        if seller.is_some() {
            order = order.of_part(seller.as_ref()).ok_or_else(no_such_order)?;
        }
        let mut units = Vec::new();
        // Nobody fetches goods that are cancelled, or wait for a bank transfer.
        let allowed = order.state.allowed();
        let leaves = |command: &&str| ["allocate", "ship", "hand-over"].contains(command);
        if !allowed.iter().any(leaves) {
            return Ok(units);
        }
        let allocated = order.state.allocated.clone().unwrap_or_default();
        let mut gave: Vec<(Sku, Allocation)> = allocated
            .into_iter()
            .map(|line| (line.sku, (line.location, line.quantity)))
            .collect();
        if gave.is_empty() {
            // The list also helps without the places.
            let taken = self.as_taken(id).await.unwrap_or_default();
            let taken = taken.into_iter();
            gave = taken
                .map(|line| (line.sku, (line.location, line.quantity.get())))
                .collect();
        }
        let lines = order.priced.quote.lines.iter().zip(&order.state.lines);
        for ((line, state), title) in lines.zip(&order.titles) {
            // Staff fetch no goods that sellers have.
            let is_elsewhere = !order.state.sub_orders.is_empty() && line.sku.seller() != seller;
            if line.supply.is_digital() || is_elsewhere {
                continue;
            }
            let parts = gave.iter().filter(|(sku, _)| *sku == line.sku);
            let parts: Vec<Allocation> = parts.map(|(_, allocation)| allocation.clone()).collect();
            for (location, quantity) in places(state.ordered, state.left(), &parts) {
                let location = match location {
                    Some(location) => Some(location),
                    None => self.likely_place(&line.sku).await,
                };
                units.push(UnitsToFetch {
                    sku: line.sku.clone(),
                    title: title.clone(),
                    quantity,
                    location,
                });
            }
        }
        Ok(units)
    }
}

/// Returns the units that are still to be shipped, and where they are.
#[utoipa::path(get, path = admin::PLACES, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))), params(("id" = OrderId, Path)),
    responses((status = 200, body = Vec<UnitsToFetch>), (status = 404, body = Problem)))]
pub(crate) async fn show(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    Ok(private(StatusCode::OK, &app.to_fetch(&id).await?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_units_that_are_left_come_from_the_last_places() {
        let at = |name: &str| -> LocationId { name.parse().unwrap() };
        let gave = [(at("eu-1"), 2), (at("us-1"), 3)];
        let both = [(Some(at("eu-1")), 2), (Some(at("us-1")), 3)];
        assert_eq!(places(5, 5, &gave), both);
        assert_eq!(places(5, 2, &gave), [(Some(at("us-1")), 2)]);
        assert!(places(5, 0, &gave).is_empty());
        assert_eq!(places(6, 6, &gave)[2], (None, 1));
    }
}
