//! Finds what shoppers could no longer see or buy after an import. Pure.

use catalog_api::Supply;
use catalog_products::record::{ProductRecord, VariantRecord};
use serde::Serialize;
use storefront_types::Sku;
use utoipa::ToSchema;

use super::Merger;

/// What shoppers could no longer see or buy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ImportLossKind)]
pub(crate) enum Loss {
    /// A variant that the file replaces.
    Variant,
    /// An image that the file does not have.
    Picture,
    /// A product that goes off sale.
    Hidden,
    /// A variant on sale without units.
    SoldOut,
    /// A variant that goes on sale for nothing.
    Free,
    /// A variant that had a limit or units, and sells without a limit.
    Unlimited,
}

impl Loss {
    /// The merchant loses money, not a sale.
    pub(crate) fn is_costly(self) -> bool {
        matches!(self, Self::Free | Self::Unlimited)
    }
}

fn is_free(record: &ProductRecord, variant: &VariantRecord) -> bool {
    let is_zero = variant.price.is_some_and(|price| price.amount() == 0);
    record.sells(variant) && (is_zero || variant.prices.values().any(|amount| *amount == 0))
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ImportLoss)]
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

    fn costly_losses(&mut self, before: Option<&ProductRecord>) {
        let record = &self.merged.record;
        let mut found = Vec::new();
        for (variant, row) in record.variants.iter().zip(&self.rows) {
            let Some(row) = *row else { continue };
            let known = before.and_then(|before| {
                let mut variants = before.variants.iter();
                Some((before, variants.find(|known| known.sku == variant.sku)?))
            });
            if is_free(record, variant)
                && !known.is_some_and(|(before, known)| is_free(before, known))
            {
                found.push((row, variant.sku.clone(), Loss::Free));
            }
            let had_limit = || match known {
                Some((_, known)) => known.has_limit(),
                None => self.listing.variants.iter().any(|listed| {
                    listed.row == row && listed.units.as_ref().is_some_and(|units| units.total > 0)
                }),
            };
            if !variant.has_limit() && had_limit() {
                found.push((row, variant.sku.clone(), Loss::Unlimited));
            }
        }
        for (row, sku, loss) in found {
            self.lose(row, Some(&sku), loss);
        }
    }

    pub(super) fn losses(&mut self, before: Option<&ProductRecord>) {
        self.costly_losses(before);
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
            counted.map_or_else(is_known, |(_, units)| units.total > 0)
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
