//! The units of each SKU, as the inventory reports them.
//!
//! A bitmap marks the products with units, so a sale changes no document of the search index.

use std::{
    collections::{HashMap, HashSet},
    sync::{
        Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{
            AtomicU64,
            Ordering::{Acquire, Relaxed, Release},
        },
    },
};

use catalog_api::VariantStock;
use catalog_products::hash::key;
use storefront_types::Sku;
use time::OffsetDateTime;

use crate::documents::{Columns, Snapshot};

#[derive(Default)]
struct Units {
    /// By the key of the SKU. A number takes a quarter of the memory of the text.
    by_sku: HashMap<u64, u32>,
    /// The keys of the SKUs that are for sale without stock.
    made_later: HashSet<u64>,
    /// Time for which the units are known. `None` until the inventory has sent all of them.
    as_of: Option<OffsetDateTime>,
}

impl Units {
    fn has(&self, key: u64) -> bool {
        self.by_sku.get(&key).is_some_and(|units| *units > 0)
    }
}

/// Bit N stands for product N.
type Bits = Arc<Vec<AtomicU64>>;

#[derive(Default)]
pub struct Stock {
    units: Arc<RwLock<Units>>,
    /// Only written while `units` is locked for writing.
    available: RwLock<Bits>,
    /// Counts the purges because of stock.
    generation: AtomicU64,
}

/// The products with units. A search takes it once, so it needs no lock for each product.
pub(crate) struct Availability {
    /// `None` without news from the inventory.
    bits: Option<Bits>,
    units: Arc<RwLock<Units>>,
    pub(crate) generation: u64,
}

impl Availability {
    pub(crate) fn variant_has_units(&self, key: u64) -> bool {
        let units = self.units.read().unwrap_or_else(PoisonError::into_inner);
        self.bits.is_none() || units.has(key)
    }

    /// Without news from the inventory, all products have units.
    pub(crate) fn has_units(&self, product: u64) -> bool {
        let Some(bits) = &self.bits else { return true };
        let word = usize::try_from(product / 64)
            .ok()
            .and_then(|word| bits.get(word));
        word.is_some_and(|word| word.load(Relaxed) >> (product % 64) & 1 == 1)
    }
}

impl Stock {
    fn read(&self) -> RwLockReadGuard<'_, Units> {
        self.units.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Units> {
        self.units.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn bits(&self) -> Bits {
        Arc::clone(
            &self
                .available
                .read()
                .unwrap_or_else(PoisonError::into_inner),
        )
    }

    pub(crate) fn availability(&self) -> Availability {
        Availability {
            generation: self.generation.load(Acquire),
            bits: self.read().as_of.map(|_| self.bits()),
            units: Arc::clone(&self.units),
        }
    }

    /// Call this before a purge, or edges would fetch the new list with its old counts.
    pub(crate) fn expire_counts(&self) {
        self.generation.fetch_add(1, Release);
    }

    /// Marks whether a product has units.
    fn update(&self, units: &Units, columns: &Columns, document: u32) {
        let available = columns.stock_keys(document).any(|key| units.has(key));
        let product = columns.number.get_val(document);
        let Ok(at) = usize::try_from(product / 64) else {
            return;
        };
        let mut bits = self.bits();
        if bits.len() <= at {
            let copy =
                |nth: usize| AtomicU64::new(bits.get(nth).map_or(0, |word| word.load(Relaxed)));
            bits = Arc::new((0..(at + 1).next_power_of_two()).map(copy).collect());
            *self
                .available
                .write()
                .unwrap_or_else(PoisonError::into_inner) = Arc::clone(&bits);
        }
        let bit = 1_u64 << (product % 64);
        if available {
            bits[at].fetch_or(bit, Relaxed);
        } else {
            bits[at].fetch_and(!bit, Relaxed);
        }
    }

    /// Stores the units of a SKU. Returns whether it sold out or came back.
    pub(crate) fn set(&self, sku: &Sku, units: u64, is_in_stock: bool) -> bool {
        let units = u32::try_from(units).unwrap_or(u32::MAX);
        let sku = key(sku.as_str());
        let mut known = self.write();
        if units > 0 && !is_in_stock {
            known.made_later.insert(sku);
        } else {
            known.made_later.remove(&sku);
        }
        let before = known.by_sku.insert(sku, units);
        (before.unwrap_or_default() > 0) != (units > 0)
    }

    /// Confirms that the inventory has nothing newer. Returns whether this is the first time.
    pub(crate) fn confirm(&self, as_of: OffsetDateTime) -> bool {
        self.write().as_of.replace(as_of).is_none()
    }

    pub fn of_variant(&self, sku: &Sku) -> Option<VariantStock> {
        let units = self.read();
        // The inventory has sent all its SKUs, so a missing one has no units.
        let available = units
            .by_sku
            .get(&key(sku.as_str()))
            .copied()
            .unwrap_or_default();
        units.as_of.map(|as_of| VariantStock {
            available: available.into(),
            made_later: units.made_later.contains(&key(sku.as_str())),
            as_of,
        })
    }

    /// Units of all variants.
    pub(crate) fn of_product<'a>(&self, skus: impl Iterator<Item = &'a Sku>) -> Option<u64> {
        let units = self.read();
        let total = skus
            .filter_map(|sku| units.by_sku.get(&key(sku.as_str())))
            .map(|units| u64::from(*units))
            .sum();
        units.as_of.map(|_| total)
    }

    /// Updates the products of a snapshot whose segments `known` does not have.
    pub(crate) fn look_at(&self, snapshot: &Snapshot, known: Option<&Snapshot>) {
        let known: Vec<_> = known
            .iter()
            .flat_map(|known| known.searcher.segment_readers())
            .map(tantivy::SegmentReader::segment_id)
            .collect();
        let segments = snapshot
            .searcher
            .segment_readers()
            .iter()
            .zip(&snapshot.columns);
        for (segment, columns) in
            segments.filter(|(segment, _)| !known.contains(&segment.segment_id()))
        {
            let mut start = 0;
            while start < segment.max_doc() {
                // Searches wait for this lock, so hold it briefly.
                let end = segment.max_doc().min(start + 10_000);
                let units = self.write();
                for document in start..end {
                    if segment
                        .alive_bitset()
                        .is_none_or(|alive| alive.is_alive(document))
                    {
                        self.update(&units, columns, document);
                    }
                }
                start = end;
            }
        }
    }

    /// Updates the products with a SKU.
    pub(crate) fn look_at_sku(&self, snapshot: &Snapshot, sku: &Sku) {
        for address in snapshot.addresses_by_sku(sku.as_str()) {
            if let Some(columns) = snapshot.columns.get(address.segment_ord as usize) {
                self.update(&self.write(), columns, address.doc_id);
            }
        }
    }
}
