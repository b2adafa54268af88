//! `/admin/v1/audit`: who changed staff, roles, API keys and customers.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use storefront_service::{
    StrictQuery,
    audit::{AuditEntry, AuditQuery},
    private,
};
use storefront_types::Page;

use crate::state::{Accounts, Answer, database_error};

/// Returns the newest changes first.
#[utoipa::path(get, path = accounts_api::paths::admin::AUDIT, params(AuditQuery), extensions(("x-permission" = json!("audit"))),
    responses((status = 200, body = Page<AuditEntry>)))]
pub(crate) async fn list(
    State(accounts): State<Arc<Accounts>>,
    StrictQuery(query): StrictQuery<AuditQuery>,
) -> Answer {
    let query = query.check()?;
    let page = async { query.page(&mut *accounts.sql.acquire().await?).await };
    Ok(private(
        StatusCode::OK,
        &page.await.map_err(|error| database_error(&error))?,
    ))
}
