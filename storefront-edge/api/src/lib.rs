//! The public JSON API: forwards the routes that the services document, and merges their OpenAPI
//! documents.

mod cors;
mod documented;
mod handlers;
mod openapi;

use accounts_api::paths as account_paths;
use axum::{
    Json, Router,
    routing::{MethodRouter, get, on},
};
use catalog_api::paths as catalog_paths;
use orders_api::paths;
use storefront_edge_pages::{self as pages, Shop};

pub use cors::cors;
use documented::{Route, Service};
pub use openapi::openapi;

/// Routes whose responses are the same for all shoppers.
pub fn public() -> Router<Shop> {
    // Otherwise, the first request would wait while the edge parses the documents.
    std::sync::LazyLock::force(&cors::SHARED);
    forwarded(|route| route.is_shared).route("/openapi.json", get(|| async { Json(openapi()) }))
}

/// Routes for one shopper. They need the session middleware.
pub fn personal() -> Router<Shop> {
    // Pages behind the links in messages. `notifications` has no other route for shoppers.
    let notifications = get(handlers::notifications).post(handlers::notifications);
    forwarded(|route| !route.is_shared)
        .route(notifications_api::paths::STOP, notifications.clone())
        .route(notifications_api::paths::CONFIRM_NEWSLETTER, notifications)
}

fn forwarded(is_wanted: fn(&Route) -> bool) -> Router<Shop> {
    let mut router = Router::new();
    for route in documented::forwarded() {
        if is_wanted(&route) {
            router = router.route(&route.path, handler(&route));
        }
    }
    router
}

/// Chooses the handler for a route of a service. Most only forward the request.
fn handler(route: &Route) -> MethodRouter<Shop> {
    let method = route.method;
    match (route.service, route.path.as_str()) {
        (Service::Catalog, path) if route.is_shared => pages::catalog_data(path),
        (Service::Catalog, catalog_paths::REVIEW_IMAGES) => on(method, handlers::upload),
        (Service::Catalog, _) => on(method, handlers::personal_catalog),
        (Service::Orders, paths::REGISTER) => on(method, handlers::register),
        (Service::Orders, paths::CHECKOUT) => on(method, handlers::checkout),
        (Service::Orders, _) => on(method, handlers::orders),
        (
            Service::Accounts,
            account_paths::SIGN_IN_VERIFY
            | account_paths::PROVIDER_FINISH
            | account_paths::PASSKEY_FINISH,
        ) => on(method, handlers::sign_in),
        (Service::Accounts, account_paths::SIGN_OUT) => on(method, handlers::sign_out),
        (Service::Accounts, _) => on(method, handlers::accounts),
    }
}
