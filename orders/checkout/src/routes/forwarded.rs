//! Purchases that another region forwards.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use orders_http::Answer;
use serde::Deserialize;
use serde_json::{Value, json};
use storefront_service::{Context, StrictJson, invalid, private};

use crate::{app::App, checkout::ForwardedPurchase};

/// An order has up to 1 MiB.
const MAX_BYTES: usize = 2 * 1024 * 1024;

/// After a refusal, the sender does the work itself.
pub(super) async fn purchase(
    State(app): State<Arc<App>>,
    Context(context): Context,
    StrictJson(body): StrictJson<Value, MAX_BYTES>,
) -> Answer {
    let refused = || {
        invalid(
            "order",
            "this instance has another version or payment provider",
        )
    };
    // The order of a newer version would lose the fields that this one does not know.
    let purchase = ForwardedPurchase::deserialize(&body).ok();
    let purchase = purchase
        .filter(|purchase| json!(purchase) == body)
        .ok_or_else(refused)?;
    let result = app.checkouts.with_context(context).run_forwarded(purchase);
    let result = Box::pin(result).await.ok_or_else(refused)?;
    Ok(private(StatusCode::OK, &result))
}
