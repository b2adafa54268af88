//! The admin routes for payments: `/admin/v1/payments`.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::StatusCode;
use orders_api::{PaymentPhase, PaymentSummary, messages, paths::admin};
use orders_http::{Answer, cursor, database_failed};
use serde::Deserialize;
use storefront_service::{StrictQuery, invalid, invalid_field, page_limit, private};
use storefront_types::{OrderId, Page, Problem, ProblemType};
use utoipa::IntoParams;

use crate::{app::App, payment::captures::Retried};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct PaymentsQuery {
    /// `failed`: staff must decide. `authorised`: the shop still tries to capture the payment.
    #[param(pattern = "^(failed|authorised)$")]
    state: String,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<String>,
}

/// Lists the uncaptured payments of recorded orders, the oldest first.
#[utoipa::path(get, path = admin::PAYMENTS, extensions(("x-permission" = json!("refunds"))), params(PaymentsQuery), responses((status = 200, body = Page<PaymentSummary>)))]
pub(super) async fn payments(
    State(app): State<Arc<App>>,
    StrictQuery(query): StrictQuery<PaymentsQuery>,
) -> Answer {
    let phase = PaymentPhase::parse(&query.state);
    let phase =
        phase.filter(|phase| matches!(phase, PaymentPhase::Authorised | PaymentPhase::Failed));
    let phase = phase.ok_or_else(|| invalid("state", "one of authorised, failed"))?;
    let limit = page_limit(query.limit)?;
    let after = cursor(query.cursor.as_deref())?;
    Ok(private(
        StatusCode::OK,
        &app.settlement
            .store
            .list(phase, after, limit)
            .await
            .map_err(database_failed)?,
    ))
}

/// Tries to capture a payment again, at once and then for a week. Safe to repeat.
#[utoipa::path(post, path = admin::RETRY_PAYMENT, extensions(("x-permission" = json!("refunds"))), params(("id" = OrderId, Path, description = "The order's id")),
    responses((status = 200, body = PaymentSummary), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn retry_payment(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    match app
        .settlement
        .store
        .retry(id)
        .await
        .map_err(database_failed)?
    {
        Retried::Due(summary) => Ok(private(StatusCode::OK, &summary)),
        Retried::Settled(phase) => {
            let detail = messages::nothing_to_capture(phase.as_str());
            Err(Problem::new(ProblemType::OrderConflict)
                .detail(detail)
                .into())
        }
        Retried::NotFound => Err(Problem::new(ProblemType::NotFound)
            .detail("no payment of such an order is recorded")
            .into()),
    }
}
