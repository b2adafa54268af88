//! The routes for shoppers and services.

use std::sync::Arc;

use axum::{
    Json, Router,
    routing::{get, post},
};
use catalog_api::paths;
use orders_api::paths::{CUSTOMER_DATA, PRICE_RULES};
use storefront_service::CompleteDocument;
use utoipa::{Modify, OpenApi};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{
    export, extras::ReviewSort, http, image, index, price_rules, recommendation,
    review::shopper_routes as reviews, search::Sort, seller_routes, sitemap, state::ShopperApi,
};

/// The routes, with their document. `routes!` registers no route without documenting it.
fn documented() -> OpenApiRouter<ShopperApi> {
    #[derive(OpenApi)]
    #[openapi(
        info(title = "Catalog", description = "Products, prices and search."),
        components(schemas(Sort, ReviewSort))
    )]
    struct Document;
    OpenApiRouter::with_openapi(Document::openapi())
        .routes(routes!(http::products))
        .routes(routes!(http::product))
        .routes(routes!(http::categories))
        .routes(routes!(http::shop))
        .routes(routes!(seller_routes::show))
        .routes(routes!(http::prices))
        .routes(routes!(http::changes))
        .routes(routes!(recommendation::related))
        .routes(routes!(recommendation::buy_again))
        .routes(routes!(reviews::list))
        .routes(routes!(reviews::own, reviews::write, reviews::delete_own))
        .routes(routes!(reviews::helpful, reviews::not_helpful))
        .routes(routes!(reviews::report))
        .routes(routes!(reviews::add_picture))
}

/// Routes without a document: pictures, and what only other services ask for.
fn undocumented() -> Router<ShopperApi> {
    Router::new()
        .route(paths::IMAGE, get(image::serve))
        .route(paths::GOODS, post(http::goods))
        .route(paths::UNKNOWN_NAMES, post(http::unknown_names))
        .route(paths::SELLER_RECORD, get(seller_routes::record))
        .route(paths::SELLER_NOTICES, get(seller_routes::notices))
        .route(paths::SELLER_PAUSE, post(seller_routes::pause))
        .route(paths::SITEMAP, get(sitemap::part))
        .route(paths::GOOGLE_FEED, get(export::feed_part))
        .route(paths::ERASURES, post(http::erase))
        .route(CUSTOMER_DATA, get(http::customer_data))
        .route(PRICE_RULES, get(price_rules::show))
        .route(index::LIST, get(index::list))
        .route(index::FILE, get(index::file))
}

/// The OpenAPI 3.1 document of the catalog.
pub fn openapi() -> utoipa::openapi::OpenApi {
    let mut document = documented().into_openapi();
    CompleteDocument.modify(&mut document);
    document
}

pub(crate) fn router(api: ShopperApi) -> Router {
    let (routes, _) = documented().split_for_parts();
    let document = Arc::new(openapi());
    routes
        .merge(undocumented())
        .route("/openapi.json", get(move || async move { Json(document) }))
        .with_state(api)
}
