//! Tells edges where a URL without a page leads.

use axum::extract::{Query, State};
use catalog_products::{
    redirects,
    response::{Answer, cacheable_json, not_found},
};
use http::HeaderMap;
use serde::Deserialize;

use crate::state::Catalog;

#[derive(Deserialize)]
pub(crate) struct RedirectQuery {
    url: String,
}

/// Each change of a redirect purges the tag of both responses.
pub(crate) async fn find(
    State(catalog): State<Catalog>,
    headers: HeaderMap,
    Query(RedirectQuery { url }): Query<RedirectQuery>,
) -> Answer {
    let found = catalog.read(move |snapshot, _| {
        let sources = redirects::sources(&url);
        sources.iter().find_map(|source| snapshot.redirect(source))
    });
    Ok(match found.await? {
        Some(redirect) => cacheable_json(&headers, &redirect, "listing"),
        None => not_found(),
    })
}
