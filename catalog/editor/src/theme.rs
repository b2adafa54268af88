//! Staff choose the theme's settings, and the home page's texts for search engines.

use axum::{extract::State, response::Response};
use catalog_api::{ColorScheme, ImageRatio, Texts, ThemeSettings, messages, paths::admin as paths};
use catalog_products::{
    response::{Answer, OutdatedVersion, database_error, versioned},
    rules::{MAX_SEO_DESCRIPTION, MAX_TEXT},
    settings::{notify, read, write},
    store::THEME,
};
use http::HeaderMap;
use serde::Deserialize;
use serde_json::Value;
use storefront_service::{ProblemResponse, StrictJson, database::Pool, merge_patch, parse_object};
use storefront_types::{FieldError, Problem};
use texts::clean;

use crate::content_rules::is_language;

/// Unlike the stored settings, which a later version may extend, a request has no unknown fields.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Fields {
    image_ratio: ImageRatio,
    color_scheme: ColorScheme,
    seo_title: Texts,
    seo_description: Texts,
}

/// Returns the settings of the theme.
#[utoipa::path(get, path = paths::THEME, extensions(("x-permission" = json!("any"))), responses((status = 200, body = ThemeSettings)))]
pub(crate) async fn show_theme(State(pool): State<Pool>) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let current = read::<ThemeSettings>(&mut sql, THEME).await;
    let (version, theme) = current.map_err(database_error)?;
    Ok(versioned(&theme, version))
}

/// Changes the settings of the theme with a JSON merge patch.
#[utoipa::path(patch, path = paths::THEME, params(("If-Match" = String, Header, description = "The ETag of the settings", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body(content = ThemeSettings, content_type = "application/merge-patch+json"), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = ThemeSettings), OutdatedVersion))]
pub(crate) async fn change_theme(
    State(pool): State<Pool>,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> axum::response::Result<Response> {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let current = read::<ThemeSettings>(&mut sql, THEME).await;
    let (_, current) = current.map_err(database_error)?;
    let mut document = serde_json::to_value(current).unwrap_or_default();
    merge_patch(&mut document, patch);
    let theme = parse(document).map_err(ProblemResponse::from)?;
    // This also checks that `current` is the version that the caller has seen.
    let (_, version) = write(&mut sql, THEME, &headers, &theme).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(versioned(&theme, version))
}

fn parse(document: Value) -> Result<ThemeSettings, Problem> {
    let (fields, mut wrong) = parse_object::<Fields>(document);
    let Fields {
        image_ratio,
        color_scheme,
        seo_title,
        seo_description,
    } = fields.unwrap_or_default();
    let mut lines = |field: &str, mut texts: Texts, max: usize| {
        for (language, text) in &mut texts {
            *text = clean::line(text);
            let name = format!("{field}.{language}");
            if !is_language(language) {
                wrong.push(FieldError::new(name, messages::invalid_language_code()));
            } else if text.chars().count() > max {
                wrong.push(FieldError::new(name, messages::invalid_line(max)));
            }
        }
        texts.retain(|_, text| !text.is_empty());
        texts
    };
    let theme = ThemeSettings {
        image_ratio,
        color_scheme,
        seo_title: lines("seo_title", seo_title, MAX_TEXT),
        seo_description: lines("seo_description", seo_description, MAX_SEO_DESCRIPTION),
    };
    match wrong.is_empty() {
        true => Ok(theme),
        false => Err(Problem::invalid_fields(wrong)),
    }
}
