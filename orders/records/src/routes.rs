//! The routes of this feature.

mod payments;

use std::sync::Arc;

use orders_http::Routes;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::app::App;

pub fn routes() -> Routes<Arc<App>> {
    let staff = OpenApiRouter::new()
        .routes(routes!(payments::payments))
        .routes(routes!(payments::retry_payment));
    Routes {
        staff,
        ..Routes::default()
    }
}
