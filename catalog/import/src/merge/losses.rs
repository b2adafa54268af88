//! Finds what shoppers could no longer see or buy after an import. Pure.

use catalog_api::Supply;
use catalog_products::record::{ProductRecord, VariantRecord};
use serde::Serialize;
use storefront_types::Sku;

use super::Merger;

/// What shoppers could no longer see or buy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Loss {
    /// A variant that the file replaces.
    Variant,
    /// An image that the file does not have.
    Picture,
    /// A product that goes off sale.
    Hidden,
    /// A variant on sale without units.
    SoldOut,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Lost {
    pub(crate) line: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sku: Option<String>,
    pub(crate) title: String,
    pub(crate) loss: Loss,
}

impl Merger<'_> {
    pub(super) fn lose(&mut self, row: usize, sku: Option<&Sku>, loss: Loss) {
        let line = self.listing.rows.get(row).map_or(0, |row| row.number);
        self.merged.lost.push(Lost {
            line,
            sku: sku.map(Sku::to_string),
            title: self.merged.record.title.clone(),
            loss,
        });
    }

    pub(super) fn losses(&mut self, before: Option<&ProductRecord>) {
        let is_on_sale =
            |record: &ProductRecord| record.variants.iter().any(|variant| record.sells(variant));
        let record = &self.merged.record;
        if before.is_some_and(is_on_sale) && !is_on_sale(record) {
            self.lose(0, None, Loss::Hidden);
            return;
        }
        let has_units = |variant: &VariantRecord| {
            if variant.supply != Supply::Counted {
                return true;
            }
            let counted = self
                .merged
                .stock
                .iter()
                .find(|(sku, _)| *sku == variant.sku);
            let is_known = || {
                let known = before.map(|before| &before.variants);
                known.is_some_and(|known| known.iter().any(|known| known.sku == variant.sku))
            };
            counted.map_or_else(is_known, |(_, units)| *units > 0)
        };
        let variants = record.variants.iter().enumerate();
        let empty = variants.filter(|(_, variant)| record.sells(variant) && !has_units(variant));
        let empty: Vec<(usize, Sku)> = empty
            .map(|(nth, variant)| (nth, variant.sku.clone()))
            .collect();
        for (nth, sku) in empty {
            let row = self.rows.get(nth).copied().flatten();
            self.lose(row.unwrap_or_default(), Some(&sku), Loss::SoldOut);
        }
    }
}
