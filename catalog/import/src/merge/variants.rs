//! Matches the rows of a file to stored variants, and adds, orders and removes variants. Pure.

use std::collections::HashSet;

use catalog_api::messages;
use catalog_products::{legacy, record::VariantRecord};
use storefront_types::{Message, Sku};
use texts::clean;

use super::{CellOf, Loss, Merger, Shop};
use crate::{listing::ListedVariant, row::RowKind};

/// The position of a variant that a row describes.
enum Target {
    Known(usize),
    /// The row has one price for all variants.
    All,
    New,
}

impl Merger<'_> {
    /// Returns whether only one row of the file has this SKU, and no other product.
    pub(super) fn is_own_sku(&self, sku: &str) -> bool {
        let same = |variant: &&ListedVariant| variant.sku.as_deref() == Some(sku);
        self.listing.variants.iter().filter(same).count() == 1
            && !self.shared.iter().any(|shared| shared == sku)
    }

    fn target(&self, listed: &ListedVariant, known: &[VariantRecord]) -> Result<Target, Message> {
        // Only their options tell variants apart that share a SKU.
        let is_clear = |sku: &&str| listed.values.is_empty() || self.is_own_sku(sku);
        if let Some(sku) = listed.sku.as_deref().filter(is_clear) {
            let is_it = |variant: &VariantRecord| {
                variant.original_sku.as_deref() == Some(sku)
                    || variant.sku.as_str() == sku
                    || legacy::is_quoted_sku(variant.sku.as_str(), sku)
            };
            if let Some(at) = known.iter().position(is_it) {
                return Ok(Target::Known(at));
            }
        }
        if !listed.values.is_empty() {
            let values = |variant: &VariantRecord| -> Vec<String> {
                let options = variant.options.iter();
                options.map(|option| clean::line(&option.value)).collect()
            };
            let exact = known
                .iter()
                .position(|variant| values(variant) == listed.values);
            let found = exact.or_else(|| {
                // `small` became `Small`, unless the file has both.
                let folded = |values: &[String]| values.join("\u{1f}").to_lowercase();
                let is_similar = |variant: &&VariantRecord| {
                    let values = values(variant);
                    let mut all = self.listing.variants.iter();
                    folded(&values) == folded(&listed.values)
                        && !all.any(|other| other.values == values)
                };
                known.iter().position(|variant| is_similar(&variant))
            });
            return Ok(found.map_or(Target::New, Target::Known));
        }
        match known {
            [] => Ok(Target::New),
            [_] if self.listing.variants.len() == 1 => Ok(Target::Known(0)),
            [first, ..] if listed.sku.is_none() && self.listing.variants.len() == 1 => {
                match known.iter().all(|variant| variant.price == first.price) {
                    true => Ok(Target::All),
                    false => Err(messages::ambiguous_variant(known.len())),
                }
            }
            [first, ..] if !first.options.is_empty() => Err(messages::unknown_variant_sku()),
            _ => Ok(Target::New),
        }
    }

    /// Takes the units of a file that only counts them. It changes nothing but untracked variants.
    pub(super) fn counts(&mut self) {
        let known = self.merged.record.variants.clone();
        self.rows = vec![None; known.len()];
        for listed in &self.listing.variants {
            let Ok(Target::Known(at)) = self.target(listed, &known) else {
                let reason = messages::variant_not_found();
                self.refuse(listed.row, |row| row.sku.as_ref(), "SKU", reason);
                continue;
            };
            match self.rows[at].replace(listed.row) {
                Some(first) => self.refuse_double(listed.row, first),
                None => {
                    let mut variant = known[at].clone();
                    self.update_stored(&mut variant, listed);
                    self.count(&variant, listed);
                    self.merged.record.variants[at] = variant;
                }
            }
        }
    }

    /// A new product without a price or SKU can get them later, in the form.
    fn add_only_variant(&mut self) {
        let listed = ListedVariant::default();
        if let Some(variant) = self.new_variant(&listed, &[], &mut HashSet::new()) {
            self.rows.push(Some(listed.row));
            self.merged.record.variants.push(variant);
        }
    }

    pub(super) fn variants(&mut self, shop: Shop<'_>, is_new: bool) {
        if self.listing.variants.is_empty() {
            self.rows = vec![None; self.merged.record.variants.len()];
            let is_plain = self.listing.options.is_empty()
                && self
                    .listing
                    .rows
                    .iter()
                    .any(|row| row.kind == RowKind::Both);
            if is_new && is_plain {
                self.add_only_variant();
            }
            return;
        }
        let known = std::mem::take(&mut self.merged.record.variants);
        let old_names = self.merged.record.options.clone();
        let keeps_options = self.listing.options.is_empty()
            && (known.iter().any(|variant| !variant.options.is_empty()));
        if !keeps_options {
            let count = self.listing.options.len();
            let name = |(nth, name): (usize, &Option<String>)| {
                let old = old_names.get(nth).filter(|_| old_names.len() == count);
                let name = name.clone().or_else(|| old.cloned());
                name.unwrap_or_else(|| format!("Option {}", nth + 1))
            };
            let names = self.listing.options.iter().enumerate().map(name);
            self.merged.record.options = names.collect();
        }
        let names = self.merged.record.options.clone();
        let fits = |variant: &VariantRecord| variant.options.len() == names.len();

        let mut taken: HashSet<Sku> = known.iter().map(|variant| variant.sku.clone()).collect();
        let listed_skus = self.listing.variants.iter().filter_map(|listed| {
            let sku = listed.sku.as_deref().filter(|sku| self.is_own_sku(sku))?;
            Sku::parse(sku).ok()
        });
        taken.extend(listed_skus);
        taken.extend(self.shared.iter().filter_map(|sku| Sku::parse(sku).ok()));
        // The row and the new form of each stored variant, and the new variants.
        let mut changed: Vec<Option<(usize, VariantRecord)>> = vec![None; known.len()];
        let mut order: Vec<usize> = Vec::new();
        let mut added: Vec<(usize, VariantRecord)> = Vec::new();
        for listed in &self.listing.variants {
            match self.target(listed, &known) {
                Err(reason) => {
                    let cell: CellOf = match &listed.sku {
                        Some(_) => |row| row.sku.as_ref(),
                        None => |row| row.price.as_ref(),
                    };
                    self.refuse(listed.row, cell, "SKU", reason);
                }
                Ok(Target::All) => {
                    if listed.units.is_some() {
                        let text = messages::stock_skipped();
                        let row = &self.listing.rows[listed.row];
                        self.merged.remarks.push(row.remark(text));
                    }
                    for (at, variant) in known.iter().enumerate() {
                        let mut variant = variant.clone();
                        self.update_stored(&mut variant, listed);
                        changed[at] = Some((listed.row, variant));
                        order.push(at);
                    }
                }
                Ok(Target::Known(at)) => {
                    if let Some((row, _)) = &changed[at] {
                        self.refuse_double(listed.row, *row);
                        continue;
                    }
                    let mut variant = known[at].clone();
                    if !keeps_options && !self.set_options(&mut variant, listed, &names) {
                        continue;
                    }
                    self.rename(&mut variant, listed);
                    let keeps_limit = self.update_stored(&mut variant, listed);
                    // Shops write 0 units for goods that they do not count.
                    if !keeps_limit || listed.units.as_ref().is_none_or(|units| units.total > 0) {
                        self.count(&variant, listed);
                    }
                    changed[at] = Some((listed.row, variant));
                    order.push(at);
                }
                Ok(Target::New) => {
                    let same = added.iter().find(|(_, variant)| {
                        let values = variant.options.iter().map(|option| &option.value);
                        let is_same = values.eq(&listed.values);
                        let has_no_own_sku =
                            listed.sku.is_none() || listed.sku == variant.original_sku;
                        is_same && (!listed.values.is_empty() || has_no_own_sku)
                    });
                    if let Some((row, _)) = same {
                        self.refuse_double(listed.row, *row);
                        continue;
                    }
                    if let Some(variant) = self.new_variant(listed, &names, &mut taken) {
                        self.count(&variant, listed);
                        added.push((listed.row, variant));
                    }
                }
            }
        }
        // A list of prices does not change the order, and a whole product does.
        let has_all = changed.iter().all(Option::is_some);
        if !has_all || self.listing.title.is_none() {
            order = (0..known.len()).collect();
        }
        // In a list of SKUs, each row is a listing of its own, which says nothing about the others.
        let is_list = keeps_options && self.listing.rows.iter().all(|row| row.handle.is_none());
        for at in order {
            let (row, variant) = match changed[at].take() {
                Some((row, variant)) => (Some(row), variant),
                None if (!shop.has_all_variants || is_list) && fits(&known[at]) => {
                    let mut variant = known[at].clone();
                    for (option, name) in variant.options.iter_mut().zip(&names) {
                        option.name.clone_from(name);
                    }
                    // A list of prices says nothing about other variants.
                    if self.listing.title.is_some() && !is_list {
                        self.merged.left_out.push(variant.sku.clone());
                    }
                    (None, variant)
                }
                None => {
                    self.lose(0, Some(&known[at].sku), Loss::Variant);
                    continue;
                }
            };
            self.rows.push(row);
            self.merged.record.variants.push(variant);
        }
        for (row, variant) in added {
            self.rows.push(Some(row));
            self.merged.record.variants.push(variant);
        }
    }

    /// The SKU of a row, if an earlier variant of the product has it too.
    fn repeated_sku<'l>(&self, listed: &'l ListedVariant) -> Option<&'l str> {
        let sku = listed.sku.as_deref()?;
        let mut all = self.listing.variants.iter();
        let first = all.find(|other| other.sku.as_deref() == Some(sku))?;
        (first.row != listed.row).then_some(sku)
    }

    fn count(&mut self, variant: &VariantRecord, listed: &ListedVariant) {
        let Some(units) = &listed.units else { return };
        let row = &self.listing.rows[listed.row];
        // The shop itself knows how many licence keys it has.
        let is_counted = variant.is_tracked() && !variant.supply.is_digital();
        let shared = self.repeated_sku(listed).filter(|_| units.total > 0);
        if let Some(sku) = shared.filter(|_| is_counted) {
            let remark = messages::shared_units_counted_once(sku);
            self.merged.remarks.push(row.remark(remark));
        } else if is_counted {
            self.merged.stock.push((variant.sku.clone(), units.clone()));
        } else if (units.total > 0 || listed.goods.is_limited()) && !variant.has_limit() {
            let remark = messages::units_without_effect(&variant.sku);
            self.merged.remarks.push(row.remark(remark));
        }
    }
}
