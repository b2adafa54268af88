//! Parses the URL of a page, and derives its cache key. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::borrow::Cow;

use orders_api::MAX_LINE_QUANTITY;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use storefront_types::{Currency, Money, SellerId};
use texts::number::{self, Separators};

/// A code of two letters, such as `en`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Language([u8; 2]);

impl Language {
    pub(crate) const ENGLISH: Self = Self(*b"en");

    pub(crate) fn parse(code: &str) -> Option<Self> {
        let code: [u8; 2] = code.as_bytes().try_into().ok()?;
        code.iter()
            .all(u8::is_ascii_lowercase)
            .then_some(Self(code))
    }

    pub(crate) fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or("en")
    }
}

/// Splits a URL: `/de/cart` into `de` and `/cart`. The home page of a language is `/de`.
pub(crate) fn split(target: &str) -> (Option<Language>, &str) {
    match target.as_bytes() {
        [b'/', first @ b'a'..=b'z', second @ b'a'..=b'z', rest @ ..]
            if matches!(rest.first(), None | Some(b'/' | b'?')) =>
        {
            (Some(Language([*first, *second])), &target[3..])
        }
        _ => (None, target),
    }
}

/// Query parameters of a list, in the order in which links have them; others are ignored.
pub(crate) const LIST: [&str; 12] = [
    "q",
    "category",
    "brand",
    "seller",
    "option",
    "min_rating",
    "available",
    "min_price",
    "max_price",
    "currency",
    "sort",
    "cursor",
];

/// Among the parameters of a list, the id from the path of a collection.
const COLLECTION: &str = "collection";

/// A list can have several values of these parameters.
const REPEATED: [&str; 3] = ["brand", "seller", "option"];

/// Limit of the catalog for each of them.
const MAX_VALUES: usize = 20;

/// Longest words of a search in bytes, encoded for a URL. The catalog takes 2 KiB with all
/// filters.
const MAX_WORDS: usize = 1_200;

/// Names the variant that a product's page shows first.
const VARIANT: &str = "variant=";

/// The form of a product's page sends these when the shopper chooses another color.
const LOOK: &str = "look";
const SKU: &str = "sku";
const QUANTITY: &str = "quantity";

pub(crate) const PRODUCT_PAGES: &str = "/products/";
const COLLECTION_PAGES: &str = "/collections/";
const OWN_PAGES: &str = "/pages/";
const SELLER_PAGES: &str = "/sellers/";
const RANKING: &str = "/ranking";
const REVIEWS: &str = "/reviews";
const PRODUCT_API: &str = "/v1/products/";

/// What the shopper has chosen so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Selection {
    /// The SKU of a variant.
    pub(crate) variant: Option<String>,
    /// Another value of the option that is chosen by link. The variant has the other options.
    pub(crate) look: Option<String>,
    /// Units, if the shopper has changed them.
    pub(crate) quantity: Option<u32>,
}

/// The content of a page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum View {
    /// A product as JSON.
    ProductJson,
    Product(Selection),
    Home,
    /// A list of products, with the query parameters of the search.
    List(Vec<(String, String)>),
    /// All reviews of a product.
    Reviews,
    /// A page that the merchant wrote, such as the imprint.
    Own(String),
    /// The imprint and some goods of a seller.
    Seller(SellerId),
    /// Explains the order of lists, and who is responsible for the goods of sellers.
    Ranking,
}

/// A request for a public page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PageRequest {
    /// The key in the page cache.
    pub(crate) key: String,
    pub(crate) view: View,
    /// Path and query of the catalog's data for this page.
    pub(crate) source: String,
}

/// Returns true for data and images of the catalog, which the HTTP cache has. A single product is
/// a page, because the edge adds the current stock.
#[inline]
pub fn is_catalog_data(target: &str) -> bool {
    let path = target.split('?').next().unwrap_or_default();
    path.starts_with("/images/") || path.starts_with("/v1/") && !is_product_json(path)
}

/// The key of a page in the page cache. A product's key has only what the shopper has chosen, so
/// links with tracking parameters share a page.
pub(crate) fn key(target: &str) -> Cow<'_, str> {
    let (_, rest) = split(target);
    let Some((path, query)) = rest.split_once('?') else {
        return Cow::Borrowed(target);
    };
    let plain = &target[..target.len() - query.len() - 1];
    let ignores_query = [PRODUCT_API, OWN_PAGES, SELLER_PAGES]
        .iter()
        .any(|start| path.starts_with(start));
    if ignores_query || matches!(path, "" | "/" | RANKING) {
        return Cow::Borrowed(plain);
    }
    if path.starts_with(PRODUCT_PAGES) && path.ends_with(REVIEWS) {
        let cursor = query.split('&').find(|pair| pair.starts_with("cursor="));
        return cursor.map_or(Cow::Borrowed(plain), |cursor| {
            Cow::Owned(format!("{plain}?{cursor}"))
        });
    }
    if !path.strip_prefix(PRODUCT_PAGES).is_some_and(is_name) {
        return Cow::Borrowed(target);
    }
    match query
        .split('&')
        .find(|pair| pair.len() > VARIANT.len() && pair.starts_with(VARIANT))
    {
        Some(pair) if query.starts_with(pair) => {
            Cow::Borrowed(&target[..plain.len() + 1 + pair.len()])
        }
        Some(pair) => Cow::Owned(format!("{plain}?{pair}")),
        None => match look(query) {
            Some(look) => Cow::Owned(format!("{plain}?{look}")),
            None => Cow::Borrowed(plain),
        },
    }
}

/// The part of a form that chooses a color, without fields that change nothing.
fn look(asked: &str) -> Option<String> {
    let all: Vec<(String, String)> = serde_urlencoded::from_str(asked).ok()?;
    let value = |wanted: &str| {
        let found = all.iter().find(|(name, _)| name == wanted);
        found.map_or("", |(_, value)| value.as_str())
    };
    let pairs = [LOOK, SKU, QUANTITY].map(|name| (name, value(name)));
    let counts = |(name, value): &(&str, &str)| match *name {
        QUANTITY => units(value).is_some(),
        _ => !value.is_empty(),
    };
    (!value(LOOK).is_empty()).then(|| query(pairs.into_iter().filter(counts)))
}

/// A quantity that differs from the first one of the page.
fn units(typed: &str) -> Option<u32> {
    let units = typed.parse().ok()?;
    (2..=MAX_LINE_QUANTITY).contains(&units).then_some(units)
}

/// What the shopper has chosen, from the key of a product's page.
fn wanted(key: &str) -> Selection {
    let asked = key.split_once('?').map_or("", |(_, query)| query);
    if let Some(sku) = asked.strip_prefix(VARIANT) {
        let sku = percent_decode_str(sku).decode_utf8_lossy().into_owned();
        return Selection {
            variant: Some(sku),
            ..Selection::default()
        };
    }
    let all: Vec<(String, String)> = serde_urlencoded::from_str(asked).unwrap_or_default();
    let value = |wanted: &str| {
        let found = all.iter().find(|(name, _)| name == wanted);
        found.map(|(_, value)| value.clone())
    };
    Selection {
        variant: value(SKU),
        look: value(LOOK),
        quantity: value(QUANTITY).and_then(|typed| units(&typed)),
    }
}

/// Escapes all characters except the unreserved ones (RFC 3986 section 2.3).
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Encodes one segment of a path, or one value of a query.
pub fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// What the catalog reads of a text. People paste whole paragraphs into the search.
fn beginning(text: &str) -> String {
    let mut bytes = 0;
    let fits = |c: &char| {
        bytes += match c.is_ascii_alphanumeric() {
            true => 1,
            false => 3 * c.len_utf8(),
        };
        bytes <= MAX_WORDS
    };
    text.chars().take_while(fits).collect()
}

/// The path of a product's data.
pub(crate) fn product(handle: &str, language: Language) -> String {
    in_language(format!("{PRODUCT_API}{}", encode(handle)), Some(language))
}

/// The id of the collection that a list shows.
pub(crate) fn collection(given: &[(String, String)]) -> Option<&str> {
    let found = given.iter().find(|(name, _)| name == COLLECTION);
    found.map(|(_, id)| id.as_str())
}

pub(crate) fn collection_page(id: &str) -> String {
    format!("{COLLECTION_PAGES}{id}")
}

/// The path of a collection's data.
pub(crate) fn collection_products(id: &str) -> String {
    catalog_api::paths::COLLECTION_PRODUCTS.replace("{handle}", id)
}

/// Encodes the parameters of a query.
pub(crate) fn query<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    pairs
        .into_iter()
        .map(|(name, value)| format!("{name}={}", encode(value)))
        .collect::<Vec<_>>()
        .join("&")
}

/// Reads a price such as `25` or `$25.50` that a shopper typed, as the page's language writes it.
pub(crate) fn price(typed: &str, currency: &str, language: Language) -> Option<Money> {
    let number = typed.trim_matches(|c: char| !c.is_numeric() && !matches!(c, '.' | ',' | '-'));
    let currency = currency.parse().unwrap_or(Currency::USD);
    let price = number::amount(number, currency, Separators::of(language.as_str())).ok()?;
    Some(price).filter(|price| price.amount() >= 0)
}

/// Asks for the texts of a language, if the URL names one.
pub(crate) fn in_language(source: String, language: Option<Language>) -> String {
    let Some(language) = language else {
        return source;
    };
    let separator = if source.contains('?') { '&' } else { '?' };
    format!("{source}{separator}language={}", language.as_str())
}

impl PageRequest {
    /// `first` is the shop's first language, whose URLs name none. `None`: no page of the
    /// catalog.
    pub(crate) fn parse(target: &str, first: Language) -> Option<Self> {
        let (language, rest) = split(target);
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        let key = key(target).into_owned();
        if matches!(path, "" | "/") {
            let source = format!("{}?sort=newest&limit=4", catalog_api::paths::PRODUCTS);
            return Some(Self {
                key,
                view: View::Home,
                source: in_language(source, language),
            });
        }
        if path == "/products" {
            return Some(Self::list(target, language, query, first, None));
        }
        if let Some(id) = path.strip_prefix(COLLECTION_PAGES) {
            return is_name(id).then(|| Self::list(target, language, query, first, Some(id)));
        }
        if path == RANKING {
            // A list says whether the shop has sellers.
            return Some(Self {
                key,
                view: View::Ranking,
                source: format!("{}?limit=1", catalog_api::paths::PRODUCTS),
            });
        }
        if let Some(id) = path.strip_prefix(SELLER_PAGES) {
            return Some(Self {
                key,
                view: View::Seller(id.parse().ok()?),
                source: catalog_api::paths::SELLER.replace("{id}", id),
            });
        }
        if let Some(name) = path.strip_prefix(OWN_PAGES) {
            let view = View::Own(name.to_owned());
            return is_name(name).then_some(Self {
                key,
                view,
                source: catalog_api::paths::SHOP.to_owned(),
            });
        }
        let Some(name) = path.strip_prefix(PRODUCT_PAGES) else {
            return is_product_json(path).then(|| Self {
                source: key.clone(),
                key,
                view: View::ProductJson,
            });
        };
        if let Some(name) = name.strip_suffix(REVIEWS).filter(|name| is_name(name)) {
            let cursor = query
                .split('&')
                .find(|pair| pair.starts_with("cursor="))
                .map(|pair| format!("&{pair}"));
            let source = format!(
                "{PRODUCT_API}{name}/reviews?limit=20{}",
                cursor.unwrap_or_default()
            );
            return Some(Self {
                key,
                view: View::Reviews,
                source,
            });
        }
        let wanted = wanted(&key);
        let source = in_language(format!("{PRODUCT_API}{name}"), language);
        is_name(name).then_some(Self {
            key,
            view: View::Product(wanted),
            source,
        })
    }

    fn list(
        target: &str,
        language: Option<Language>,
        asked: &str,
        first: Language,
        collection: Option<&str>,
    ) -> Self {
        let all: Vec<(String, String)> = serde_urlencoded::from_str(asked).unwrap_or_default();
        // Unknown parameters do not create further copies of a page.
        let is_plain = all.iter().all(|(name, _)| LIST.contains(&name.as_str()));
        let mut given: Vec<(String, String)> = Vec::new();
        for name in LIST {
            // Forms also send the fields that the shopper left empty.
            let values = all
                .iter()
                .filter(|(known, value)| known == name && !value.trim().is_empty());
            let most = if REPEATED.contains(&name) {
                MAX_VALUES
            } else {
                1
            };
            given.extend(
                values
                    .take(most)
                    .map(|(name, value)| (name.clone(), beginning(value.trim()))),
            );
        }
        let pairs = || {
            given
                .iter()
                .map(|(name, value)| (name.as_str(), value.as_str()))
        };
        let path = target.split('?').next().unwrap_or_default();
        let key = if is_plain {
            target.to_owned()
        } else {
            format!("{path}?{}", query(pairs()))
        };
        let currency = pairs()
            .find(|(name, _)| *name == "currency")
            .map(|(_, value)| value)
            .unwrap_or_default();
        // The catalog takes prices in minor units.
        let source = pairs()
            .filter(|(name, _)| *name != "currency")
            .filter_map(|(name, value)| match name {
                "min_price" | "max_price" => {
                    let price = price(value, currency, language.unwrap_or(first))?;
                    Some((name, price.amount().to_string()))
                }
                _ => Some((name, value.to_owned())),
            });
        let source: Vec<(&str, String)> = source.collect();
        let source = query(source.iter().map(|(name, value)| (*name, value.as_str())));
        let all = || catalog_api::paths::PRODUCTS.to_owned();
        let data = collection.map_or_else(all, collection_products);
        let source = in_language(format!("{data}?{source}"), language);
        given.extend(collection.map(|id| (COLLECTION.to_owned(), id.to_owned())));
        Self {
            key,
            source,
            view: View::List(given),
        }
    }
}

fn is_product_json(path: &str) -> bool {
    path.strip_prefix(PRODUCT_API).is_some_and(is_name)
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && !name.contains('/')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(target: &str) -> Option<PageRequest> {
        PageRequest::parse(target, Language::ENGLISH)
    }

    #[test]
    fn a_path_names_a_page_and_its_source() {
        let product = parse("/products/calm-lamp?utm_source=x").unwrap();
        assert_eq!(product.key.as_str(), "/products/calm-lamp");
        assert_eq!(product.source.as_str(), "/v1/products/calm-lamp");
        assert_eq!(product.view, View::Product(Selection::default()));
        assert_eq!(parse("/v1/products/x?y").unwrap().source, "/v1/products/x");
        for none in [
            "/products/",
            "/products/a/b",
            "/v1/products",
            "/v1/products/a/stock",
            "/cart",
        ] {
            assert_eq!(parse(none), None, "{none}");
        }
        let list = parse("/products?q=&category=home%2Flamps&sort=title").unwrap();
        assert_eq!(list.source, "/v1/products?category=home%2Flamps&sort=title");
        assert_eq!(list.key, "/products?q=&category=home%2Flamps&sort=title");
        let noisy = parse("/products?q=lamp&nonsense=1").unwrap();
        assert_eq!(noisy.key.as_str(), "/products?q=lamp");
        assert_eq!(noisy.source.as_str(), "/v1/products?q=lamp");
        assert_eq!(parse("/?utm_source=x").unwrap().key, "/");
        let pasted = "\u{6771}".repeat(5_000);
        let long = parse(&format!("/products?q={}", encode(&pasted))).unwrap();
        assert!((1_000..2_000).contains(&long.source.len()));
        let brands = parse("/products?brand=A&brand=B&q=x&q=y").unwrap();
        assert_eq!(brands.source, "/v1/products?q=x&brand=A&brand=B");
        let sale = parse("/collections/sale?page=2&sort=title").unwrap();
        assert_eq!(sale.key, "/collections/sale?sort=title");
        assert_eq!(sale.source, "/v1/collections/sale/products?sort=title");
    }

    #[test]
    fn each_language_has_its_own_pages() {
        let german = |target| {
            parse(target)
                .map(|asked| (asked.key, asked.source))
                .unwrap()
        };
        let pair = |key: &str, source: &str| (key.to_owned(), source.to_owned());
        assert_eq!(
            german("/de?utm=1"),
            pair("/de", "/v1/products?sort=newest&limit=4&language=de")
        );
        assert_eq!(
            german("/de/products/x?utm=1&variant=A"),
            pair("/de/products/x?variant=A", "/v1/products/x?language=de")
        );
        assert_eq!(
            german("/de/products?q=a&b=c"),
            pair("/de/products?q=a", "/v1/products?q=a&language=de")
        );
        assert_eq!(
            german("/de/pages/terms?x"),
            pair("/de/pages/terms", "/v1/shop")
        );
        assert_eq!(
            german("/products/x/reviews?a=b&cursor=2"),
            pair(
                "/products/x/reviews?cursor=2",
                "/v1/products/x/reviews?limit=20&cursor=2"
            )
        );
    }

    #[test]
    fn a_variant_has_its_own_page_wherever_the_query_names_it() {
        for target in [
            "/products/x?variant=A%2FM",
            "/products/x?variant=A%2FM&utm=1",
            "/products/x?utm=1&variant=A%2FM",
        ] {
            assert_eq!(key(target), "/products/x?variant=A%2FM", "{target}");
            assert_eq!(
                parse(target).unwrap().view,
                View::Product(Selection {
                    variant: Some("A/M".to_owned()),
                    ..Selection::default()
                }),
                "{target}"
            );
        }
        let form = "currency=EUR&sku=Moss%2FL&quantity=2&look=Dark+Clay";
        let chosen = parse(&format!("/de/products/x?{form}")).unwrap();
        assert_eq!(
            chosen.key,
            "/de/products/x?look=Dark%20Clay&sku=Moss%2FL&quantity=2"
        );
        let wanted = Selection {
            variant: Some("Moss/L".to_owned()),
            look: Some("Dark Clay".to_owned()),
            quantity: Some(2),
        };
        assert_eq!(chosen.view, View::Product(wanted));
        assert_eq!(key("/products/x?look=A&quantity=1"), "/products/x?look=A");
        for target in [
            "/products/x?sku=A&quantity=2",
            "/products/x?variant=",
            "/products/x?",
            "/products/x?variants=A",
        ] {
            assert_eq!(key(target), "/products/x", "{target}");
        }
    }

    #[test]
    fn typed_prices_become_minor_units() {
        let source = |query: &str| parse(&format!("/products?{query}")).unwrap().source;
        assert_eq!(
            source("min_price=18&max_price=%2425.50"),
            "/v1/products?min_price=1800&max_price=2550"
        );
        assert_eq!(
            source("max_price=5000&currency=JPY"),
            "/v1/products?max_price=5000"
        );
        assert_eq!(source("max_price=cheap&q=lamp"), "/v1/products?q=lamp");
        assert_eq!(source("max_price=1,200"), "/v1/products?max_price=120000");
        assert_eq!(source("max_price=-5"), "/v1/products?");
    }

    #[test]
    fn prices_are_read_as_the_page_writes_them() {
        let german = Language::parse("de").unwrap();
        for (typed, in_english, in_german) in [
            ("25", Some(2_500), Some(2_500)),
            ("25.50", Some(2_550), Some(2_550)),
            ("25,50", Some(2_550), Some(2_550)),
            ("25,50 \u{20ac}", Some(2_550), Some(2_550)),
            ("1,000", Some(100_000), None),
            ("1.000", None, Some(100_000)),
            ("1.234,50", Some(123_450), Some(123_450)),
            ("1'234.50", Some(123_450), Some(123_450)),
            ("1 000", Some(100_000), Some(100_000)),
            ("50,-", Some(5_000), Some(5_000)),
            ("\u{ff12}\u{ff15}", Some(2_500), Some(2_500)),
            ("cheap", None, None),
        ] {
            let read = |language| price(typed, "EUR", language).map(|price| price.amount());
            assert_eq!(read(Language::ENGLISH), in_english, "en {typed:?}");
            assert_eq!(read(german), in_german, "de {typed:?}");
        }
        // The pages of the shop's first language have no prefix.
        let typed = "/products?max_price=1.000&currency=EUR";
        let asked = PageRequest::parse(typed, german).unwrap();
        assert_eq!(asked.source, "/v1/products?max_price=100000");
    }

    #[test]
    fn only_two_letters_are_a_language() {
        let parts = |target| {
            let (language, rest) = split(target);
            (language.map(|language| language.as_str().to_owned()), rest)
        };
        let german = || Some("de".to_owned());
        assert_eq!(parts("/de/cart?x"), (german(), "/cart?x"));
        assert_eq!(parts("/de"), (german(), ""));
        assert_eq!(parts("/de?x"), (german(), "?x"));
        for other in ["/", "/v1/cart", "/cart", "/DE/cart", "/dé", ""] {
            assert_eq!(parts(other), (None, other));
        }
    }

    #[test]
    fn the_http_cache_answers_only_for_public_data_without_stock() {
        for data in [
            "/v1/products?q=/v1/products/x",
            "/v1/products/x/reviews",
            "/v1/shop",
            "/images/x-480.jpg",
        ] {
            assert!(is_catalog_data(data), "{data}");
        }
        for page in [
            "/",
            "/products",
            "/v1/products/x",
            "/v1/products/x?y",
            "/internal/v1/sitemaps/0",
            "/de/v1/shop",
        ] {
            assert!(!is_catalog_data(page), "{page}");
        }
    }
}
