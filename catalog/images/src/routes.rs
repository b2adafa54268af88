//! Serves uploaded images, and renders the SVG images of the demo catalog.

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
    routing::get,
};
use catalog_api::paths;
use catalog_products::response::{cacheable, cacheable_json, not_found};
use http::{HeaderMap, HeaderValue, header};
use utoipa_axum::router::OpenApiRouter;

use crate::{metadata, store::ImageStore};

const DRAWINGS: &str = include_str!("../../assets/goods.svg");
const DEMO_ICON: &str = include_str!("../../assets/demo-icon.svg");
const PALETTES: &str = include_str!("../../assets/palettes.css");

/// Images change only with a new version of this program.
const CACHEABLE: HeaderValue = HeaderValue::from_static("public, max-age=86400");

/// The routes that serve images and their metadata.
pub fn routes() -> OpenApiRouter<ImageStore> {
    OpenApiRouter::default()
        .route(paths::IMAGE, get(serve))
        .route(paths::IMAGE_METADATA, get(describe))
}

/// A page does without the metadata, so a store that fails is no error of this catalog.
async fn describe(
    State(images): State<ImageStore>,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Response {
    let Ok(Some(file)) = images.get(&name).await else {
        return not_found();
    };
    match tokio::task::spawn_blocking(move || metadata::read(&file)).await {
        Ok(Ok(metadata)) => cacheable_json(&headers, &metadata, "images"),
        _ => not_found(),
    }
}

/// `/images/<drawing>-<palette>.svg`, or the name of an uploaded image.
async fn serve(
    State(images): State<ImageStore>,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Response {
    let uploaded = match images.get(&name).await {
        Ok(uploaded) => uploaded,
        Err(problem) => return problem.into_response(),
    };
    if let Some(image) = uploaded {
        let media_type = match name.ends_with(".png") {
            true => "image/png",
            false => "image/jpeg",
        };
        let mut response = cacheable(&headers, media_type, image.into(), "images");
        response
            .headers_mut()
            .insert(header::CACHE_CONTROL, CACHEABLE);
        return response;
    }
    let image = match name.strip_suffix(".svg") {
        Some("demo-icon") => Some(DEMO_ICON.to_owned()),
        name => name
            .and_then(|name| name.split_once('-'))
            .and_then(|(drawing, palette)| draw(drawing, palette)),
    };
    let Some(image) = image else {
        return not_found();
    };
    let mut response = cacheable(&headers, "image/svg+xml", image.into_bytes(), "images");
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, CACHEABLE);
    response
}

fn draw(drawing: &str, palette: &str) -> Option<String> {
    let (_, drawing) = DRAWINGS.split_once(&format!(
        "<symbol id=\"{drawing}\" viewBox=\"0 0 400 400\">"
    ))?;
    let (drawing, _) = drawing.split_once("</symbol>")?;
    // The style sheet has one line for the light palette and a later one for what differs in the
    // dark.
    let selector = format!(".{palette}{{--w");
    let mut rules = PALETTES
        .lines()
        .filter(|line| line.starts_with(&selector))
        .filter_map(|line| line.split(['{', '}']).nth(1));
    let light = rules.next()?;
    let dark = rules.next().unwrap_or_default();
    let shades = PALETTES.lines().find(|line| line.starts_with(".d{"))?;
    Some(format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 400 400\" width=\"400\" height=\"400\">\
         <style>:root{{{light}}}@media(prefers-color-scheme:dark){{:root{{{dark}}}}}{shades}</style>\
         <path fill=\"var(--w)\" d=\"M0 0h400v304H0z\"/><path fill=\"var(--f)\" d=\"M0 304h400v96H0z\"/>{drawing}</svg>"
    ))
}
