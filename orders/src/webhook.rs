//! Hands each webhook of the payment provider to its feature: payments, or payouts.

use std::{sync::Arc, time::Duration};

use axum::{
    body::Bytes,
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use orders_checkout::PaymentRecovery;
use orders_db::DatabaseError;
use orders_finance::Ledger;
use orders_http::{Routes, unavailable};
use orders_payments::{EventError, Subject};
use orders_records::{PaymentStore, Recorded};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use utoipa_axum::{router::OpenApiRouter, routes};

/// An event can overtake the checkout that caused it. That one gets this long to record its order,
/// before the event finishes the checkout a second time. The hold may be about to end, so it is short.
const CHECKOUT_GRACE: Duration = Duration::from_millis(250);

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

/// Most events tell of the payment of an order that its checkout records by itself.
async fn changes_nothing(store: &PaymentStore, subject: &Subject) -> Result<bool, DatabaseError> {
    let Subject::Payment {
        order,
        reference,
        has_ended: false,
    } = subject
    else {
        return Ok(false);
    };
    let mut recorded = store.order(*order, reference.as_deref()).await?;
    if recorded.is_none() {
        tokio::time::sleep(CHECKOUT_GRACE).await;
        recorded = store.order(*order, reference.as_deref()).await?;
    }
    Ok(matches!(
        recorded,
        Some(Recorded::Stands | Recorded::Cancelled)
    ))
}

fn accepted(outcome: &'static str) -> Response {
    metrics::counter!("orders_payment_webhooks_total", "outcome" => outcome).increment(1);
    StatusCode::OK.into_response()
}

/// Safe to repeat, also at the same time. `false`: the provider must send the event again.
async fn handle_event(app: &App, subject: Subject) -> bool {
    let ledger = &app.ledger;
    match subject {
        Subject::Account { id } => ledger.handle_account_event(&id).await.is_ok(),
        Subject::Transfer { payout } => ledger.handle_transfer_event(payout).await.is_ok(),
        subject => app.payments.handle_event(subject).await,
    }
}

/// Handles a signed event. The event names an order, and the shop asks the provider for the
/// state of its payment.
#[utoipa::path(post, tag = "payment_routes", path = orders_api::paths::PAYMENT_WEBHOOKS, extensions(("x-audience" = json!("provider"))),
    request_body(content = String, content_type = "application/json"),
    responses((status = 200), (status = 403, body = Problem), (status = 503, body = Problem), (status = 404, body = Problem)))]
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
    let Some(subject) = event.subject else {
        return Ok(accepted("taken"));
    };
    let is_repeated = match changes_nothing(store, &subject).await {
        Ok(true) => return Ok(accepted("taken")),
        Ok(false) => store.has_event(provider, &event.id).await,
        Err(error) => Err(error),
    };
    match &is_repeated {
        Ok(false) => {}
        Ok(true) => return Ok(accepted("repeated")),
        // A paid order needs only the provider and the inventory.
        Err(_) if matches!(subject, Subject::Payment { .. }) => {}
        Err(error) => {
            tracing::info!(%error, "a webhook cannot be taken");
            return Err(again());
        }
    }
    orders_db::fault::after("event");
    if !handle_event(&app, subject).await {
        return Err(again());
    }
    // An earlier record would outlast a crash or a timeout, and make the shop ignore the provider's next
    // attempt. Without a record, a repeat only costs a request to the provider.
    if is_repeated.is_ok() {
        let _ = store.take_event(provider, &event.id, now).await;
    }
    Ok(accepted("taken"))
}
