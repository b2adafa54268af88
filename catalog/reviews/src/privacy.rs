//! Data export and erasure for an account.

use axum::{
    Json,
    extract::{Path, State},
};
use catalog_images::ImageStore;
use catalog_products::response::database_error;
use http::StatusCode;
use orders_api::EraseRequest;
use storefront_service::database::Pool;
use storefront_service::{ProblemResponse, StrictJson};
use storefront_types::{ProblemType, ShopperId};

use crate::store;

/// Returns the reviews of a shopper, and what else belongs to them. Internal.
pub(crate) async fn customer_data(
    State(pool): State<Pool>,
    Path(shopper): Path<ShopperId>,
) -> Result<Json<serde_json::Value>, ProblemResponse> {
    Ok(Json(
        store::customer_data(&pool, shopper)
            .await
            .map_err(database_error)?,
    ))
}

/// Deletes what an erased account wrote. Internal.
pub(crate) async fn erase(
    State(pool): State<Pool>,
    State(images): State<ImageStore>,
    StrictJson(EraseRequest { shopper_id, .. }): StrictJson<EraseRequest>,
) -> Result<StatusCode, ProblemResponse> {
    store::erase(&pool, &images, shopper_id)
        .await
        .map_err(|error| match error.downcast() {
            Ok(error) => database_error(error),
            Err(error) => {
                tracing::warn!(%error, "the reviews of an erased account are deleted later");
                ProblemType::Unavailable.into()
            }
        })?;
    Ok(StatusCode::NO_CONTENT)
}
