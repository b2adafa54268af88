//! Staff read who changed the settings: `/admin/v1/audit`.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::StatusCode;
use orders_db::within;
use orders_http::database_failed;
use storefront_service::{
    ProblemResponse, StrictQuery,
    audit::{AuditEntry, AuditQuery},
    private,
};
use storefront_types::Page;

use crate::app::App;

/// Returns the changes of markets, taxes, shipping and discounts, the newest first.
#[utoipa::path(get, path = "/admin/v1/audit", params(AuditQuery), extensions(("x-permission" = json!("audit"))),
    responses((status = 200, body = Page<AuditEntry>)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<AuditQuery>,
) -> Result<Response, ProblemResponse> {
    let query = query.check()?;
    let page = within(async { query.page(&mut *app.sql.acquire().await?).await });
    Ok(private(
        StatusCode::OK,
        &page.await.map_err(database_failed)?,
    ))
}
