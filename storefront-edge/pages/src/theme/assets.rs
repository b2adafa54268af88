//! The files that pages load. Their paths change with their content, so browsers keep them forever.

use std::sync::LazyLock;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode, header};

use super::compressed::Compressed;
use crate::Shop;

pub(super) const PATH: &str = "/assets/{*name}";

pub(super) struct Asset {
    name: &'static str,
    extension: &'static str,
    media_type: &'static str,
    /// The name of the path in templates.
    pub(super) global: &'static str,
    text: &'static str,
    hash: LazyLock<String>,
    compressed: Compressed,
}

macro_rules! asset {
    ($name:literal, $extension:literal, $media_type:literal) => {{
        const TEXT: &str = include_str!(concat!("../../../assets/", $name, ".", $extension));
        Asset {
            name: $name,
            extension: $extension,
            media_type: $media_type,
            global: concat!($name, "_path"),
            text: TEXT,
            hash: LazyLock::new(|| blake3::hash(TEXT.as_bytes()).to_hex()[..12].to_owned()),
            compressed: Compressed::new(),
        }
    }};
}

const SCRIPT: &str = "text/javascript; charset=utf-8";

pub(super) static ALL: [Asset; 12] = [
    asset!("shop", "js", "text/javascript; charset=utf-8"),
    asset!("stock", "js", "text/javascript; charset=utf-8"),
    asset!("choice", "js", "text/javascript; charset=utf-8"),
    asset!("side", "js", "text/javascript; charset=utf-8"),
    asset!("list", "js", "text/javascript; charset=utf-8"),
    asset!("line", "js", "text/javascript; charset=utf-8"),
    asset!("checkout", "js", "text/javascript; charset=utf-8"),
    asset!("fill", "js", "text/javascript; charset=utf-8"),
    asset!("passkey", "js", "text/javascript; charset=utf-8"),
    asset!("push", "js", "text/javascript; charset=utf-8"),
    asset!("events", "js", "text/javascript; charset=utf-8"),
    asset!("icon", "svg", "image/svg+xml"),
];

impl Asset {
    pub(super) fn path(&self) -> String {
        format!("/assets/{}-{}.{}", self.name, *self.hash, self.extension)
    }

    fn has_name(&self, asked: &str) -> bool {
        asked.starts_with(self.name) && asked.ends_with(self.extension)
    }
}

fn is_built_in(name: &str) -> bool {
    let parts = name.split_once('.');
    name == "shop.css" || ALL.iter().any(|it| parts == Some((it.name, it.extension)))
}

/// The script that shows messages and keeps pages for a lost connection. Its path decides which
/// pages it serves, so it has no hash.
pub(super) async fn worker() -> Response {
    let headers = [
        (header::CONTENT_TYPE, SCRIPT),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    (headers, include_str!("../../../assets/worker.js")).into_response()
}

/// Serves a file. During a rolling upgrade, a page may request the file of another version. It gets
/// the file of this version, but browsers may not cache it.
pub(super) async fn serve(
    State(shop): State<Shop>,
    Path(name): Path<String>,
    asked: HeaderMap,
) -> Response {
    let brand = shop.pages.site.brand();
    let own = shop.pages.site.theme.assets.find(&name);
    // With the name of a built-in file, only its own hash leads to the theme's file.
    let own = own.filter(|(plain, own)| own.hashed_name == name || !is_built_in(plain));
    let built_in = ALL.iter().find(|asset| asset.has_name(&name));
    let (path, media_type, response) = match (own, built_in) {
        (Some((_, own)), _) => (
            format!("/assets/{}", own.hashed_name),
            own.media_type,
            own.respond(&asked),
        ),
        (None, Some(asset)) => (
            asset.path(),
            asset.media_type,
            asset.compressed.respond(asset.text, &asked),
        ),
        (None, None) if name.ends_with(".css") => (
            brand.style_path.clone(),
            "text/css; charset=utf-8",
            brand.compressed_style.respond(&brand.style, &asked),
        ),
        (None, None) => return StatusCode::NOT_FOUND.into_response(),
    };
    let caching = if path.strip_prefix("/assets/") == Some(name.as_str()) {
        "public, max-age=31536000, immutable"
    } else {
        "no-store"
    };
    let headers = [
        (header::CONTENT_TYPE, media_type),
        (header::CACHE_CONTROL, caching),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, response).into_response()
}

pub(crate) fn icon() -> String {
    ALL[ALL.len() - 1].path()
}
