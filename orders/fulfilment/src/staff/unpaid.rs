//! Staff list unpaid orders, and record offline refunds.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::{AwaitedPayment, OrderDetail, PayBackCommand, paths::admin};
use orders_http::{Answer, database_failed};
use orders_records::OrderCommand;
use serde::Deserialize;
use storefront_service::{StrictJson, StrictQuery, background_context, page_limit, private};
use storefront_types::{IdempotencyKey, OrderId, Page, Problem};
use utoipa::IntoParams;
use uuid::Uuid;

use crate::{
    app::App,
    commands::{MAX_REFERENCE, optional, positive, transition_request},
    redaction::for_staff,
    transition::carry_out,
};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct UnpaidQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    /// `next_cursor` of the previous page.
    #[param(value_type = Option<String>, format = Uuid)]
    cursor: Option<Uuid>,
}

/// Lists the orders that wait for money, or for the shop to send some back. The oldest come first.
#[utoipa::path(get, path = admin::AWAITED_PAYMENTS, extensions(("x-permission" = json!("refunds"))), params(UnpaidQuery),
    responses((status = 200, body = Page<AwaitedPayment>)))]
pub(crate) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<UnpaidQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let page = app.states.unpaid_orders(query.cursor, limit).await;
    Ok(private(StatusCode::OK, &page.map_err(database_failed)?))
}

/// Records that the shop sent money back without the payment provider.
#[utoipa::path(post, path = admin::PAY_BACK, extensions(("x-permission" = json!("refunds"))), request_body = PayBackCommand,
    params(("id" = OrderId, Path), ("Idempotency-Key" = inline(IdempotencyKey), Header)),
    responses((status = 200, body = OrderDetail), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn pay_back(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<PayBackCommand>,
) -> Answer {
    let command = OrderCommand::PayBack {
        amount: positive(body.amount)?,
        reference: optional("reference", body.reference.as_deref(), MAX_REFERENCE)?,
    };
    let request = transition_request(&id, &headers, None, command)?;
    let done = carry_out(&app, &background_context(), &request).await?;
    Ok(for_staff(&done.detail()))
}
