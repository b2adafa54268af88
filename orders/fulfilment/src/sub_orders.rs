//! Late sub-orders for staff, and a seller's sub-order for notifications.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::StatusCode;
use orders_api::{LatePart, PartForSeller, paths::admin};
use orders_db::after_sale;
use orders_http::{Answer, database_failed, no_such_order};
use storefront_service::{Staff, private};
use storefront_types::{MAX_PAGE_LIMIT, OrderId, Page, SellerId};

use crate::app::App;

/// Lists up to 200 sub-orders that their sellers have not shipped in the promised time, the
/// latest one last.
#[utoipa::path(get, path = admin::LATE_PARTS, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<LatePart>)))]
pub(crate) async fn late(State(app): State<Arc<App>>, staff: Staff) -> Answer {
    let scope = staff.scope();
    let items = app
        .states
        .late_sub_orders(scope.as_argument(), MAX_PAGE_LIMIT);
    let page = Page {
        items: items.await.map_err(database_failed)?,
        next_cursor: None,
    };
    Ok(private(StatusCode::OK, &page))
}

/// The sub-order of a seller for `notifications`, which has no staff token.
pub(crate) async fn for_message(
    State(app): State<Arc<App>>,
    Path((id, seller)): Path<(OrderId, SellerId)>,
) -> Answer {
    let found = after_sale(app.states.read(id)).await;
    let found = found.map_err(database_failed)?;
    let detail = found.and_then(|order| order.for_seller(&seller));
    let detail = detail.ok_or_else(no_such_order)?;
    let details = app.seller_details(&seller).await?;
    let sub_order = PartForSeller {
        detail,
        email: details.email,
        language: details.language,
        time_zone: app.business.zone().to_string(),
    };
    Ok(private(StatusCode::OK, &sub_order))
}
