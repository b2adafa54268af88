//! Staff import the customers of a Shopify store.

use std::sync::Arc;

use axum::{body::Bytes, extract::State};
use http::StatusCode;
use serde_json::json;
use shopify::{ImportReport, Parsed, customers::Customer};
use storefront_service::{Staff, audit, invalid_field, private};
use storefront_token::Permission;
use storefront_types::ProblemType;

use crate::{
    identity::imported::open_accounts,
    state::{Accounts, Answer, database_error},
};

/// Customers in one transaction, which holds a lock for each of their contacts.
const BATCH_SIZE: usize = 250;

/// Imports Shopify's customer export of at most 15 MiB, and sends no message.
///
/// Existing accounts stay as they are, so the request is safe to repeat. Also needs the permission
/// `customers`.
#[utoipa::path(post, path = "/admin/v1/customers/import", request_body(content = String, content_type = "text/csv"),
    extensions(("x-permission" = json!("import"))), responses((status = 200, body = ImportReport)))]
pub(crate) async fn import(
    State(accounts): State<Arc<Accounts>>,
    staff: Staff,
    file: Bytes,
) -> Answer {
    staff.require(Permission::Customers)?;
    let parsed = tokio::task::spawn_blocking(move || shopify::customers::parse(&file))
        .await
        .map_err(|_| ProblemType::Internal)?
        .map_err(|reason| invalid_field("file", reason))?;
    let report = store(&accounts, parsed)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(private(StatusCode::OK, &report))
}

async fn store(
    accounts: &Accounts,
    Parsed { items, mut report }: Parsed<Customer>,
) -> Result<ImportReport, sqlx::Error> {
    for batch in items.chunks(BATCH_SIZE) {
        let new = open_accounts(&accounts.sql, batch, &accounts.region).await?;
        report.count(batch.len(), new);
    }
    if report.imported > 0 {
        let counts = json!({"customers": report.imported});
        let mut sql = accounts.sql.acquire().await?;
        audit::record_change(&mut sql, ("shopify", "customers"), None, Some((1, &counts))).await?;
    }
    Ok(report)
}
