//! An edge with a scripted catalog of one product.

use std::{
    collections::HashMap,
    ops::Deref,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use axum::{
    Json, Router,
    extract::{Path, Query, State},
    http::{HeaderName, StatusCode, header},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use clap::Parser;
use serde_json::{Value, json};
use storefront_edge::Config;
use test_support::{Reply, eventually, until};

use super::{
    scripted::{Edge, feed_of, serve},
    sessions,
};

pub(crate) const PRODUCT_ID: &str = "01910000-0000-7000-8000-000000000001";

/// A lamp in two sizes, `LAMP-S` and `LAMP-L`.
#[derive(Clone)]
pub(crate) struct Catalog {
    pub(crate) asked: Arc<AtomicU64>,
    pub(crate) is_broken: Arc<AtomicBool>,
    pub(crate) title: Arc<Mutex<String>>,
    pub(crate) profile: Arc<Mutex<Value>>,
    pub(crate) brand_images: Arc<Mutex<Value>>,
    pub(crate) theme: Arc<Mutex<Value>>,
    pub(crate) front_end: Arc<Mutex<Value>>,
    /// Further responses by their paths.
    pub(crate) documents: Arc<Mutex<HashMap<&'static str, Value>>>,
    /// Targets by their paths.
    pub(crate) redirects: Arc<Mutex<HashMap<&'static str, &'static str>>>,
    /// How the shop gets the lamps.
    pub(crate) supply: Arc<Mutex<&'static str>>,
    changes: tokio::sync::broadcast::Sender<String>,
}

impl Catalog {
    fn product(&self) -> Value {
        let supply = *self.supply.lock().unwrap();
        let variant = |sku: &str, title: &str| json!({"sku": sku, "title": title, "options": [], "price": {"amount": 4200, "currency": "USD"}, "stock": null, "supply": supply, "novel": 1});
        json!({
            "id": PRODUCT_ID, "handle": "lamp", "title": *self.title.lock().unwrap(), "description": "<p>It shines.</p><p>Dust it.</p>", "gtins": {"LAMP-S": "4006381333931"},
            "vendor": null, "category": "Home > Lamps", "tags": [], "options": [], "images": [],
            "variants": [variant("LAMP-S", "small"), variant("LAMP-L", "large")],
        })
    }

    pub(crate) fn purge(&self, sequence: u64, tag: &str) {
        let line = json!({"type": "purge", "epoch": "e", "sequence": sequence, "tags": [tag]});
        self.changes.send(format!("{line}\n")).unwrap();
    }
}

async fn product(State(catalog): State<Catalog>, Path(name): Path<String>) -> Response {
    catalog.asked.fetch_add(1, Ordering::SeqCst);
    if catalog.is_broken.load(Ordering::SeqCst) {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    }
    if name != "lamp" && name != PRODUCT_ID {
        return (
            StatusCode::NOT_FOUND,
            Json(json!({"type": "about:blank", "title": "Not found", "status": 404})),
        )
            .into_response();
    }
    let tag = format!("product:{PRODUCT_ID}");
    let headers = [
        (
            header::CACHE_CONTROL,
            "public, max-age=5, s-maxage=60, stale-if-error=600",
        ),
        (header::ETAG, "\"one\""),
        (HeaderName::from_static("surrogate-key"), tag.as_str()),
    ];
    (headers, Json(catalog.product())).into_response()
}

async fn products(Query(query): Query<HashMap<String, String>>) -> Response {
    let price = json!({"amount": 4200, "currency": "USD"});
    let lamp = json!({"id": PRODUCT_ID, "handle": "lamp", "title": "Lamp", "category": "Home > Lamps", "price": price, "image": null, "available": 9});
    let facets = json!({"total": 1, "categories": [{"slug": "home", "name": "Home", "count": 1}], "price": {"min": price, "max": price}});
    let page = match query
        .get("category")
        .is_none_or(|slug| slug.starts_with("home"))
    {
        true => json!({"items": [lamp], "next_cursor": "next", "facets": facets}),
        false => {
            json!({"items": [], "next_cursor": null, "facets": {"total": 0, "categories": [], "price": null}})
        }
    };
    ([(header::CACHE_CONTROL, "public, s-maxage=60")], Json(page)).into_response()
}

async fn own_review() -> impl IntoResponse {
    (
        StatusCode::UNAUTHORIZED,
        Json(json!({"type": "about:blank", "title": "Sign in first", "status": 401})),
    )
}

/// The shop's profile, which tests can change.
async fn brand(State(catalog): State<Catalog>) -> Json<serde_json::Value> {
    let theme = catalog.theme.lock().unwrap().clone();
    Json(json!({"images": *catalog.brand_images.lock().unwrap(), "theme": theme}))
}

async fn image_metadata(Path(name): Path<String>) -> Response {
    match name.as_str() {
        "tall-1600.jpg" => Json(json!({"width": 533, "height": 1600})).into_response(),
        "logo.png" => Json(json!({"width": 704, "height": 176, "tone": "black"})).into_response(),
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn front_end(State(catalog): State<Catalog>) -> Json<Value> {
    Json(catalog.front_end.lock().unwrap().clone())
}

async fn document(State(catalog): State<Catalog>, uri: axum::http::Uri) -> Response {
    let found = catalog.documents.lock().unwrap().get(uri.path()).cloned();
    match found {
        Some(document) => Json(document).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn profile(State(catalog): State<Catalog>) -> Response {
    let headers = [
        (header::CACHE_CONTROL, "public, s-maxage=60"),
        (HeaderName::from_static("surrogate-key"), "shop"),
    ];
    (headers, Json(catalog.profile.lock().unwrap().clone())).into_response()
}

/// Only a purge ends the life of a response.
async fn redirect(
    State(catalog): State<Catalog>,
    Query(query): Query<HashMap<String, String>>,
) -> Response {
    let known = catalog.redirects.lock().unwrap();
    let first = query["url"].split('&').next().unwrap();
    let from = match known.contains_key(first) {
        true => first,
        false => first.split('?').next().unwrap(),
    };
    let headers = [
        (header::CACHE_CONTROL, "public, s-maxage=3600"),
        (HeaderName::from_static("surrogate-key"), "listing"),
    ];
    let to = known.get(from).copied();
    match to {
        Some(to) => (
            headers,
            Json(json!({"id": PRODUCT_ID, "from": from, "to": to})),
        )
            .into_response(),
        None => (StatusCode::NOT_FOUND, headers).into_response(),
    }
}

async fn sitemap() -> Response {
    (
        [(header::CACHE_CONTROL, "public, s-maxage=60")],
        Json(json!({"parts": 1, "products": []})),
    )
        .into_response()
}

async fn categories() -> Json<Value> {
    Json(json!([
        {"slug": "home", "name": "Home", "path": ["Home"], "parent": null, "products": 1},
        {"slug": "home/lamps", "name": "Lamps", "path": ["Home", "Lamps"], "parent": "home", "products": 1},
    ]))
}

async fn goods(State(catalog): State<Catalog>) -> Response {
    if catalog.is_broken.load(Ordering::SeqCst) {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    }
    let title = catalog.title.lock().unwrap().clone();
    let good = |sku: &str| json!({"sku": sku, "product": PRODUCT_ID, "title": title, "options": [], "handle": "lamp", "image": null});
    Json(json!({"goods": [good("LAMP-S"), good("LAMP-L")]})).into_response()
}

async fn changes(State(catalog): State<Catalog>) -> Response {
    feed_of(&catalog.changes)
}

/// An edge that runs until it is dropped.
pub(crate) struct Shop {
    edge: Edge,
    pub(crate) catalog: Catalog,
}

impl Deref for Shop {
    type Target = Edge;

    fn deref(&self) -> &Edge {
        &self.edge
    }
}

impl Shop {
    /// An edge in `eu` that follows the given inventory, `REGION=ADDRESS,...`.
    pub(crate) async fn start(inventory: &str, more: &[&str]) -> Self {
        let catalog = Catalog {
            asked: Arc::default(),
            is_broken: Arc::default(),
            title: Arc::new(Mutex::new("Lamp".to_owned())),
            profile: Arc::new(Mutex::new(json!({"name": "Common Goods"}))),
            brand_images: Arc::new(Mutex::new(json!({}))),
            theme: Arc::new(Mutex::new(json!({}))),
            front_end: Arc::new(Mutex::new(json!({}))),
            documents: Arc::default(),
            redirects: Arc::default(),
            supply: Arc::new(Mutex::new("counted")),
            changes: tokio::sync::broadcast::Sender::new(16),
        };
        let routes = Router::new()
            .route("/v1/products", get(products))
            .route("/v1/products/{name}", get(product))
            .route("/v1/products/{name}/review", get(own_review))
            .route("/v1/shop", get(profile))
            .route("/internal/v1/brand", get(brand))
            .route(catalog_api::paths::FRONT_END, get(front_end))
            .route(catalog_api::paths::IMAGE_METADATA, get(image_metadata))
            .route("/internal/v1/redirect", get(redirect))
            .route(catalog_api::paths::LAYOUT, get(document))
            .route(catalog_api::paths::COLLECTIONS, get(document))
            .route(catalog_api::paths::COLLECTION_PRODUCTS, get(products))
            .route(orders_api::paths::PRICE_RULES, get(document))
            .route("/v1/changes", get(changes))
            .route("/v1/categories", get(categories))
            .route("/internal/v1/sitemaps/{number}", get(sitemap))
            .route(catalog_api::paths::GOODS, post(goods))
            .with_state(catalog.clone());
        let address = serve(routes).await;
        let mut line = vec!["edge", "--region", "eu", "--catalog", &address];
        if !more.contains(&"--orders") {
            line.extend(["--orders", "eu=127.0.0.1:9"]);
        }
        line.extend(["--inventory", inventory, "--inventory-plaintext"]);
        line.extend(sessions::flags());
        line.extend(more);
        let edge = Edge::running(Config::parse_from(line)).await;
        until("the feed", async || catalog.changes.receiver_count() > 0).await;
        Self { edge, catalog }
    }

    /// Waits until a page has this text.
    pub(crate) async fn until_shown(&self, path: &str, text: &str) -> Reply {
        eventually(text, async || {
            Some(self.page(path).await).filter(|page| page.text.contains(text))
        })
        .await
    }

    /// Stock of the variant at a place of the product.
    pub(crate) async fn stock(&self, variant: usize) -> Value {
        let product = self.get("/v1/products/lamp").await.json();
        product["variants"][variant]["stock"].clone()
    }

    /// Waits until the small lamp has this stock.
    pub(crate) async fn until_available(&self, units: u64) {
        until(&format!("{units} in stock"), async || {
            self.stock(0).await["available"] == units
        })
        .await;
    }

    /// Asks the edge to stop, and waits until it has.
    pub(crate) async fn stop(mut self) {
        self.stop.cancel();
        (&mut self.edge.ended).await.unwrap().unwrap();
    }
}
