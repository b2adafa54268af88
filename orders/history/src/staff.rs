//! Staff import the history, and search it.

use axum::{
    body::Bytes,
    extract::{Path, State},
};
use http::StatusCode;
use orders_db::{DatabaseError, after_sale};
use orders_http::{Answer, cursor, database_failed, no_such_order};
use serde::Deserialize;
use shopify::{ImportReport, Parsed, history::ImportedOrder, messages};
use storefront_service::{ProblemResponse, Staff, StrictQuery, invalid_field, page_limit, private};
use storefront_token::Permission;
use storefront_types::{Page, ProblemType};
use texts::{Email, PhoneNumber, clean};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::store::{Filter, History};

/// Orders in one statement, which has to end within the pool's statement timeout.
const BATCH_SIZE: usize = 250;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct HistoryQuery {
    /// A complete order number, e-mail address or phone number.
    q: Option<String>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    #[param(pattern = "^[1-9][0-9]{0,18}[.][0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")]
    cursor: Option<String>,
}

/// An imported order is always shown whole, with its amounts and its contact.
fn require_access(staff: &Staff) -> Result<(), ProblemResponse> {
    [Permission::Orders, Permission::Sales, Permission::Customers]
        .into_iter()
        .try_for_each(|permission| staff.require(permission))
}

/// Lists imported orders, the newest first. Also needs the permissions `sales` and `customers`.
#[utoipa::path(get, path = "/admin/v1/imported-orders", params(HistoryQuery), extensions(("x-permission" = json!("orders"))),
    responses((status = 200, body = Page<ImportedOrder>)))]
pub(crate) async fn list(
    State(history): State<History>,
    staff: Staff,
    StrictQuery(query): StrictQuery<HistoryQuery>,
) -> Answer {
    require_access(&staff)?;
    let limit = page_limit(query.limit)?;
    let after = cursor(query.cursor.as_deref())?;
    let text = clean::line(query.q.as_deref().unwrap_or_default());
    let email = Email::parse(&text).map(|email| email.as_str().to_owned());
    let number = |_| PhoneNumber::parse(&text, None).map(|number| number.as_str().to_owned());
    let contacts = Vec::from_iter(email.or_else(number));
    let filter = match text.is_empty() {
        true => Filter::All,
        false => Filter::Matching {
            contacts: &contacts,
            number: Some(&text),
        },
    };
    let page = history.page(filter, after, limit).await;
    Ok(private(StatusCode::OK, &page.map_err(database_failed)?))
}

/// Returns an imported order. Also needs the permissions `sales` and `customers`.
#[utoipa::path(get, path = "/admin/v1/imported-orders/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("orders"))),
    responses((status = 200, body = ImportedOrder)))]
pub(crate) async fn show(
    State(history): State<History>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    require_access(&staff)?;
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_id()))?;
    let order = history.one(id).await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &order.ok_or_else(no_such_order)?))
}

/// Imports Shopify's order export of at most 15 MiB as read-only history.
///
/// Known orders stay as they are, so the request is safe to repeat. Also needs the permissions
/// `orders`, `sales` and `customers`.
#[utoipa::path(post, path = "/admin/v1/imported-orders/import", request_body(content = String, content_type = "text/csv"),
    extensions(("x-permission" = json!("import"))), responses((status = 200, body = ImportReport)))]
pub(crate) async fn import(State(history): State<History>, staff: Staff, file: Bytes) -> Answer {
    require_access(&staff)?;
    let parsed = tokio::task::spawn_blocking(move || shopify::orders::parse(&file))
        .await
        .map_err(|_| ProblemType::Internal)?
        .map_err(|reason| invalid_field("file", reason))?;
    let report = after_sale(store(&history, parsed)).await;
    Ok(private(StatusCode::OK, &report.map_err(database_failed)?))
}

async fn store(
    history: &History,
    Parsed { items, mut report }: Parsed<ImportedOrder>,
) -> Result<ImportReport, DatabaseError> {
    for batch in items.chunks(BATCH_SIZE) {
        report.count(batch.len(), history.add(batch).await?);
    }
    if report.imported > 0 {
        history.record_import(&report).await?;
    }
    Ok(report)
}
