//! Lists the products for the sitemaps of search engines.

use axum::{
    extract::{Path, State},
    response::Response,
};
use catalog_api::SitemapPart;
use catalog_products::response::cacheable_json;
use http::HeaderMap;
use storefront_service::ProblemResponse;

use crate::state::Catalog;

/// Product numbers in one chunk. Search engines read files of up to 50,000 addresses.
const CHUNK_SIZE: u64 = 20_000;

/// Returns a chunk of the products. Numbers are never reused, so a product stays in its chunk.
pub(crate) async fn chunk(
    State(catalog): State<Catalog>,
    Path(number): Path<u32>,
    headers: HeaderMap,
) -> Result<Response, ProblemResponse> {
    let chunk = catalog.search(move |snapshot, _| {
        let first = u64::from(number) * CHUNK_SIZE;
        let newest = snapshot.state.newest;
        let parts = if newest == 0 {
            0
        } else {
            newest / CHUNK_SIZE + 1
        };
        SitemapPart {
            parts: u32::try_from(parts).unwrap_or(u32::MAX),
            // Documents with the number 0 are no products.
            products: snapshot.sitemap(first.max(1)..first + CHUNK_SIZE),
        }
    });
    Ok(cacheable_json(&headers, &chunk.await?, "listing"))
}
