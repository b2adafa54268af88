//! Staff import the history, and search it.

use axum::{
    body::Body,
    extract::{Path, State},
};
use http::StatusCode;
use orders_http::{Answer, cursor, database_failed, no_such_order};
use serde::Deserialize;
use shopify::{history::ImportedOrder, messages};
use shopify_import::{
    Import, Mode,
    requests::{self, UploadQuery},
};
use storefront_service::{ProblemResponse, Staff, StrictQuery, invalid_field, page_limit, private};
use storefront_token::Permission;
use storefront_types::{Page, Problem};
use texts::{Email, PhoneNumber, clean};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::store::{Filter, History};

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

/// Imports Shopify's order export of at most 256 MiB as read-only history, without a preview.
///
/// It corrects known orders, so the request is safe to repeat. Also needs the permissions `orders`,
/// `sales` and `customers`.
#[utoipa::path(post, path = "/admin/v1/imported-orders/import", params(UploadQuery), request_body(content = String, content_type = "text/csv"),
    extensions(("x-permission" = json!("import"))),
    responses((status = 200, body = Import), (status = 202, body = Import, description = "The import goes on. `Location` has its progress"),
        (status = 429, body = Problem, description = "Too many imports are unfinished")))]
pub(crate) async fn import(
    State(history): State<History>,
    staff: Staff,
    StrictQuery(query): StrictQuery<UploadQuery>,
    file: Body,
) -> Answer {
    require_access(&staff)?;
    let mode = Mode {
        is_preview: false,
        has_consent_proof: false,
    };
    requests::upload(&history, &staff, query, mode, None, file).await
}

/// Uploads Shopify's order export of at most 256 MiB, and returns what it would change. Also needs
/// the permissions `orders`, `sales` and `customers`.
#[utoipa::path(post, path = "/admin/v1/order-imports", params(UploadQuery), request_body(content = String, content_type = "text/csv"),
    extensions(("x-permission" = json!("import"))),
    responses((status = 200, body = Import), (status = 202, body = Import, description = "The check goes on. `Location` has its progress"),
        (status = 429, body = Problem, description = "Too many imports are unfinished")))]
pub(crate) async fn preview(
    State(history): State<History>,
    staff: Staff,
    StrictQuery(query): StrictQuery<UploadQuery>,
    file: Body,
) -> Answer {
    require_access(&staff)?;
    let mode = Mode {
        is_preview: true,
        has_consent_proof: false,
    };
    requests::upload(&history, &staff, query, mode, None, file).await
}

/// Lists the 20 newest order imports of the last day, without their errors and remarks. Also needs
/// the permissions `orders`, `sales` and `customers`.
#[utoipa::path(get, path = "/admin/v1/order-imports", extensions(("x-permission" = json!("import"))),
    responses((status = 200, body = Page<Import>)))]
pub(crate) async fn list_imports(State(history): State<History>, staff: Staff) -> Answer {
    require_access(&staff)?;
    requests::list(&history).await
}

/// Returns the progress or the result of an order import. Also needs the permissions `orders`,
/// `sales` and `customers`.
#[utoipa::path(get, path = "/admin/v1/order-imports/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("import"))),
    responses((status = 200, body = Import)))]
pub(crate) async fn show_import(
    State(history): State<History>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    require_access(&staff)?;
    requests::show(&history, &id).await
}

/// Imports the orders of a preview. Also needs the permissions `orders`, `sales` and `customers`.
#[utoipa::path(post, path = "/admin/v1/order-imports/{id}/apply", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("import"))),
    responses((status = 200, body = Import), (status = 202, body = Import, description = "The import goes on. `Location` has its progress"),
        (status = 409, body = Problem, description = "The preview is not ready")))]
pub(crate) async fn apply(
    State(history): State<History>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    require_access(&staff)?;
    requests::apply(&history, &id, false).await
}

/// Stops an order import, and deletes its file and its report. What it has stored stays. Also needs
/// the permissions `orders`, `sales` and `customers`.
#[utoipa::path(delete, path = "/admin/v1/order-imports/{id}", params(("id" = Uuid, Path)), extensions(("x-permission" = json!("import"))),
    responses((status = 204)))]
pub(crate) async fn discard(
    State(history): State<History>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    require_access(&staff)?;
    requests::discard(&history, &id).await
}
