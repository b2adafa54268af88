//! Hands each webhook of the payment provider to its feature: payments, or payouts.

use std::sync::Arc;

use axum::{
    body::Bytes,
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use orders_checkout::PaymentRecovery;
use orders_finance::Ledger;
use orders_http::{Routes, unavailable};
use orders_payments::{EventError, Subject};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use utoipa_axum::{router::OpenApiRouter, routes};

pub(crate) struct App {
    pub(crate) payments: PaymentRecovery,
    pub(crate) ledger: Ledger,
}

pub(crate) fn routes() -> Routes<Arc<App>> {
    Routes {
        public: OpenApiRouter::new().routes(routes!(webhook)),
        ..Routes::default()
    }
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
fn refused(error: EventError) -> ProblemResponse {
    tracing::warn!(%error, "a webhook was refused");
    let kind = match error {
        EventError::NotConfigured => ProblemType::NotFound,
        EventError::Forged(_) => ProblemType::Forbidden,
        EventError::Malformed => ProblemType::InvalidRequest,
    };
    Problem::new(kind).detail(error.to_string()).into()
}

/// `false`: the provider must send the event again.
async fn handle_event(app: &App, subject: Subject) -> bool {
    let ledger = &app.ledger;
    match subject {
        Subject::Account { id } => ledger.handle_account_event(&id).await.is_ok(),
        Subject::Transfer { payout } => ledger.handle_transfer_event(payout).await.is_ok(),
        subject => app.payments.handle_event(subject).await,
    }
}

/// Handles a signed event once. The event names an order, and the shop asks the provider for the
/// state of its payment.
#[utoipa::path(post, tag = "payment_routes", path = orders_api::paths::PAYMENT_WEBHOOKS, extensions(("x-audience" = json!("provider"))),
    request_body(content = String, content_type = "application/json"),
    responses((status = 200), (status = 403, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn webhook(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, ProblemResponse> {
    let now = OffsetDateTime::now_utc();
    let settlement = &app.payments.settlement;
    let event = settlement
        .payments
        .read_event(&headers, &body, now)
        .map_err(refused)?;
    let provider = settlement.payments.name();
    let store = &settlement.store;
    let again = || unavailable("this event cannot be taken now; send it again");
    match store.take_event(provider, &event.id, now).await {
        Ok(true) => {}
        Ok(false) => {
            metrics::counter!("orders_payment_webhooks_total", "outcome" => "repeated")
                .increment(1);
            return Ok(StatusCode::OK.into_response());
        }
        // A paid order needs only the provider and the inventory, and is safe to finish twice.
        Err(_) if matches!(event.subject, Some(Subject::Payment { .. })) => {}
        Err(error) => {
            tracing::info!(%error, "a webhook cannot be taken");
            return Err(again());
        }
    }
    if let Some(subject) = event.subject
        && !handle_event(&app, subject).await
    {
        // The provider sends the event again, and the shop must not ignore it then.
        let _ = store.give_event_back(provider, &event.id).await;
        return Err(again());
    }
    metrics::counter!("orders_payment_webhooks_total", "outcome" => "taken").increment(1);
    Ok(StatusCode::OK.into_response())
}
