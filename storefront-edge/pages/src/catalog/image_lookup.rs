//! Asks the catalog for the metadata of the images on a page.

use std::time::{Duration, Instant};

use catalog_api::{ImageMetadata, paths};
use futures_util::{StreamExt, stream};
use http::HeaderMap;
use storefront_edge_traffic::upstream::Caller;
use storefront_service::background_context;
use tokio::time::timeout;

use crate::{Shop, view};

/// Shoppers do not notice such a delay.
const TIMEOUT: Duration = Duration::from_millis(100);

/// Each lookup occupies a permit for the catalog.
const MAX_CONCURRENCY: usize = 4;

/// Returns whether the edge has just learned about images of the page, so that the caller should
/// render it again. If the answers are late, the next request does that.
pub(super) async fn learn(shop: &Shop, key: &str, page: &[u8]) -> bool {
    let html = std::str::from_utf8(page).unwrap_or_default();
    let images = &shop.pages.site.theme.images;
    let names = images.unknown_in(html, Instant::now());
    if names.is_empty() {
        return false;
    }
    let lookups = look_up_all(shop.clone(), key.to_owned(), names);
    let lookups = tokio::spawn(Caller::optionally(lookups));
    matches!(timeout(TIMEOUT, lookups).await, Ok(Ok(true)))
}

async fn look_up_all(shop: Shop, key: String, names: Vec<String>) -> bool {
    let lookups: Vec<_> = names
        .into_iter()
        .map(|name| look_up(shop.clone(), name))
        .collect();
    let found: Vec<bool> = stream::iter(lookups)
        .buffer_unordered(MAX_CONCURRENCY)
        .collect()
        .await;
    let has_learned = found.contains(&true);
    if has_learned {
        shop.pages.remove(&key);
    }
    has_learned
}

async fn look_up(shop: Shop, name: String) -> bool {
    let path = paths::IMAGE_METADATA.replace("{name}", &view::encode(&name));
    let context = background_context();
    let answer = shop.catalog.fetch(&context, &path, &HeaderMap::new()).await;
    let answer = answer.ok().filter(|answer| answer.status.is_success());
    let found: Option<ImageMetadata> =
        answer.and_then(|answer| serde_json::from_slice(&answer.body).ok());
    shop.pages
        .site
        .theme
        .images
        .put(name, found, Instant::now());
    found.is_some()
}
