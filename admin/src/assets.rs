//! Serves style sheets, scripts and product images. They need no session.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use catalog_api::color;
use http::{HeaderMap, Method, StatusCode, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::Context;

use crate::{
    forward::{Call, Services},
    i18n,
};

/// The image of a product. Every shopper can see it, so it needs no session.
pub(crate) async fn image(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    Path(name): Path<String>,
) -> Response {
    let path = format!(
        "/images/{}",
        utf8_percent_encode(&name, NON_ALPHANUMERIC)
            .to_string()
            .replace("%2E", ".")
            .replace("%2D", "-")
    );
    let call = Call {
        method: Method::GET,
        path: &path,
        headers: HeaderMap::new(),
        body: Bytes::new(),
        token: None,
    };
    services
        .ask(&services.catalog, &context, &call)
        .await
        .into_response()
}

pub(crate) async fn asset(Path(name): Path<String>) -> Response {
    let texts;
    let (kind, text) = match name.as_str() {
        "texts.js" => {
            texts = i18n::script();
            ("text/javascript; charset=utf-8", texts.as_str())
        }
        "admin.css" => (
            "text/css; charset=utf-8",
            include_str!("../assets/admin.css"),
        ),
        "admin.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/admin.js"),
        ),
        "product.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/product.js"),
        ),
        "editor.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/editor.js"),
        ),
        "content.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/content.js"),
        ),
        "discount.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/discount.js"),
        ),
        "skus.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/skus.js"),
        ),
        "passkey.js" => (
            "text/javascript; charset=utf-8",
            include_str!("../assets/passkey.js"),
        ),
        // `color-a03020.css`. The policy of the pages allows no inline style.
        name => {
            let digits = name.strip_prefix("color-");
            let digits = digits.and_then(|rest| rest.strip_suffix(".css"));
            texts = color::rules(&format!("#{}", digits.unwrap_or_default()));
            if texts.is_empty() {
                return StatusCode::NOT_FOUND.into_response();
            }
            ("text/css; charset=utf-8", texts.as_str())
        }
    };
    (
        [
            (header::CONTENT_TYPE, kind),
            (header::CACHE_CONTROL, "no-cache"),
        ],
        text.to_owned(),
    )
        .into_response()
}
