//! Files for search engines and browsers: sitemaps, robots.txt, the manifest of the installable
//! shop, and the page for a lost connection.

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use catalog_api::{SitemapPart, paths};
use http::{HeaderMap, StatusCode, header};
use minijinja::context;
use serde_json::json;
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType};
use texts::xml;

use crate::{
    Shop, html,
    navigation::CONTACT,
    site::{Site, Visit},
    view::{self, Language, encode},
};

/// Search engines read these files about once a day.
const CACHE: &str = "public, max-age=3600";

const XML: &str = "application/xml; charset=utf-8";

/// Paths without anything to find.
const PRIVATE: [&str; 9] = [
    "/account",
    "/buy/",
    "/cart",
    "/checkout",
    "/continue/",
    "/orders",
    "/pay/",
    "/sign-in",
    "/wish-list",
];

fn file(media_type: &'static str, text: String) -> Response {
    (
        [
            (header::CONTENT_TYPE, media_type),
            (header::CACHE_CONTROL, CACHE),
        ],
        text,
    )
        .into_response()
}

/// The shop's URL. Without `--shop-url`, it is the one in the request.
pub fn url(shop: &Shop, headers: &HeaderMap) -> String {
    let host = headers
        .get(header::HOST)
        .and_then(|host| host.to_str().ok())
        .unwrap_or("localhost");
    let is_plain = host
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':' | '[' | ']'));
    match &shop.pages.site.url {
        url if !url.is_empty() => url.clone(),
        _ => format!("http://{}", if is_plain { host } else { "localhost" }),
    }
}

pub(super) async fn robots(State(shop): State<Shop>, headers: HeaderMap) -> Response {
    let site = &shop.pages.site;
    let mut text = String::from("User-agent: *\n");
    let prefixes = site
        .languages()
        .into_iter()
        .skip(1)
        .map(|language| format!("/{}", language.as_str()));
    for prefix in std::iter::once(String::new()).chain(prefixes) {
        PRIVATE
            .iter()
            .for_each(|path| text.push_str(&format!("Disallow: {prefix}{path}\n")));
    }
    file(
        "text/plain; charset=utf-8",
        format!("{text}Sitemap: {}/sitemap.xml\n", url(&shop, &headers)),
    )
}

async fn part(shop: &Shop, context: &CallContext, number: u32) -> Result<SitemapPart, Problem> {
    let path = paths::SITEMAP.replace("{number}", &number.to_string());
    let answer = shop
        .catalog
        .fetch(context, &path, &HeaderMap::new())
        .await?;
    let read = answer
        .status
        .is_success()
        .then(|| serde_json::from_slice(&answer.body).ok())
        .flatten();
    read.ok_or_else(|| Problem::new(ProblemType::Unavailable))
}

const NAMESPACES: &str = "xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\" xmlns:xhtml=\"http://www.w3.org/1999/xhtml\"";

/// One page of a sitemap, with its URL in each language. `path_in` returns the path for a
/// language.
fn entry(site: &Site, url: &str, changed: &str, path_in: impl Fn(Language) -> String) -> String {
    let address = |language: Language| {
        xml::escape(&format!(
            "{url}{}{}",
            site.base(language),
            path_in(language)
        ))
    };
    let languages = site.languages();
    let mut entry = format!(
        "<url><loc>{}</loc>{changed}",
        address(site.first_language())
    );
    if languages.len() > 1 {
        for language in languages {
            let code = language.as_str();
            let address = address(language);
            entry.push_str(&format!(
                "<xhtml:link rel=\"alternate\" hreflang=\"{code}\" href=\"{address}\"/>"
            ));
        }
    }
    entry + "</url>\n"
}

/// The list of all sitemaps.
pub(super) async fn sitemaps(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
) -> Response {
    let parts = match part(&shop, &context, 0).await {
        Ok(first) => first.parts,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let url = xml::text(&url(&shop, &headers));
    let names = std::iter::once("pages".to_owned())
        .chain((0..parts).map(|number| format!("products-{number}")));
    let entries: String = names
        .map(|name| format!("<sitemap><loc>{url}/sitemaps/{name}.xml</loc></sitemap>\n"))
        .collect();
    file(
        XML,
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<sitemapindex xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n{entries}</sitemapindex>\n"
        ),
    )
}

/// One sitemap: `pages.xml` or `products-0.xml`.
pub(super) async fn sitemap(
    State(shop): State<Shop>,
    Context(context): Context,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Response {
    let site = &shop.pages.site;
    let url = url(&shop, &headers);
    let mut entries = String::new();
    let number = name
        .strip_prefix("products-")
        .and_then(|rest| rest.strip_suffix(".xml")?.parse().ok());
    if let Some(number) = number {
        // The first part has the number of parts. An edge never asks the catalog for others.
        let first = match part(&shop, &context, 0).await {
            Ok(first) if number == 0 || number >= first.parts => Ok(first),
            Ok(_) => part(&shop, &context, number).await,
            Err(problem) => Err(problem),
        };
        match first {
            Ok(part) if number < part.parts => {
                for product in part.products {
                    let changed = format!("<lastmod>{}</lastmod>", product.updated_at.date());
                    let path_in = |language: Language| {
                        let own = product.handles.get(language.as_str());
                        format!("/products/{}", encode(own.unwrap_or(&product.handle)))
                    };
                    entries.push_str(&entry(site, &url, &changed, path_in));
                }
            }
            Ok(_) => return html::not_found(&shop),
            Err(problem) => return html::problem(&shop, &problem),
        }
    } else if name == "pages.xml" {
        let mut add = |path: &str| entries.push_str(&entry(site, &url, "", |_| path.to_owned()));
        add("/");
        site.categories
            .get()
            .slugs()
            .for_each(|slug| add(&format!("/products?category={}", encode(slug))));
        for collection in &site.content.get().collections {
            add(&view::collection_page(&collection.id));
        }
        let brand = site.brand();
        let pages = brand.profile.pages.keys().map(String::as_str);
        pages
            .filter(|page| brand.lists_page(page))
            .chain(brand.has_contact_page().then_some(CONTACT))
            .for_each(|page| add(&format!("/pages/{page}")));
    } else {
        return html::not_found(&shop);
    }
    file(
        XML,
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<urlset {NAMESPACES}>\n{entries}</urlset>\n"
        ),
    )
}

/// Lets shoppers install the shop like an app.
pub(super) async fn manifest(State(shop): State<Shop>) -> Response {
    let site = &shop.pages.site;
    let visit = Visit::current(site);
    let brand = site.brand();
    let start = if visit.base.is_empty() {
        "/"
    } else {
        &visit.base
    };
    let src = brand.icon();
    let icon = match src.rsplit('.').next() {
        Some("svg") => {
            json!({"src": src, "sizes": "any", "type": "image/svg+xml", "purpose": "any"})
        }
        // The catalog stores uploads in this size.
        _ => json!({"src": src, "sizes": "512x512", "purpose": "any"}),
    };
    let manifest = json!({
        "name": brand.profile.name, "short_name": brand.profile.name, "lang": visit.language.as_str(), "start_url": start, "scope": "/",
        "display": "minimal-ui", "background_color": "#ffffff", "theme_color": "#ffffff", "icons": [icon],
    });
    file("application/manifest+json", manifest.to_string())
}

/// The service worker keeps this page and shows it while the browser has no connection.
pub(super) async fn offline(State(shop): State<Shop>) -> Response {
    let mut page = html::private(&shop, StatusCode::OK, "offline.html", context! {});
    page.headers_mut()
        .insert(header::CACHE_CONTROL, http::HeaderValue::from_static(CACHE));
    page
}
