//! Compares what an order costs at its address and at a corrected one.

use storefront_service::ProblemResponse;
use storefront_types::CallContext;
use time::OffsetDateTime;

use crate::{
    checkout::lines,
    order::Dossier,
    pricing::{self, DeliveryPlace, Settings},
    state::{Desk, database_unavailable},
};

impl Desk {
    /// Returns whether tax and shipping are the same at both places. The order keeps the price that
    /// its shopper accepted, so both are compared at today's prices.
    pub(super) async fn costs_the_same(
        &self,
        context: &CallContext,
        order: &Dossier,
        from: DeliveryPlace,
        to: DeliveryPlace,
    ) -> Result<bool, ProblemResponse> {
        if from == to {
            return Ok(true);
        }
        // The tax of another country goes to another office, even at the same rate.
        if from.taxes.country != to.taxes.country {
            return Ok(false);
        }
        let stored = self.settings.load().await.map_err(database_unavailable)?;
        let settings: Settings = stored.into_iter().collect();
        if !settings.has_regions(to.taxes.country) {
            return Ok(true);
        }
        let quote = &order.priced.quote;
        let units: Vec<_> = quote
            .lines
            .iter()
            .map(|line| (line.sku.clone(), line.quantity))
            .collect();
        let lines = lines(&self.cart(context, &units, Some(quote.currency)).await?);
        let price = |place| {
            let now = OffsetDateTime::now_utc();
            let cart = settings.cart(now, quote.currency, Some(place), lines.clone(), Vec::new());
            let mut cart = cart.ok()?;
            cart.shipping_method = Some(quote.shipping.method.clone());
            cart.seller_methods = quote.seller_methods();
            pricing::quote(&cart).ok()
        };
        let same = price(from).zip(price(to)).is_some_and(|(before, after)| {
            before.taxes == after.taxes && before.shipping == after.shipping
        });
        Ok(same)
    }
}
