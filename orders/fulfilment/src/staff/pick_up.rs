//! Staff mark an order as ready for pick-up, and hand it over.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::HeaderMap;
use orders_api::{OrderDetail, PlainCommand, paths::admin};
use orders_http::Answer;
use orders_records::OrderCommand;
use storefront_service::{StrictJson, background_context};
use storefront_types::{OrderId, Problem};

use crate::{
    app::App,
    commands::{IfMatch, transition_request},
    staff_view,
    transition::carry_out,
};

impl App {
    async fn change_pick_up(
        &self,
        id: &str,
        headers: &HeaderMap,
        body: &PlainCommand,
        command: OrderCommand,
    ) -> Answer {
        let request = transition_request(id, headers, body.reason.as_deref(), command)?;
        self.check_seen(&request).await?;
        self.allocate_first(id).await?;
        let request = self.past_routine(&request).await?;
        let done = carry_out(self, &background_context(), &request).await?;
        Ok(staff_view::respond(&done, done.detail()))
    }
}

/// Sends the shopper the message that the order waits. Safe to repeat.
#[utoipa::path(post, path = admin::READY, extensions(("x-permission" = json!("ship")), ("x-conventions" = json!(["idempotency", "version"]))), request_body = PlainCommand, params(("id" = OrderId, Path), IfMatch),
    responses((status = 200, body = OrderDetail), (status = 409, body = Problem)))]
pub(crate) async fn make_ready(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<PlainCommand>,
) -> Answer {
    app.change_pick_up(&id, &headers, &body, OrderCommand::Ready)
        .await
}

/// Records that the shopper has picked up the order. In an order with parcels, it completes only
/// `services_to_hand_over`. Safe to repeat.
#[utoipa::path(post, path = admin::HAND_OVER, extensions(("x-permission" = json!("ship"))), request_body = PlainCommand, params(("id" = OrderId, Path), IfMatch),
    responses((status = 200, body = OrderDetail), (status = 409, body = Problem), (status = 412, body = Problem)))]
pub(crate) async fn hand_over(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<PlainCommand>,
) -> Answer {
    app.change_pick_up(&id, &headers, &body, OrderCommand::HandOver)
        .await
}
