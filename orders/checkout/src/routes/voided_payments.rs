//! Payments whose shoppers must hear that they have no order.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use orders_http::{Answer, database_failed};
use storefront_service::private;

use crate::{app::App, hold_contacts::voided_payments};

/// For `notifications`, which sends one message for each id.
pub(super) async fn list(State(app): State<Arc<App>>) -> Answer {
    let payments = voided_payments(&app.sql).await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &payments))
}
