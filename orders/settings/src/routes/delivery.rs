//! The price of delivery, before the shopper has a cart.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::StatusCode;
use orders_api::{Delivery, messages};
use orders_http::unavailable;
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictQuery, private};
use storefront_types::{Country, Currency, Problem, ProblemType, SellerId};
use utoipa::IntoParams;

use crate::app::App;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct DeliveryQuery {
    /// The currency of the prices.
    #[param(value_type = String, pattern = "^[A-Z]{3}$")]
    currency: Currency,
    /// By default, the country that the merchant chose for this currency.
    #[param(value_type = Option<String>, pattern = "^[A-Z]{2}$")]
    country: Option<Country>,
    /// The methods for the goods of this seller. By default, those for the shop's own goods.
    #[param(value_type = Option<String>, pattern = "^[a-z0-9][a-z0-9-]{1,29}$")]
    seller: Option<SellerId>,
    /// The weight of an item. By default, a light one.
    #[serde(default)]
    weight_g: u32,
    /// The price that the item's page shows, in minor units. By default, a cheap one.
    #[serde(default)]
    unit_price: u64,
}

/// Returns the shipping methods for a country, with their prices for one item.
#[utoipa::path(get, tag = "delivery_route", path = orders_api::paths::DELIVERY, params(DeliveryQuery),
    responses((status = 200, body = Delivery), (status = 400, body = Problem), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn show(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<DeliveryQuery>,
) -> Result<Response, ProblemResponse> {
    let settings = app
        .current
        .get()
        .await
        .ok_or_else(|| unavailable(messages::settings_unavailable()))?;
    let delivery = settings.delivery_of(
        query.seller.as_ref(),
        query.currency,
        query.country,
        query.weight_g,
        i64::try_from(query.unit_price).unwrap_or(i64::MAX),
    );
    let delivery = delivery
        .ok_or_else(|| Problem::new(ProblemType::NotFound).detail(messages::market_not_found()))?;
    Ok(private(StatusCode::OK, &delivery))
}
