//! The theme: templates with their functions and filters, translations, and static assets.

mod address_format;
pub(crate) mod assets;
pub(crate) mod compressed;
pub(crate) mod images;
pub(crate) mod loader;
mod own_assets;
pub(crate) mod style;
mod swatch;
pub(crate) mod templates;
pub(crate) mod texts;

use axum::{Router, routing::get};

use crate::Shop;

pub(crate) fn public() -> Router<Shop> {
    Router::new()
        .route("/worker.js", get(assets::worker))
        .route(assets::PATH, get(assets::serve))
}
