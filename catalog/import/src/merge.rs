//! Merges what a file says about a product into the stored product. What the file does not mention
//! stays as it is. Pure.

mod details;
mod fields;
mod images;
mod losses;
mod validation;
mod variant_fields;
mod variants;

use std::collections::HashMap;

use catalog_api::{ProductState, STANDARD_TAX, ShopProfile, messages};
use catalog_products::{record::ProductRecord, rules};
pub(crate) use losses::{Loss, Lost};
use storefront_types::{SellerId, Sku};

use crate::{
    header::Cell,
    listing::{Listing, Refused, Remark},
    row::Row,
    spreadsheet,
};

/// How an import treats what is in the shop.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shop<'a> {
    /// The files have the whole shop, so variants that they lack are deleted.
    pub(crate) has_all_variants: bool,
    /// The merchant agreed to sell variants without a limit that the shop counts and the file does
    /// not.
    pub(crate) may_uncount: bool,
    /// The seller who gets new products.
    pub(crate) owner: Option<&'a SellerId>,
    /// Images that the shop has copied: their paths by their old addresses.
    pub(crate) copies: &'a HashMap<String, String>,
    pub(crate) profile: &'a ShopProfile,
    /// SKUs of the listing that other products sell, without the beginning of a seller.
    pub(crate) shared: &'a [String],
}

#[derive(Debug)]
pub(crate) struct Merged {
    pub(crate) record: ProductRecord,
    /// The units that the file has.
    pub(crate) stock: Vec<(Sku, crate::units::Units)>,
    /// If there are any, the product stays as it is.
    pub(crate) refused: Vec<Refused>,
    pub(crate) remarks: Vec<Remark>,
    pub(crate) lost: Vec<Lost>,
    /// Variants that the file lacks.
    pub(crate) left_out: Vec<Sku>,
    /// Variants that stay counted, although the file does not count them.
    pub(crate) kept_counted: u64,
}

fn new_product(handle: &str, owner: Option<&SellerId>) -> ProductRecord {
    ProductRecord {
        handle: handle.to_owned(),
        tax_category: STANDARD_TAX.to_owned(),
        owner: owner.cloned(),
        state: ProductState::Published,
        ..ProductRecord::default()
    }
}

pub(crate) fn merge(
    listing: &Listing,
    handle: &str,
    before: Option<&ProductRecord>,
    shop: Shop<'_>,
) -> Merged {
    let mut record = before
        .cloned()
        .unwrap_or_else(|| new_product(handle, shop.owner));
    rules::repair(&mut record);
    let restored = spreadsheet::restored(listing, before);
    let listing = &*restored;
    let mut merger = Merger {
        listing,
        copies: shop.copies,
        may_uncount: shop.may_uncount,
        shared: shop.shared,
        doubts: listing.doubts.clone(),
        merged: Merged {
            record,
            stock: Vec::new(),
            refused: listing.refused.clone(),
            remarks: listing.remarks.clone(),
            lost: Vec::new(),
            left_out: Vec::new(),
            kept_counted: 0,
        },
        rows: Vec::new(),
    };
    if before.is_none() && listing.title.is_none() {
        let has_handle = listing.rows.iter().any(|row| row.handle.is_some());
        let name = match listing.skus().next() {
            Some(sku) if !has_handle => format!("with the SKU {sku}"),
            _ => format!("{handle:?}"),
        };
        let reason = messages::unknown_product(name);
        let cell: CellOf = |row| row.handle.as_ref().or(row.sku.as_ref());
        merger.refuse(0, cell, "Handle", reason);
        return merger.merged;
    }
    if listing.is_count() {
        merger.counts();
        merger.report_doubts();
        merger.losses(before);
        return merger.merged;
    }
    merger.texts(shop.profile);
    merger.images();
    merger.ask_about_dates(before);
    merger.variants(shop, before.is_none());
    merger.skip_invalid(before);
    merger.state(before);
    merger.hold_back(before);
    merger.report_doubts();
    merger.check();
    merger.refuse_currencies(before);
    merger.losses(before);
    merger.merged
}

struct Merger<'a> {
    listing: &'a Listing,
    copies: &'a HashMap<String, String>,
    may_uncount: bool,
    shared: &'a [String],
    /// Cells that decide about price, tax, stock or status, and are left out.
    doubts: Vec<Refused>,
    merged: Merged,
    /// For each variant of the record, the position of its row.
    rows: Vec<Option<usize>>,
}

type CellOf = fn(&Row) -> Option<&Cell>;

#[cfg(test)]
mod tests;
