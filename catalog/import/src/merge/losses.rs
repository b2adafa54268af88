//! Finds what shoppers could no longer see or buy after an import. Pure.

use catalog_api::Supply;
use catalog_products::record::{Draft, DraftVariant};
use serde::Serialize;
use storefront_types::Sku;

use super::Merging;

/// What shoppers could no longer see or buy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Loss {
    /// A variant that the file replaces.
    Variant,
    /// A picture that the file does not have.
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

impl Merging<'_> {
    pub(super) fn lose(&mut self, row: usize, sku: Option<&Sku>, loss: Loss) {
        let line = self.listing.rows.get(row).map_or(0, |row| row.number);
        self.merged.lost.push(Lost {
            line,
            sku: sku.map(Sku::to_string),
            title: self.merged.draft.title.clone(),
            loss,
        });
    }

    pub(super) fn losses(&mut self, before: Option<&Draft>) {
        let is_on_sale = |draft: &Draft| draft.variants.iter().any(|variant| draft.sells(variant));
        let draft = &self.merged.draft;
        if before.is_some_and(is_on_sale) && !is_on_sale(draft) {
            self.lose(0, None, Loss::Hidden);
            return;
        }
        let has_units = |variant: &DraftVariant| {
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
        let variants = draft.variants.iter().enumerate();
        let empty = variants.filter(|(_, variant)| draft.sells(variant) && !has_units(variant));
        let empty: Vec<(usize, Sku)> = empty
            .map(|(nth, variant)| (nth, variant.sku.clone()))
            .collect();
        for (nth, sku) in empty {
            let row = self.rows.get(nth).copied().flatten();
            self.lose(row.unwrap_or_default(), Some(&sku), Loss::SoldOut);
        }
    }
}
