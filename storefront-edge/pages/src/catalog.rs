//! Catalog pages: home, lists and products, with their page cache.

mod blocks;
pub(crate) mod catalog_feed;
pub(crate) mod catalog_pages;
mod choice;
pub(crate) mod data_headers;
mod delivery_page;
pub(crate) mod fragments;
pub(crate) mod goods;
mod home;
mod image_lookup;
pub(crate) mod page_cache;
mod render;
mod sections;
mod shipping_promise;
pub(crate) mod site_files;
mod source;
pub(crate) mod stock_stream;
mod structured;

use axum::{
    Router,
    routing::{MethodRouter, get},
};
use catalog_api::paths;

use crate::Shop;

/// Serves a public route of the catalog from the cache. A product also gets its current stock.
pub fn catalog_data(path: &str) -> MethodRouter<Shop> {
    match path {
        paths::PRODUCT => get(catalog_pages::page),
        _ => get(catalog_pages::data),
    }
}

pub(crate) fn public() -> Router<Shop> {
    Router::new()
        .route("/", get(catalog_pages::page))
        .route("/products", get(catalog_pages::page))
        .route("/products/{handle}", get(catalog_pages::page))
        .route(paths::IMAGE, get(catalog_pages::data))
        .route(stock_stream::PATH, get(stock_stream::stream))
        .route("/products/{handle}/reviews", get(catalog_pages::page))
        .route("/sellers/{id}", get(catalog_pages::page))
        .route("/ranking", get(catalog_pages::page))
        .route("/collections/{id}", get(catalog_pages::page))
        .route("/pages/{name}", get(catalog_pages::page))
        .route("/manifest.webmanifest", get(site_files::manifest))
        .route("/offline", get(site_files::offline))
        .route("/robots.txt", get(site_files::robots))
        .route("/sitemap.xml", get(site_files::sitemaps))
        .route("/sitemaps/{name}", get(site_files::sitemap))
}

pub(crate) fn personal() -> Router<Shop> {
    Router::new().route("/delivery", get(delivery_page::show))
}
