//! What belongs to the tax zones: `/admin/v1/local-tax-rates` and `/admin/v1/tax-categories`.

use std::sync::Arc;

use axum::{
    body::Bytes,
    extract::{Path, State},
    response::IntoResponse,
};
use http::StatusCode;
use orders_api::messages;
use orders_http::{Answer, database_failed};
use orders_pricing::Settings;
use serde::Serialize;
use storefront_service::{ProblemResponse, invalid_field, private};
use storefront_types::{Problem, ProblemType};
use texts::region;
use utoipa::ToSchema;

use crate::{
    app::App,
    local_rates::{self, LocalTaxRates, file},
};

/// Nobody chooses from a longer list.
const MAX_CATEGORIES: usize = 500;

#[derive(Serialize, ToSchema)]
struct LocalTaxRatesList {
    items: Vec<LocalTaxRates>,
}

#[derive(Serialize, ToSchema)]
struct TaxCategories {
    categories: Vec<String>,
}

fn state_code(typed: &str) -> Result<String, ProblemResponse> {
    region::code("US", typed).map_err(|unknown| invalid_field("state", unknown.message()))
}

/// From PostgreSQL, because staff may have saved a zone a moment ago.
async fn saved_zones(app: &App) -> Result<Settings, ProblemResponse> {
    let zones = app.settings.tax_zones().await.map_err(database_failed)?;
    Ok(zones.into_iter().collect())
}

/// Lists the US states that have uploaded local rates.
#[utoipa::path(get, path = "/admin/v1/local-tax-rates", extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = LocalTaxRatesList)))]
pub(super) async fn list_local_tax_rates(State(app): State<Arc<App>>) -> Answer {
    let items = local_rates::list(&app.sql).await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &LocalTaxRatesList { items }))
}

/// Replaces the local rates of a US state that has a tax zone. The table needs the columns `State`,
/// `ZipCode` and `EstimatedCombinedRate`, and can have `TaxRegionName`. With a wrong row, nothing changes.
#[utoipa::path(put, path = "/admin/v1/local-tax-rates/{state}", params(("state" = String, Path, description = "Such as `TX`")),
    request_body(content = String, content_type = "text/csv"),
    extensions(("x-permission" = json!("settings")), ("x-conventions" = json!([]))),
    responses((status = 200, body = LocalTaxRates), (status = 400, body = Problem)))]
pub(super) async fn upload_local_tax_rates(
    State(app): State<Arc<App>>,
    Path(state): Path<String>,
    bytes: Bytes,
) -> Answer {
    let state = state_code(&state)?;
    let refused =
        |reason| ProblemResponse::from(Problem::new(ProblemType::InvalidRequest).detail(reason));
    if !saved_zones(&app).await?.collects_sales_tax(&state) {
        return Err(refused(messages::state_not_registered(&state)));
    }
    let code = state.clone();
    let table = tokio::task::spawn_blocking(move || file::read(&bytes, &code)).await;
    let table = table.map_err(|_| ProblemResponse::from(ProblemType::Internal))?;
    let table = table.map_err(refused)?;
    let stored = local_rates::replace(&app.sql, &state, &table).await;
    Ok(private(StatusCode::OK, &stored.map_err(database_failed)?))
}

/// Deletes the local rates of a US state. Its tax zone then applies to all ZIP codes.
#[utoipa::path(delete, path = "/admin/v1/local-tax-rates/{state}", params(("state" = String, Path, description = "Such as `TX`")),
    extensions(("x-permission" = json!("settings"))),
    responses((status = 204), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn delete_local_tax_rates(
    State(app): State<Arc<App>>,
    Path(state): Path<String>,
) -> Answer {
    let state = state_code(&state)?;
    let deleted = local_rates::delete(&app.sql, &state).await;
    match deleted.map_err(database_failed)? {
        true => Ok(StatusCode::NO_CONTENT.into_response()),
        false => Err(ProblemType::NotFound.into()),
    }
}

/// Returns the tax categories for products: `standard`, `exempt`, and those that a tax zone names.
#[utoipa::path(get, path = "/admin/v1/tax-categories", extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = TaxCategories)))]
pub(super) async fn list_tax_categories(State(app): State<Arc<App>>) -> Answer {
    let mut categories = saved_zones(&app).await?.tax_categories();
    categories.truncate(MAX_CATEGORIES);
    Ok(private(StatusCode::OK, &TaxCategories { categories }))
}
