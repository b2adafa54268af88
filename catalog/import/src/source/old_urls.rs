//! The URLs that other shops give to their products. Pure.

use catalog_api::messages;
use catalog_products::{
    record::{category_path, slug},
    redirects,
};
use unicode_normalization::UnicodeNormalization;

use crate::{
    header::{Cells, plain},
    row::{OldUrl, Row, RowKind},
    values,
};

/// WooCommerce translates its URLs. By the name of the column for the price: the beginnings of those
/// of products and of categories, and the list of all products.
const WOOCOMMERCE: [(&str, [&str; 3]); 5] = [
    ("regular price", ["product", "product-category", "shop"]),
    (GERMAN, ["produkt", "produkt-kategorie", "shop"]),
    (
        "tarif régulier",
        ["produit", "categorie-produit", "boutique"],
    ),
    (
        "precio normal",
        ["producto", "categoria-producto", "tienda"],
    ),
    (
        "prezzo di listino",
        ["prodotto", "categoria-prodotto", "negozio"],
    ),
];

const GERMAN: &str = "regulärer preis";

/// The slug that WordPress makes of a name: `Men's Café` is `mens-cafe`.
fn wordpress_slug(name: &str, is_german: bool) -> String {
    let mut slug = String::new();
    for c in values::plain(name).to_lowercase().chars() {
        match c {
            'ä' if is_german => slug.push_str("ae"),
            'ö' if is_german => slug.push_str("oe"),
            'ü' if is_german => slug.push_str("ue"),
            'ß' => slug.push_str("ss"),
            'æ' => slug.push_str("ae"),
            'œ' => slug.push_str("oe"),
            'ø' => slug.push('o'),
            'ł' => slug.push('l'),
            '×' => slug.push('x'),
            ' ' | '-' | '.' | '/' | '\u{2013}' | '\u{2014}' => slug.push('-'),
            c if c.is_alphanumeric() || c == '_' => {
                // Only Latin letters lose their accents.
                let letter = std::iter::once(c).nfd().next();
                slug.push(letter.filter(char::is_ascii).unwrap_or(c));
            }
            _ => {}
        }
    }
    let words: Vec<&str> = slug.split('-').filter(|word| !word.is_empty()).collect();
    words.join("-")
}

/// The export has no slugs, so these are the ones that WordPress makes unless somebody changes them.
pub(super) fn of_woocommerce(cells: &Cells<'_>, row: &Row) -> Vec<OldUrl> {
    let Some(title) = row.title.as_ref().filter(|_| row.kind != RowKind::Variant) else {
        return Vec::new();
    };
    let price = cells.get("regular price");
    let language = price.map(|price| plain(&price.column)).unwrap_or_default();
    let named = |name: &str| wordpress_slug(name, language == GERMAN);
    let category = row.category.as_ref().map(|cell| values::plain(&cell.text));
    let path = category_path(category.as_deref());
    let name = named(&title.text);
    let mut urls = Vec::new();
    // Many shops in other languages keep the English URLs.
    for (nth, (column, [product, categories, shop])) in WOOCOMMERCE.iter().enumerate() {
        if nth > 0 && *column != language {
            continue;
        }
        if !name.is_empty() {
            urls.push(OldUrl::Numbered(format!("/{product}/{name}")));
        }
        urls.push(OldUrl::Page(format!("/{shop}"), "/products".to_owned()));
        for depth in 1..=path.len() {
            let old: Vec<String> = path[..depth].iter().map(|name| named(name)).collect();
            urls.push(OldUrl::Page(
                format!("/{categories}/{}", old.join("/")),
                format!("/products?category={}", slug(&path[..depth])),
            ));
        }
    }
    urls
}

/// The suffix is a setting of Magento.
pub(super) fn of_magento(_: &Cells<'_>, row: &Row) -> Vec<OldUrl> {
    let Some(key) = &row.handle else {
        return Vec::new();
    };
    let url = |suffix: &str| OldUrl::Derived(format!("/{}{suffix}", key.text));
    [".html", ""].map(url).into()
}

/// By default `/CATEGORY/ID-NAME.html`, in some versions with the EAN, and in some without the category.
pub(super) fn of_prestashop(cells: &Cells<'_>, row: &Row) -> Vec<OldUrl> {
    let (Some(id), Some(name)) = (cells.filled("product id"), &row.handle) else {
        return Vec::new();
    };
    let mut pages = vec![format!("{}-{}", id.text, name.text)];
    if let Some(ean) = row.barcode.as_ref().filter(|ean| !ean.is_empty()) {
        pages.push(format!("{}-{}-{}", id.text, name.text, ean.text));
    }
    let mut folders = vec![String::new()];
    if let Some(category) = row.category.as_ref().filter(|name| !name.is_empty()) {
        folders.push(format!("/{}", wordpress_slug(&category.text, false)));
    }
    let mut urls = Vec::new();
    for folder in &folders {
        let url = |page: &String| OldUrl::Derived(format!("{folder}/{page}.html"));
        urls.extend(pages.iter().map(url));
    }
    urls
}

/// Parameters that name the product. Others name a variant or a campaign.
const ID_PARAMETERS: [&str; 9] = [
    "id",
    "id_product",
    "product_id",
    "products_id",
    "productid",
    "pid",
    "product",
    "item",
    "sku",
];

/// The URL of a product's page, with its query only if that names the product.
fn page(url: &str) -> Option<OldUrl> {
    let source = redirects::source(url).ok()?;
    let (path, query) = source.split_once('?').unwrap_or((source.as_str(), ""));
    let mut names = query.split('&').filter_map(|pair| pair.split('=').next());
    let url = match path.ends_with(".php") || names.any(|name| ID_PARAMETERS.contains(&name)) {
        true => url,
        false => url.split('?').next()?,
    };
    Some(OldUrl::Stated(url.to_owned()))
}

/// The column has a whole URL, or only the product's name in it.
pub(super) fn of_square(cells: &Cells<'_>, _: &Row) -> Vec<OldUrl> {
    let link = cells.filled("permalink").map(|link| link.text);
    Vec::from_iter(link.and_then(|link| page(&link).or_else(|| page(&format!("/product/{link}")))))
}

/// The column for the handle can have a whole URL.
pub(super) fn of_table(cells: &Cells<'_>, _: &Row) -> Vec<OldUrl> {
    let url = cells
        .filled("handle")
        .filter(|cell| cell.text.contains("://"));
    Vec::from_iter(url.and_then(|url| page(&url.text)))
}

/// Adds the URLs in the columns that every source can have, and in Google's `link`.
pub(super) fn read_columns(cells: &Cells<'_>, row: &mut Row) {
    let urls = ["old url", "link"].into_iter();
    let urls = urls.filter_map(|name| Some(cells.filled(name)?.text));
    let path = cells.filled("url path");
    let path = path.map(|cell| format!("/{}", cell.text.trim_start_matches('/')));
    for url in urls.chain(path) {
        match page(&url) {
            Some(page) => row.old_urls.push(page),
            None => row.remarks.push(messages::old_url_skipped(&url)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slugs_are_those_of_wordpress() {
        for (name, is_german, expected) in [
            ("Men's Café – No. 5", false, "mens-cafe-no-5"),
            ("Salt &amp; Pepper (2.5 oz)", false, "salt-pepper-2-5-oz"),
            ("Größe Übung", true, "groesse-uebung"),
            ("Чайный набор", false, "чайный-набор"),
        ] {
            assert_eq!(wordpress_slug(name, is_german), expected);
        }
    }
}
