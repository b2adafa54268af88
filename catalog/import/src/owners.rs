//! Detects SKU conflicts between the products of an import and the stored ones. Pure.

use std::collections::{HashMap, HashSet};

use catalog_products::record::ProductRecord;
use storefront_types::Sku;

use crate::key::{Key, key};

/// Who prevents a product from selling a SKU.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Conflict {
    /// Another product of the same import. It keeps the SKU.
    InFiles(Sku),
    /// A product in the shop. A later row can take the SKU from it.
    InShop(Sku, String),
}

#[derive(Debug, Default)]
pub(crate) struct Owners {
    /// The products of the import by the SKUs that they sell.
    claimed: HashMap<Key, Key>,
    /// SKUs that products of the shop gave up.
    released: HashSet<Key>,
    /// SKUs of products whose rows in the files lack them. If another row has one of them, the files
    /// move it.
    left_out: HashSet<Key>,
}

pub(crate) fn sold(record: &ProductRecord) -> impl Iterator<Item = &Sku> {
    let variants = record
        .variants
        .iter()
        .filter(|variant| record.sells(variant));
    variants.map(|variant| &variant.sku)
}

impl Conflict {
    pub(crate) fn sku(&self) -> &Sku {
        let (Self::InFiles(sku) | Self::InShop(sku, _)) = self;
        sku
    }

    pub(crate) fn is_in_shop(&self) -> bool {
        matches!(self, Self::InShop(..))
    }
}

impl Owners {
    /// `in_shop`: handles of the products that sell the SKUs now.
    pub(crate) fn conflicts(
        &self,
        record: &ProductRecord,
        in_shop: &HashMap<String, String>,
    ) -> Vec<Conflict> {
        let own = key(&record.handle);
        let conflicts = sold(record).filter_map(|sku| {
            let hash = key(sku.as_str());
            if let Some(owner) = self.claimed.get(&hash) {
                return (*owner != own).then(|| Conflict::InFiles(sku.clone()));
            }
            let owner = in_shop.get(sku.as_str())?;
            let is_free = *owner == record.handle
                || self.released.contains(&hash)
                || self.left_out.contains(&hash);
            (!is_free).then(|| Conflict::InShop(sku.clone(), owner.clone()))
        });
        conflicts.collect()
    }

    /// Takes SKUs from products whose rows lack them. Returns their handles, too.
    pub(crate) fn moved(
        &mut self,
        record: &ProductRecord,
        in_shop: &HashMap<String, String>,
    ) -> Vec<(String, Sku)> {
        let mut moved = Vec::new();
        for sku in sold(record) {
            let owner = in_shop.get(sku.as_str());
            let owner = owner.filter(|owner| **owner != record.handle);
            let hash = key(sku.as_str());
            if let Some(owner) = owner
                && self.left_out.remove(&hash)
            {
                self.released.insert(hash);
                moved.push((owner.clone(), sku.clone()));
            }
        }
        moved
    }

    /// Returns whether a product gets the units of a SKU that its variant had to give up. No later
    /// product can then sell the SKU. `in_shop`: the handle of the first stored product that has it.
    pub(crate) fn takes_units(
        &mut self,
        sku: &str,
        handle: &str,
        in_shop: Option<&String>,
    ) -> bool {
        let hash = key(sku);
        let own = key(handle);
        let is_free = in_shop.is_none_or(|first| first == handle) || self.released.contains(&hash);
        is_free && *self.claimed.entry(hash).or_insert(own) == own
    }

    /// Remembers the SKUs of a product that stays as it is.
    pub(crate) fn keep(&mut self, handle: Key, sold: &[Sku]) {
        let claims = sold.iter().map(|sku| (key(sku.as_str()), handle));
        self.claimed.extend(claims);
    }

    /// Remembers the SKUs of a product that the import writes. `left_out`: those that its rows lack.
    pub(crate) fn accept(
        &mut self,
        before: Option<&ProductRecord>,
        after: &ProductRecord,
        left_out: &[Sku],
    ) {
        let own = key(&after.handle);
        self.left_out
            .extend(left_out.iter().map(|sku| key(sku.as_str())));
        let now: HashSet<&Sku> = sold(after).collect();
        for sku in before.into_iter().flat_map(sold) {
            if !now.contains(sku) {
                let hash = key(sku.as_str());
                self.released.insert(hash);
                if self.claimed.get(&hash) == Some(&own) {
                    self.claimed.remove(&hash);
                }
            }
        }
        for sku in now.into_iter().filter(|sku| !left_out.contains(sku)) {
            self.claimed.insert(key(sku.as_str()), own);
        }
    }
}
