//! Structured data (schema.org) of a product, for search engines. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use catalog_api::{Category, Image, PageDetails, Product};
use serde_json::{Value, json};
use texts::html::plain;

use super::choice::Offer;
use crate::view::encode;

/// `url` is the shop's address, and `address` the page's own.
pub(super) fn data(
    product: &Product,
    details: &PageDetails,
    (offers, images): (&[Offer], &[Image]),
    crumbs: &[&Category],
    (url, address): (&str, &str),
) -> Value {
    let absolute = |src: &str| {
        if src.starts_with('/') {
            format!("{url}{src}")
        } else {
            src.to_owned()
        }
    };
    let offer = |Offer { variant, .. }: &Offer| {
        let price = variant.price.to_string();
        let mut offer = json!({
            "@type": "Offer", "sku": variant.sku, "price": price.split(' ').next(), "priceCurrency": variant.price.currency(),
            "url": format!("{address}?variant={}", encode(variant.sku.as_str())),
        });
        if let Some(gtin) = details.gtins.get(&variant.sku) {
            offer["gtin"] = gtin.as_str().into();
        }
        if let Some(before) = variant.compare_at_price {
            offer["priceSpecification"] = json!({
                "@type": "UnitPriceSpecification", "priceType": "https://schema.org/StrikethroughPrice",
                "price": before.to_string().split(' ').next(), "priceCurrency": before.currency(),
            });
        }
        if product.owner.is_some() {
            offer["seller"] = json!({"@type": "Organization", "name": product.seller});
        }
        if let Some(stock) = &variant.stock {
            let state = if stock.available > 0 {
                "InStock"
            } else {
                "OutOfStock"
            };
            offer["availability"] = format!("https://schema.org/{state}").into();
        }
        offer
    };
    let mut about = json!({
        "@type": "Product", "name": product.title, "description": plain(&product.description),
        "image": images.iter().map(|image| absolute(&image.src)).collect::<Vec<_>>(),
        "offers": offers.iter().map(offer).collect::<Vec<_>>(),
    });
    // Google reads the GTIN of the product, which is that of its only variant.
    if let [only] = &product.variants[..]
        && let Some(gtin) = details.gtins.get(&only.sku)
    {
        about["gtin"] = gtin.as_str().into();
    }
    if let Some(brand) = &product.vendor {
        about["brand"] = json!({"@type": "Brand", "name": brand});
    }
    if let Some(rating) = &product.rating {
        about["aggregateRating"] = json!({"@type": "AggregateRating", "ratingValue": rating.average, "reviewCount": rating.count});
    }
    // With the language.
    let shop = address.split("/products/").next().unwrap_or_default();
    let crumb = |(nth, category): (usize, &&Category)| {
        let link = format!("{shop}/products?category={}", encode(&category.slug));
        json!({"@type": "ListItem", "position": nth + 1, "name": category.name, "item": link})
    };
    let crumbs: Vec<Value> = crumbs.iter().enumerate().map(crumb).collect();
    let path = json!({"@type": "BreadcrumbList", "itemListElement": crumbs});
    json!({"@context": "https://schema.org", "@graph": if crumbs.is_empty() { vec![about] } else { vec![about, path] }})
}
