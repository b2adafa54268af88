//! A product and its variants in the protocol's words. Descriptions are plain text, and reviews are
//! left out, so that no stranger's text can instruct an assistant.

use catalog_api::{Image, Product, ProductOption, Variant};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use storefront_types::Money;
use texts::html::plain;

use super::selection;
use crate::voice::Voice;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

const MOST_STARS: u8 = 5;

fn price(money: Money) -> Value {
    json!({"amount": money.amount(), "currency": money.currency()})
}

fn path(product: &Product) -> String {
    format!(
        "/products/{}",
        utf8_percent_encode(&product.handle, RESERVED)
    )
}

fn media(image: &Image, voice: &dyn Voice) -> Value {
    let mut media = json!({"type": "image", "url": voice.image_url(&image.src)});
    if let Some(alt) = &image.alt {
        media["alt_text"] = json!(alt);
    }
    media
}

pub(super) fn variant(product: &Product, variant: &Variant, voice: &dyn Voice) -> Value {
    let (title, description) = match product.variants.len() {
        1 => (&product.title, product.title.clone()),
        _ => (
            &variant.title,
            format!("{} – {}", product.title, variant.title),
        ),
    };
    let sku = utf8_percent_encode(variant.sku.as_str(), RESERVED);
    let mut shown = json!({
        "id": variant.sku,
        "sku": variant.sku,
        "title": title,
        "description": {"plain": description},
        "url": voice.page(&format!("{}?variant={sku}", path(product))),
        "price": price(variant.price),
        "options": selection::of(variant),
    });
    if let Some(stock) = &variant.stock {
        let status = match stock.available {
            0 => "out_of_stock",
            _ if stock.made_later => "backorder",
            _ => "in_stock",
        };
        shown["availability"] = json!({"available": stock.available > 0, "status": status});
    }
    if let Some(former) = variant.compare_at_price {
        shown["list_price"] = price(former);
    }
    if let Some(image) = &variant.image {
        shown["media"] = json!([media(image, voice)]);
    }
    if let Some(seller) = &product.seller {
        shown["seller"] = json!({"name": seller});
        if let Some(owner) = &product.owner {
            let page = voice.page(&format!("/sellers/{owner}"));
            shown["seller"]["links"] = json!([{"type": "imprint", "url": page, "title": seller}]);
        }
    }
    shown
}

/// `None` without variants, because the protocol knows no such product.
pub(super) fn shown(product: &Product, variants: Vec<Value>, voice: &dyn Voice) -> Option<Value> {
    if variants.is_empty() {
        return None;
    }
    let prices = || product.variants.iter().map(|variant| variant.price);
    let lowest = prices().min_by_key(|price| price.amount())?;
    let highest = prices().max_by_key(|price| price.amount())?;
    let option = |option: &ProductOption| {
        let values = option.values.iter().map(|value| json!({"label": value}));
        json!({"name": option.name, "values": values.collect::<Vec<_>>()})
    };
    let options = product.options.iter().filter(|one| !one.values.is_empty());
    let images = product.images.iter().map(|image| media(image, voice));
    let mut shown = json!({
        "id": product.id,
        "handle": product.handle,
        "title": product.title,
        "description": {"plain": plain(&product.description)},
        "url": voice.page(&path(product)),
        "price_range": {"min": price(lowest), "max": price(highest)},
        "media": images.collect::<Vec<_>>(),
        "options": options.map(option).collect::<Vec<_>>(),
        "tags": product.tags,
    });
    shown["variants"] = Value::Array(variants);
    if let Some(category) = &product.category {
        shown["categories"] = json!([{"value": category, "taxonomy": "merchant"}]);
    }
    if let Some(rating) = product.rating {
        shown["rating"] =
            json!({"value": rating.average, "count": rating.count, "scale_max": MOST_STARS});
    }
    if let Some(brand) = &product.vendor {
        shown["metadata"] = json!({"brand": brand});
    }
    Some(shown)
}
