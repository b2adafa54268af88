//! Edges report what they have counted about visits. They do not forward this route.

use std::sync::Arc;

use axum::{extract::State, response::IntoResponse};
use http::StatusCode;
use orders_api::{MAX_REPORTED_QUARTERS, VisitReport, messages};
use orders_http::{Answer, failed};
use storefront_service::{StrictJson, invalid};

use crate::app::App;

pub(super) async fn report(
    State(app): State<Arc<App>>,
    StrictJson(report): StrictJson<VisitReport>,
) -> Answer {
    if report.quarters.len() > MAX_REPORTED_QUARTERS {
        let reason = format!("send at most {MAX_REPORTED_QUARTERS} quarters");
        return Err(invalid("quarters", &reason));
    }
    let noted = app.sales.note_visits(&report).await;
    noted.map_err(|error| failed(&error, messages::retry_later()))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
