//! The routes of this feature.

use axum::{Router, routing::post};
use orders_http::Routes;
use shopify::history::{ERASURE_PATH, LOOKUP_PATH};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{internal, staff, store::History};

pub fn routes() -> Routes<History> {
    let staff = OpenApiRouter::new()
        .routes(routes!(staff::list))
        .routes(routes!(staff::show))
        .routes(routes!(staff::import))
        .routes(routes!(staff::list_imports, staff::preview))
        .routes(routes!(staff::show_import, staff::discard))
        .routes(routes!(staff::apply));
    let internal = Router::new()
        .route(LOOKUP_PATH, post(internal::look_up))
        .route(ERASURE_PATH, post(internal::erase));
    Routes {
        public: OpenApiRouter::new(),
        staff,
        internal,
    }
}
