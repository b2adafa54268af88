//! The pages of this shop for the URLs that every Shopify store has. Products and the merchant's
//! pages have the same URLs in both.
//!
//! Each target begins with a fixed path of this shop, so no link can lead to another host.

use catalog_api::{Category, ProductPage, paths};
use http::{HeaderMap, Uri};
use percent_encoding::percent_decode_str;
use storefront_types::{CallContext, Problem};

use crate::{
    Shop, forms,
    navigation::CONTACT,
    site::Site,
    view::{self, Language},
};

/// Shopify's policies, and the name that each has among the merchant's pages.
const POLICIES: [(&str, &str); 7] = [
    ("refund-policy", "returns"),
    ("privacy-policy", "privacy"),
    ("terms-of-service", "terms"),
    ("shipping-policy", "shipping"),
    ("subscription-policy", "terms"),
    ("legal-notice", "imprint"),
    ("contact-information", "imprint"),
];

/// The first segments of Shopify's paths after a locale.
const SECTIONS: [&str; 9] = [
    "account",
    "blogs",
    "cart",
    "collections",
    "customer_authentication",
    "pages",
    "policies",
    "products",
    "search",
];

fn parameter(query: Option<&str>, name: &str) -> Option<String> {
    let pairs: Vec<(String, String)> = serde_urlencoded::from_str(query?).ok()?;
    let (_, value) = pairs.into_iter().find(|(known, _)| known == name)?;
    Some(value).filter(|value| !value.is_empty())
}

fn list(name: &str, value: Option<&str>) -> String {
    match value {
        Some(value) => format!("/products?{}", view::query([(name, value)])),
        None => "/products".to_owned(),
    }
}

/// Shopify names a variant by a number, which its product export lacks.
pub(crate) fn names_variant(uri: &Uri) -> bool {
    parameter(uri.query(), "variant").is_some_and(|id| id.parse::<u64>().is_ok())
}

/// A page with Shopify's own name comes first.
fn policy(site: &Site, name: &str) -> Option<String> {
    let (old, usual) = POLICIES.into_iter().find(|(old, _)| *old == name)?;
    let brand = site.brand();
    let has = |name: &str| brand.profile.pages.contains_key(name);
    Some(match usual {
        _ if has(old) => format!("/pages/{old}"),
        "imprint" if !has(usual) && (has(CONTACT) || brand.has_contact_page()) => {
            format!("/pages/{CONTACT}")
        }
        "shipping" if !has(usual) => "/delivery".to_owned(),
        _ => format!("/pages/{usual}"),
    })
}

/// The page for a path and query without a language.
pub(crate) async fn target(
    shop: &Shop,
    context: &CallContext,
    url: &str,
) -> Result<Option<String>, Problem> {
    let (path, query) = url.split_once('?').unwrap_or((url, ""));
    let path = percent_decode_str(path).decode_utf8_lossy();
    let segments: Vec<&str> = path.split('/').filter(|one| !one.is_empty()).collect();
    let words = parameter(Some(query), "q");
    Ok(Some(match segments[..] {
        ["account", "login" | "register" | "recover"]
        | ["account", "activate" | "reset", ..]
        | ["customer_authentication", ..] => "/sign-in".to_owned(),
        ["account", "logout"] => "/account".to_owned(),
        ["account", "orders", ..] => "/orders".to_owned(),
        ["policies", name] => return Ok(policy(&shop.pages.site, name)),
        [section @ ("products" | "pages"), name] if path.ends_with('/') => {
            format!("/{section}/{}", view::encode(name))
        }
        ["search"] | ["collections", "types", ..] => list("q", words.as_deref()),
        ["collections", _, "products", handle, ..] => format!("/products/{}", view::encode(handle)),
        ["collections", handle, ..]
            if shop.pages.site.content.get().collection(handle).is_some() =>
        {
            let page = view::collection_page(handle);
            return Ok((page != path).then_some(page));
        }
        ["collections"] | ["collections", "all" | "frontpage", ..] => "/products".to_owned(),
        ["collections", "vendors", ..] => list("brand", words.as_deref()),
        // Further segments are tags. Shopify exports no collections, so without a category of that
        // name, the search comes nearest.
        ["collections", handle, ..] => match category(shop, context, handle).await? {
            Some(slug) => list("category", Some(&slug)),
            None => search(shop, context, &handle.replace('-', " ")).await?,
        },
        _ => return Ok(None),
    }))
}

/// Whether the merchant can still make a collection with this URL. Browsers would remember a
/// permanent redirect, and never show it.
pub(crate) fn may_become_collection(url: &str) -> bool {
    let path = url.split('?').next().unwrap_or_default();
    let rest = path.strip_prefix("/collections/");
    rest.is_some_and(|rest| !rest.contains("/products/"))
}

/// The search for these words, or all products if it finds none.
async fn search(shop: &Shop, context: &CallContext, words: &str) -> Result<String, Problem> {
    let headers = HeaderMap::new();
    let path = format!("{}?q={}&limit=1", paths::PRODUCTS, view::encode(words));
    let answer = shop.catalog.fetch(context, &path, &headers).await?;
    let found = serde_json::from_slice::<ProductPage>(&answer.body);
    let has_products = found.is_ok_and(|page| !page.items.is_empty());
    Ok(list("q", has_products.then_some(words)))
}

/// The slug of the topmost category with this name.
async fn category(
    shop: &Shop,
    context: &CallContext,
    handle: &str,
) -> Result<Option<String>, Problem> {
    let headers = HeaderMap::new();
    let answer = shop.catalog.fetch(context, paths::CATEGORIES, &headers);
    let all: Vec<Category> = forms::parse(&answer.await?)?;
    let handle = handle.to_lowercase();
    let named = all
        .into_iter()
        .filter(|category| category.slug.rsplit('/').next() == Some(&handle));
    let topmost = named.min_by_key(|category| category.path.len());
    Ok(topmost.map(|category| category.slug))
}

/// The same page for a URL whose locale is no prefix of this shop: that of a market, such as `/en-ca`,
/// or a language that the theme lacks.
pub(crate) fn without_locale(site: &Site, url: &str) -> Option<String> {
    let (path, query) = url.split_at(url.find('?').unwrap_or(url.len()));
    let path = path.strip_prefix('/')?;
    let (locale, rest) = path.split_once('/').unwrap_or((path, ""));
    let (code, country) = locale.split_once('-').unzip();
    let language = Language::parse(code.unwrap_or(locale))?;
    let section = rest.split('/').next()?;
    let is_old = (rest.is_empty() || SECTIONS.contains(&section))
        && country.is_none_or(|code| code.len() == 2 && texts::term::known_country(code).is_some())
        && texts::term::language(language.as_str()) == Ok(language.as_str());
    let base = match site.languages().contains(&language) {
        true => site.base(language),
        false => String::new(),
    };
    is_old.then(|| format!("{base}/{rest}{query}"))
}
