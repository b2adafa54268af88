//! The catalog announces the kind of goods that a SKU is on sale as.

use std::sync::Arc;

use axum::{Json, extract::State};
use catalog_api::{KindChange, Supply};
use http::StatusCode;
use orders_api::messages;
use orders_http::failed;
use storefront_service::ProblemResponse;

use crate::{app::App, shelf::ShelfError};

pub(super) async fn change(
    State(app): State<Arc<App>>,
    Json(change): Json<KindChange>,
) -> Result<StatusCode, ProblemResponse> {
    let shelves = app.shelves();
    let is_done = async {
        let sku = &change.sku;
        let is_done = shelves.end_other_kinds(sku, change.supply).await?;
        match is_done && change.supply == Supply::LicenceKey {
            true => shelves.restock_keys(sku).await,
            false => Ok::<_, ShelfError>(is_done),
        }
    };
    match Box::pin(is_done).await {
        Ok(true) => Ok(StatusCode::NO_CONTENT),
        Ok(false) => Ok(StatusCode::ACCEPTED),
        Err(error) => Err(failed(&error, messages::retry_later())),
    }
}
