//! Imports for marketplace sellers, whose SKUs may come with or without the seller's prefix.

use std::path::PathBuf;

use catalog_api::messages;
use catalog_products::{
    record::ProductRecord,
    seller::{Categories, goods},
    store,
};
use sqlx::PgConnection;
use storefront_types::{SellerId, Sku};

use crate::{
    listing::Listing,
    merge::{Merged, Shop, merge},
};

/// Gives the SKUs of a file their beginning, so that they find only products of this seller.
pub(crate) fn complete_skus(listing: &mut Listing, owner: &SellerId) {
    let variants = listing.variants.iter_mut();
    for sku in variants.filter_map(|variant| variant.sku.as_mut()) {
        *sku = goods::whole_sku(owner, sku);
    }
}

/// A handle stays as it is if the seller has such a product. Each other one gets the short name.
pub(crate) async fn own_handles(
    sql: &mut PgConnection,
    listings: &mut [(PathBuf, Listing)],
    owner: &SellerId,
) -> Result<(), sqlx::Error> {
    let handles = listings.iter();
    let handles: Vec<&str> = handles
        .filter_map(|(_, listing)| listing.handle.as_deref())
        .collect();
    let own = store::handles_of(sql, owner, &handles).await?;
    for handle in listings
        .iter_mut()
        .filter_map(|(_, listing)| listing.handle.as_mut())
    {
        if !own.contains(handle.as_str()) {
            *handle = goods::own_handle(owner, handle);
        }
    }
    Ok(())
}

/// Keeps the product of a seller in the shop's categories. The file of another shop has other ones,
/// which is no reason to refuse its rows.
pub(crate) fn categorize(
    merged: &mut Merged,
    listing: &Listing,
    before: Option<&ProductRecord>,
    known: &Categories,
) {
    let former = before.and_then(|before| before.category.as_ref());
    let record = &mut merged.record;
    let is_new = |path: &String| record.owner.is_some() && former != Some(path);
    let Some(path) = record.category.clone().filter(is_new) else {
        return;
    };
    let found = known.find(&path);
    record.category = found.or_else(|| known.above(&path)).or(former).cloned();
    if found.is_none() {
        let remark = messages::category_not_created();
        let first = listing.rows.first();
        merged.remarks.extend(first.map(|row| row.remark(remark)));
    }
}

/// Merges a listing with the SKUs as the seller knows them, and then gives them their beginning.
pub(crate) fn merge_for(
    owner: &SellerId,
    listing: &Listing,
    handle: &str,
    before: Option<&ProductRecord>,
    shop: Shop<'_>,
) -> Merged {
    let prefix = owner.sku_prefix();
    let mut listing = listing.clone();
    let variants = listing.variants.iter_mut();
    for sku in variants.filter_map(|variant| variant.sku.as_mut()) {
        if let Some(own) = sku.strip_prefix(&prefix) {
            *sku = own.to_owned();
        }
    }
    let mut before = before.cloned();
    for variant in before.iter_mut().flat_map(|before| &mut before.variants) {
        if let Ok(own) = Sku::parse(variant.sku.without_seller()) {
            variant.sku = own;
        }
    }
    let shop = Shop {
        owner: Some(owner),
        ..shop
    };
    let mut merged = merge(&listing, handle, before.as_ref(), shop);
    let variants = merged.record.variants.iter_mut();
    let skus = variants
        .map(|variant| &mut variant.sku)
        .chain(merged.stock.iter_mut().map(|(sku, _)| sku))
        .chain(&mut merged.left_out);
    let mut too_long = None;
    for sku in skus {
        match Sku::parse(&goods::whole_sku(owner, sku.as_str())) {
            Ok(whole) => *sku = whole,
            Err(_) => too_long = Some(sku.clone()),
        }
    }
    if let (Some(sku), Some(row)) = (too_long, listing.rows.first()) {
        let reason = messages::seller_sku_too_long(sku.to_string());
        merged.refused.push(row.refuse("SKU", reason));
    }
    merged
}
