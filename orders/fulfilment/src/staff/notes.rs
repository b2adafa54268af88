//! Staff add and delete notes on an order.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::HeaderMap;
use orders_api::{NoteRequest, OrderDetail, messages, paths::admin};
use orders_http::{Answer, database_failed, idempotency_key};
use storefront_service::{ProblemResponse, Staff, StrictJson, invalid_field};
use storefront_types::{OrderId, Problem, ProblemType};
use texts::clean;
use uuid::Uuid;

use crate::app::App;

const MAX_NOTE: usize = 2_000;

/// Adds a note for staff.
#[utoipa::path(post, path = admin::NOTES, extensions(("x-permission" = json!("orders"))), request_body = NoteRequest, params(("id" = OrderId, Path)),
    responses((status = 200, body = OrderDetail), (status = 404, body = Problem)))]
pub(crate) async fn add_note(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(NoteRequest { text }): StrictJson<NoteRequest>,
) -> Answer {
    let order: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    let text = clean::paragraphs(&text);
    if text.is_empty() || clean::length(&text) > MAX_NOTE {
        return Err(invalid_field(
            "text",
            messages::invalid_length(messages::Grouped(2_000)),
        ));
    }
    let key = idempotency_key(&headers)?.map_or_else(
        || Uuid::new_v4().to_string(),
        |key| format!("{staff} {key}"),
    );
    if !app
        .states
        .add_note(order, &key, &staff.to_string(), &text)
        .await
        .map_err(database_failed)?
    {
        return Err(ProblemType::NotFound.into());
    }
    app.show(&id).await
}

/// Deletes a note that the same colleague wrote.
#[utoipa::path(delete, path = admin::NOTE, extensions(("x-permission" = json!("orders"))), params(("id" = OrderId, Path), ("number" = i32, Path)),
    responses((status = 200, body = OrderDetail), (status = 404, body = Problem)))]
pub(crate) async fn delete_note(
    State(app): State<Arc<App>>,
    Path((id, number)): Path<(String, String)>,
    staff: Staff,
) -> Answer {
    let detail = messages::foreign_note();
    let not_found = || ProblemResponse::from(Problem::new(ProblemType::NotFound).detail(detail));
    let (Ok(order), Ok(number)) = (id.parse(), number.parse()) else {
        return Err(not_found());
    };
    if !app
        .states
        .delete_note(order, number, &staff.to_string())
        .await
        .map_err(database_failed)?
    {
        return Err(not_found());
    }
    app.show(&id).await
}
