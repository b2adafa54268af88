//! The client API over HTTP.

mod admin_routes;
mod api;
mod change_stream;
mod checkout_routes;
mod cluster_route;
mod command_routes;
mod convert;
mod document;
mod early_answer;
mod error;
mod fast_path;
mod ledger_route;
mod loss_guard;
mod placement_routes;
mod position_check;
mod query_routes;
mod recovery_routes;
mod shelves_route;

use std::sync::Arc;

pub(super) use api::Api;
use axum::{Json, Router, middleware::from_fn_with_state, routing::get};
pub(super) use loss_guard::LossGuard;
use storefront_service::{HttpService, routed, with_request_context};
use utoipa_axum::{router::OpenApiRouter, routes};

pub(super) fn service(api: Arc<Api>) -> impl HttpService {
    fast_path::service(api.clone(), routed(router(api)))
}

/// The client API, with its documents. Every client may call it.
fn routes() -> OpenApiRouter<Arc<Api>> {
    let reads = OpenApiRouter::new()
        .routes(routes!(query_routes::reservations))
        .routes(routes!(query_routes::reservation))
        .routes(routes!(query_routes::look_up_reservations))
        .routes(routes!(shelves_route::shelves))
        .routes(routes!(query_routes::stock_page))
        .routes(routes!(query_routes::stock));
    let ledger = OpenApiRouter::new()
        .routes(routes!(ledger_route::ledger))
        .routes(routes!(ledger_route::movements));
    let changes = OpenApiRouter::new().routes(routes!(change_stream::changes));
    let cluster = OpenApiRouter::new().routes(routes!(cluster_route::cluster));
    let checkouts = OpenApiRouter::new()
        .routes(routes!(checkout_routes::checkouts))
        .routes(routes!(checkout_routes::checkouts_attempt))
        .routes(routes!(checkout_routes::look_up_checkout));
    tagged("command_routes", command_routes::routes())
        .merge(tagged("checkout_routes", checkouts))
        .merge(tagged("query_routes", reads))
        .merge(tagged("ledger_route", ledger))
        .merge(tagged("change_stream", changes))
        .merge(tagged("cluster_route", cluster))
}

/// Adds a tag, from which generated clients make the name of a class.
fn tagged(tag: &str, mut routes: OpenApiRouter<Arc<Api>>) -> OpenApiRouter<Arc<Api>> {
    for item in routes.get_openapi_mut().paths.paths.values_mut() {
        for operation in [&mut item.get, &mut item.post].into_iter().flatten() {
            operation.tags = Some(vec![tag.to_owned()]);
        }
    }
    routes
}

fn router(api: Arc<Api>) -> Router {
    let routes = Router::from(routes())
        .merge(admin_routes::routes())
        .route("/openapi.json", get(|| async { Json(openapi()) }))
        .route_layer(from_fn_with_state(api.clone(), position_check::check));
    with_request_context(routes.with_state(api))
}

/// The OpenAPI 3.1 document of the client API.
pub fn openapi() -> utoipa::openapi::OpenApi {
    document::complete(routes().into_openapi())
}
