//! A shopper's order history, and one order.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::{Order, OrderHistory, OrderStatus, messages};
use orders_checkout::{Found, LOOKUP_FAILED, Owner};
use orders_http::{Answer, cursor, failed, unavailable};
use serde::Deserialize;
use storefront_service::{
    Context, ProblemResponse, StrictQuery, invalid_field, page_limit, private,
};
use storefront_token::Viewer;
use storefront_types::{CallContext, OrderId, Page, Problem, ProblemType};
use utoipa::IntoParams;

use super::refunds::{OrderWithRefunds, breakdowns};
use crate::app::App;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct PageQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    #[param(pattern = "^[1-9][0-9]{0,18}[.][0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")]
    cursor: Option<String>,
}

impl App {
    /// Adds parcels, refunds and the right to withdraw. If PostgreSQL is unavailable, the order
    /// lacks them.
    async fn complete(&self, order: Order) -> OrderWithRefunds {
        let plain = |order: Order| OrderWithRefunds {
            order,
            refund_breakdowns: Vec::new(),
            store_credit: Vec::new(),
            return_window: None,
        };
        if order.status == OrderStatus::Accepted {
            let withdrawal = self.checkouts.first_withdrawal_right(&order).await;
            return plain(Order {
                withdrawal,
                ..order
            });
        }
        match self.states.read(order.id).await {
            Ok(Some(aggregate)) => OrderWithRefunds {
                order: self.shown(&aggregate, Viewer::Buyer).await,
                refund_breakdowns: breakdowns(&aggregate),
                store_credit: aggregate.store_credit(Some(&self.links)),
                return_window: self.return_window(&aggregate).await,
            },
            _ => plain(order),
        }
    }
}

/// Returns the shopper's orders, newest first.
#[utoipa::path(get, tag = "order_routes", path = orders_api::paths::ORDERS, params(PageQuery),
    responses((status = 200, body = OrderHistory), (status = 400, body = Problem), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn history(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictQuery(query): StrictQuery<PageQuery>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let limit = page_limit(query.limit)?;
    let after = cursor(query.cursor.as_deref())?;
    let unreadable = |error| failed(&error, LOOKUP_FAILED);
    let orders = &app.orders;
    let Page { items, next_cursor } = orders
        .history(claims.sub, after, limit)
        .await
        .map_err(unreadable)?;
    let archived_before = match next_cursor {
        Some(_) => None,
        None => orders.archived_before().await.map_err(unreadable)?,
    };
    Ok(private(
        StatusCode::OK,
        &OrderHistory {
            items,
            next_cursor,
            archived_before,
        },
    ))
}

/// Returns one of the shopper's orders, also before PostgreSQL has it.
#[utoipa::path(get, tag = "order_routes", path = orders_api::paths::ORDER, params(("id" = OrderId, Path)),
    responses((status = 200, body = OrderWithRefunds), (status = 400, body = Problem), (status = 401, body = Problem), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn one(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    let order = own(&app, context, &headers, &id).await?;
    Ok(private(StatusCode::OK, &app.complete(order).await))
}

/// Finds an order of the shopper who sends the request.
pub(crate) async fn own(
    app: &App,
    context: CallContext,
    headers: &HeaderMap,
    id: &str,
) -> Result<Order, ProblemResponse> {
    let owner = Owner::from(&*app.sessions.needed(headers)?);
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    match app.checkouts.with_context(context).find(&owner, id).await {
        Found::Recorded(order) | Found::Accepted(order) if order.id == id => Ok(*order),
        Found::Unknown => Err(unavailable(LOOKUP_FAILED)),
        _ => Err(ProblemType::NotFound.into()),
    }
}
