//! The shop profile: name, theme settings, languages and content pages.

use std::{collections::BTreeSet, path::PathBuf, sync::Arc};

use anyhow::Context;
use axum::{body::Bytes, extract::State, response::Response};
use catalog_api::{
    BlockKind, BrandImages, OwnPage, ShopProfile, Texts, UploadedPicture, messages,
    paths::admin as paths,
};
use catalog_images::ImageStore;
use catalog_products::{
    database, html,
    response::{Answer, OutdatedVersion, database_error, versioned},
    rules::is_line,
    seller,
    settings::{notify, read, write},
    store::{BRAND_IMAGES, FRONT_END, SHOP},
};
use http::{HeaderMap, HeaderValue, StatusCode};
use serde_json::{Value, json};
use storefront_service::{
    ProblemResponse, Staff, StrictJson,
    database::{DatabaseArgs, Pool},
    invalid, merge_patch, parse_object, private,
};
use storefront_token::Permission;
use storefront_types::Problem;
use texts::{clean, code};
use uuid::Uuid;

use crate::{
    content_rules::{Mistakes, clean_line, is_handle, is_language, is_link},
    front_end::{Origins, OriginsPatch},
};

/// All pages together. Every edge has them in memory.
pub(crate) const MAX_BYTES: usize = 1024 * 1024;

const MAX_LANGUAGES: usize = 20;
pub(crate) const MAX_LINKS: usize = 20;
/// Names of options and values. Each page of a product looks them up.
const MAX_OPTION_WORDS: usize = 1_000;

const MAX_PAGES: usize = 50;

/// Every visitor loads the home page, and blocks come with images.
const MAX_BLOCKS: usize = 20;

#[derive(Clone, Debug, clap::Args)]
pub struct SetShopArgs {
    /// JSON with the fields of PATCH /admin/v1/shop, and the URLs `icon` and `banner`. Missing fields
    /// get their defaults, and missing lists of origins stay as they are
    pub file: PathBuf,
    #[command(flatten)]
    pub database: DatabaseArgs,
}

/// Returns the shop's name, look, languages and own pages. A shop with sellers also sends the header
/// `Has-Sellers: true`.
#[utoipa::path(get, path = paths::SHOP, extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))), responses((status = 200, body = ShopProfile)))]
pub(crate) async fn show(
    State(pool): State<Pool>,
    State(first_name): State<Option<Arc<str>>>,
) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let (version, shop) = read::<ShopProfile>(&mut sql, SHOP)
        .await
        .map_err(database_error)?;
    let origins = Origins::read(&mut sql).await.map_err(database_error)?;
    let shop = origins.beside(shop.or_named(first_name.as_deref()));
    let mut response = versioned(&shop, version);
    if seller::store::count(&mut sql)
        .await
        .map_err(database_error)?
        > 0
    {
        let yes = HeaderValue::from_static("true");
        response.headers_mut().insert("has-sellers", yes);
    }
    Ok(response)
}

/// Changes the shop with a JSON merge patch. `{"pages": {"imprint": null}}` deletes a page.
///
/// `front_end_origins` and `script_origins` need the permission `api-keys`, and all other fields `content`.
#[utoipa::path(patch, path = paths::SHOP, params(("If-Match" = String, Header, description = "The ETag of the shop", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body(content = ShopProfile, content_type = "application/merge-patch+json"), extensions(("x-permission" = json!("any"))),
    responses((status = 200, body = ShopProfile), OutdatedVersion))]
pub(crate) async fn change(
    State(pool): State<Pool>,
    State(first_name): State<Option<Arc<str>>>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(mut patch): StrictJson<Value, MAX_BYTES>,
) -> axum::response::Result<Response> {
    if !patch.is_object() {
        return Err(invalid("body", "send an object with the fields to change").into());
    }
    let origins = OriginsPatch::take(&mut patch).map_err(ProblemResponse::from)?;
    let has_only_origins = !origins.is_empty() && patch == json!({});
    staff.require(match has_only_origins {
        true => Permission::ApiKeys,
        false => Permission::Content,
    })?;
    let mut sql = pool.begin().await.map_err(database_error)?;
    let (_, current) = read::<ShopProfile>(&mut sql, SHOP)
        .await
        .map_err(database_error)?;
    let mut document = serde_json::to_value(&current).unwrap_or_default();
    merge_patch(&mut document, patch);
    let shop = parse(document).map_err(ProblemResponse::from)?;
    refuse_placeholders(&shop, &current).map_err(ProblemResponse::from)?;
    // This also checks that `current` is the version that the caller has seen.
    let (_, version) = write(&mut sql, SHOP, &headers, &shop).await?;
    let origins = origins.apply(&mut sql, &staff).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    let shop = origins.beside(shop.or_named(first_name.as_deref()));
    Ok(versioned(&shop, version))
}

/// Stores a picture for the home page, and returns its address. The body is a JPEG, PNG or WebP
/// image.
#[utoipa::path(post, path = paths::SHOP_IMAGES, request_body(content = Vec<u8>, content_type = "image/*"),
    extensions(("x-permission" = json!("content"))), responses((status = 201, body = UploadedPicture)))]
pub(crate) async fn add_shop_image(State(images): State<ImageStore>, body: Bytes) -> Answer {
    // It belongs to no product and no shopper.
    let src = images.add(body, Uuid::nil()).await?;
    Ok(private(StatusCode::CREATED, &UploadedPicture { src }))
}

/// `catalog set-shop`.
pub async fn set(args: &SetShopArgs) -> anyhow::Result<()> {
    let shown = args.file.display();
    let text = std::fs::read(&args.file).with_context(|| format!("cannot read {shown}"))?;
    let mut document: Value =
        serde_json::from_slice(&text).with_context(|| format!("{shown} is no JSON"))?;
    let mut image = |name: &str| match document.as_object_mut().and_then(|all| all.remove(name)) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::String(link)) if is_link(&link) => Ok(Some(link)),
        Some(_) => Err(anyhow::anyhow!(
            "{shown} has mistakes. {name}: {}",
            messages::invalid_link()
        )),
    };
    let images = BrandImages {
        icon: image("icon")?,
        banner: image("banner")?,
    };
    let mistakes = |problem: Problem| {
        let wrong = problem
            .invalid_params
            .iter()
            .map(|param| format!("{}: {}", param.name, param.reason));
        anyhow::anyhow!(
            "{shown} has mistakes. {}",
            wrong.collect::<Vec<_>>().join("; ")
        )
    };
    let origins = OriginsPatch::take(&mut document).map_err(mistakes)?;
    let shop = parse(document).map_err(mistakes)?;
    let pool = database::pool(&args.database.url)?;
    database::migrate(&pool).await?;
    let mut sql = pool.begin().await?;
    let (_, before) = read::<ShopProfile>(&mut sql, SHOP).await?;
    let deleted: Vec<&str> = before
        .pages
        .keys()
        .filter(|name| !shop.pages.contains_key(*name))
        .map(String::as_str)
        .collect();
    let upsert = "insert into search_setting (name, content) values ($1, $2)
         on conflict (name) do update set content = $2, version = search_setting.version + 1";
    sqlx::query(upsert)
        .bind(SHOP)
        .bind(sqlx::types::Json(&shop))
        .execute(&mut *sql)
        .await?;
    sqlx::query(upsert)
        .bind(BRAND_IMAGES)
        .bind(sqlx::types::Json(&images))
        .execute(&mut *sql)
        .await?;
    if !origins.is_empty() {
        let merge = "insert into search_setting (name, content) values ($1, $2) on conflict (name)
             do update set content = search_setting.content || excluded.content, version = search_setting.version + 1";
        sqlx::query(merge)
            .bind(FRONT_END)
            .bind(sqlx::types::Json(&origins))
            .execute(&mut *sql)
            .await?;
    }
    notify(&mut sql).await?;
    sql.commit().await?;
    if !deleted.is_empty() {
        eprintln!(
            "{shown} lacks these pages, so they are deleted: {}",
            deleted.join(", ")
        );
    }
    Ok(())
}

/// Removes active content. The problem names every wrong field.
pub(crate) fn parse(document: Value) -> Result<ShopProfile, Problem> {
    let (shop, wrong) = parse_object::<ShopProfile>(document);
    let mut mistakes = Mistakes(wrong);
    if let Some(mut shop) = shop {
        check(&mut shop, &mut mistakes);
        check_pages(&mut shop, &mut mistakes);
        if mistakes.0.is_empty() {
            if serde_json::to_vec(&shop).is_ok_and(|json| json.len() <= MAX_BYTES) {
                return Ok(shop);
            }
            mistakes.require(false, "pages", messages::pages_too_large());
        }
    }
    Err(Problem::invalid_fields(mistakes.0).detail("some fields have wrong values"))
}

fn check_pages(shop: &mut ShopProfile, mistakes: &mut Mistakes) {
    let reason = messages::too_many_pages(MAX_PAGES);
    mistakes.require(shop.pages.len() <= MAX_PAGES, "pages", reason);
    for (name, OwnPage { title, text }) in &mut shop.pages {
        let page = format!("pages.{name}");
        mistakes.require(is_handle(name), &page, messages::invalid_page_name());
        mistakes.require(
            !title.is_empty() && !text.is_empty(),
            &page,
            messages::incomplete_page(),
        );
        mistakes.require(
            text.keys().all(|language| is_language(language)),
            &format!("{page}.text"),
            messages::invalid_page_language(),
        );
        mistakes.line(&format!("{page}.title"), title);
        for (language, text) in text {
            match html::clean(text) {
                Ok(clean) => *text = clean,
                Err(error) => {
                    mistakes.require(false, &format!("{page}.text.{language}"), error.message());
                }
            }
        }
    }
}

/// Also removes what the writer of a text does not see. `DE` is the language `de`.
fn check(shop: &mut ShopProfile, mistakes: &mut Mistakes) {
    shop.name = clean::line(&shop.name);
    mistakes.require(is_line(&shop.name), "name", messages::invalid_line(500));
    for code in shop.languages.iter_mut().chain(&mut shop.color) {
        *code = code::fold(code).to_lowercase();
    }
    let distinct: BTreeSet<&String> = shop.languages.iter().collect();
    let has_languages = (1..=MAX_LANGUAGES).contains(&shop.languages.len())
        && distinct.len() == shop.languages.len();
    mistakes.require(
        has_languages && shop.languages.iter().all(|code| is_language(code)),
        "languages",
        messages::invalid_languages(MAX_LANGUAGES),
    );
    mistakes.link("logo", shop.logo.as_deref());
    let is_color = |text: &str| {
        text.len() == 7
            && text.starts_with('#')
            && text[1..]
                .bytes()
                .all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'))
    };
    mistakes.require(
        shop.color.as_deref().is_none_or(is_color),
        "color",
        messages::invalid_color(),
    );
    shop.options.values_mut().for_each(clean_line);
    shop.options.retain(|_, names| !names.is_empty());
    mistakes.require(
        shop.options.len() <= MAX_OPTION_WORDS,
        "options",
        messages::too_many_option_names(messages::Grouped(MAX_OPTION_WORDS)),
    );
    mistakes.line("headline", &mut shop.headline);
    mistakes.line("description", &mut shop.description);
    let reason = messages::too_many_links(MAX_LINKS);
    mistakes.require(shop.menu.len() <= MAX_LINKS, "menu", reason);
    for (nth, link) in shop.menu.iter_mut().enumerate() {
        mistakes.title(&format!("menu[{nth}].title"), &mut link.title);
        mistakes.link(&format!("menu[{nth}].link"), Some(&link.link));
    }
    let reason = messages::too_many_blocks(MAX_BLOCKS);
    mistakes.require(shop.blocks.len() <= MAX_BLOCKS, "blocks", reason);
    for (nth, block) in shop.blocks.iter_mut().enumerate() {
        let name = format!("blocks[{nth}]");
        mistakes.line(&format!("{name}.title"), &mut block.title);
        mistakes.paragraphs(&format!("{name}.text"), &mut block.text);
        mistakes.parts(&name, &mut block.parts, block.kind == BlockKind::Video);
    }
    for (slug, names) in &mut shop.categories {
        mistakes.line(&format!("categories.{slug}"), names);
    }
}

/// `stored` is the profile before the change.
fn refuse_placeholders(shop: &ShopProfile, stored: &ShopProfile) -> Result<(), Problem> {
    let mut mistakes = Mistakes::default();
    let none = Texts::new();
    for (name, page) in &shop.pages {
        let before = stored.pages.get(name).map_or(&none, |page| &page.text);
        mistakes.placeholders(&format!("pages.{name}.text"), name, &page.text, before);
    }
    mistakes.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wrong_field_is_named_and_scripts_are_removed() {
        let page = json!({"title": {"en": "Terms"}, "text": {"en": "<p onclick=x()>Fair<script>x()</script></p>"}});
        let shop = parse(json!({"name": "Shed", "pages": {"terms": page}})).unwrap();
        assert_eq!(shop.pages["terms"].text["en"].as_str(), "<p>Fair</p>");
        assert_eq!(shop.languages[0].as_str(), "en");
        let wrong = parse(json!({
            "name": " ", "languages": ["en", "en"], "logo": "javascript:x", "color": "red", "headline": {"english": "Hi"},
            "menu": [{"title": {}, "link": "//evil.example"}], "pages": {"A b": {"title": {"en": "A"}, "text": {}}},
        }));
        let names: BTreeSet<String> = wrong
            .unwrap_err()
            .invalid_params
            .into_iter()
            .map(|param| param.name)
            .collect();
        let expected = [
            "color",
            "headline",
            "languages",
            "logo",
            "menu[0].link",
            "menu[0].title",
            "name",
            "pages.A b",
        ];
        assert_eq!(names.into_iter().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn blocks_have_plain_texts_and_links_with_names() {
        let column = json!({"title": {"en": " Care  guide "}, "text": {"en": "Wool <3\r\n\r\n\r\nSilk"}, "link": "/pages/care"});
        let shop = parse(json!({"blocks": [{"kind": "columns", "parts": [column]}]})).unwrap();
        let part = &shop.blocks[0].parts[0];
        assert_eq!(part.title["en"], "Care guide");
        assert_eq!(part.text["en"], "Wool <3\n\nSilk");
        let wrong = parse(json!({"blocks": [
            {"kind": "newsletter", "text": {"en": " "}},
            {"kind": "collage", "parts": [{"image": "javascript:x", "link": "/products"}]},
            {"kind": "video", "title": {"english": "Look"}, "parts": [{"title": {"en": "Film"}}]},
        ]}));
        let names: BTreeSet<String> = wrong
            .unwrap_err()
            .invalid_params
            .into_iter()
            .map(|param| param.name)
            .collect();
        let expected = [
            "blocks[0].text",
            "blocks[1].parts[0].image",
            "blocks[1].parts[0].title",
            "blocks[2].parts[0].link",
            "blocks[2].title",
        ];
        assert_eq!(names.into_iter().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn the_default_shop_is_valid() {
        assert_eq!(parse(json!({})).unwrap(), ShopProfile::default());
    }
}
