//! Staff read who changed the settings: `/admin/v1/audit`.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::StatusCode;
use orders_db::within;
use orders_http::database_failed;
use storefront_service::{
    ProblemResponse, Staff, StrictQuery,
    audit::{AuditEntry, AuditQuery},
    private,
};
use storefront_token::Permission;
use storefront_types::Page;

use crate::app::App;

/// The permission without which no other route shows all values of such an object.
fn permission_for(kind: &str) -> Option<Permission> {
    match kind {
        "discount" => Some(Permission::Discounts),
        "quote_hook" => Some(Permission::ApiKeys),
        "giftcard" => Some(Permission::GiftCards),
        "bank_account" | "seller_terms" | "payout_hold" => Some(Permission::Payouts),
        _ => None,
    }
}

/// Returns the changes of markets, taxes, shipping and discounts, the newest first. Those of
/// discounts, gift cards and payouts list their values only for callers with that permission.
#[utoipa::path(get, path = "/admin/v1/audit", params(AuditQuery), extensions(("x-permission" = json!("audit"))),
    responses((status = 200, body = Page<AuditEntry>)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    staff: Staff,
    StrictQuery(query): StrictQuery<AuditQuery>,
) -> Result<Response, ProblemResponse> {
    let query = query.check()?;
    let page = within(async { query.page(&mut *app.sql.acquire().await?).await });
    let mut page = page.await.map_err(database_failed)?;
    for entry in &mut page.items {
        if permission_for(&entry.object.kind).is_some_and(|needed| !staff.has(needed)) {
            entry.changes.clear();
        }
    }
    Ok(private(StatusCode::OK, &page))
}
