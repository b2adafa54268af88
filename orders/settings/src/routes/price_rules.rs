//! Other services read the price display rules and the delivery countries.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::StatusCode;
use orders_api::{DeliveryAnswer, PriceRules};
use orders_http::{Answer, database_failed, unavailable};
use storefront_service::private;
use storefront_types::Country;

use crate::app::App;

/// Says how the shop shows prices and dates before it knows the shopper's country.
pub(crate) async fn price_rules(State(app): State<Arc<App>>) -> Answer {
    let settings = app.current.get().await;
    let settings = settings.ok_or_else(|| unavailable("the shop does not know its markets yet"))?;
    let known = app.business.current().await.map_err(database_failed)?;
    let rules = PriceRules {
        time_zone: Some(known.zone.to_string()),
        sales: settings.sales(time::OffsetDateTime::now_utc()),
        business: known.public(),
        presets_of: known.presets_of,
        ..settings.price_rules()
    };
    Ok(private(StatusCode::OK, &rules))
}

/// Says whether a shipping method delivers to a country, or to a part of it.
pub(crate) async fn delivers(State(app): State<Arc<App>>, Path(country): Path<Country>) -> Answer {
    let settings = app.current.get().await;
    let settings =
        settings.ok_or_else(|| unavailable("the shop does not know its shipping methods yet"))?;
    let delivers = settings.delivers_to(country);
    Ok(private(StatusCode::OK, &DeliveryAnswer { delivers }))
}
