//! The routes of this feature.

mod cart;
mod checkout;
mod checkout_options;
mod coupons;
mod forwarded;
mod prepared_carts;
mod registration;
mod sign_in;
pub(crate) mod status;
mod voided_payments;

use std::sync::Arc;

use axum::{
    Router,
    routing::{get, post},
};
use orders_api::paths;
use orders_http::Routes;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{app::App, checkout::FORWARD_PATH};

pub fn routes() -> Routes<Arc<App>> {
    let public = OpenApiRouter::new()
        .routes(routes!(registration::register))
        .routes(routes!(cart::show))
        .routes(routes!(cart::add))
        .routes(routes!(cart::update))
        .routes(routes!(cart::remove))
        .routes(routes!(coupons::add))
        .routes(routes!(coupons::remove))
        .routes(routes!(coupons::quote))
        .routes(routes!(checkout::checkout))
        .routes(routes!(status::checkout_state));
    let internal = Router::new()
        .route(FORWARD_PATH, post(forwarded::purchase))
        .route(paths::PREPARE_JOIN, post(sign_in::prepare))
        .route(paths::JOIN, post(sign_in::join))
        .route(
            paths::DRAFT,
            get(prepared_carts::read_draft).put(prepared_carts::write_draft),
        )
        .route(paths::NEW_DRAFT, get(prepared_carts::read_new_draft))
        .route(paths::CHECK_CODE, post(prepared_carts::check_code))
        .route(paths::CHECKOUT_OPTIONS, post(checkout_options::show))
        .route(paths::ESTIMATE, post(prepared_carts::estimate))
        .route(paths::FILL_CART, post(prepared_carts::fill))
        .route(paths::VOIDED_PAYMENTS, get(voided_payments::list))
        .route(paths::CART_FATE, get(prepared_carts::cart_outcome));
    Routes {
        public,
        internal,
        ..Routes::default()
    }
}
