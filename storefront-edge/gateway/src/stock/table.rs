//! The available units of every SKU, with little memory.
//!
//! The table stores a hash of 64 bits instead of the SKU. Among a million SKUs, two share a hash
//! with a probability of 3 in 100 million. Then one of them shows the other's number, which is no
//! promise.
//!
//! An entry has 25 bytes (hash, version and units with 8 bytes each, and a control byte). With free
//! entries, these are 29 to 57 bytes for each SKU, or up to 57 MB for a million.

use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher, BuildHasherDefault, Hasher, RandomState},
    sync::{PoisonError, RwLock, RwLockWriteGuard},
};

/// Each shard has its own lock. A shard that grows blocks the readers of one in 64 SKUs for less
/// than a millisecond.
const SHARDS: usize = 64;

/// Limit of SKUs in a shard: 4,194,304 in all, with 200 MB. Further ones show the catalog's number.
const MAX_PER_SHARD: usize = 65_536;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Level {
    /// The inventory increments it with each change of the SKU.
    pub(super) version: u64,
    /// The available units, and in the lowest bit whether some of them are in stock. One number
    /// keeps the entry small.
    units: u64,
}

impl Level {
    pub(super) fn new(version: u64, available: u64, is_in_stock: bool) -> Self {
        Self {
            version,
            units: available << 1 | u64::from(is_in_stock),
        }
    }

    pub(super) fn available(self) -> u64 {
        self.units >> 1
    }

    /// Untracked goods have the highest limit, less the units that are sold and not shipped.
    pub(super) fn is_untracked(self) -> bool {
        self.available() > inventory_api::MAX_IN_ADVANCE / 2
    }

    /// Returns whether the shop sells units that it does not have yet, and no others.
    pub(super) fn is_made_later(self) -> bool {
        self.available() > 0 && self.units & 1 == 0
    }
}

/// The keys are already hashes.
#[derive(Default)]
struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut whole = [0; 8];
            whole[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(whole));
        }
    }

    fn write_u64(&mut self, key: u64) {
        self.0 ^= key;
    }
}

type Shard = HashMap<u64, Level, BuildHasherDefault<IdentityHasher>>;

pub(super) struct StockTable {
    hasher: RandomState,
    shards: Box<[RwLock<Shard>]>,
}

impl Default for StockTable {
    fn default() -> Self {
        let shards = std::iter::repeat_with(RwLock::default)
            .take(SHARDS)
            .collect();
        Self {
            hasher: RandomState::new(),
            shards,
        }
    }
}

impl StockTable {
    pub(super) fn key(&self, sku: &str) -> u64 {
        self.hasher.hash_one(sku)
    }

    /// Selects a shard by the sixth byte, because the hash map uses the lowest bits and the highest
    /// seven.
    fn shard(&self, key: u64) -> &RwLock<Shard> {
        let [.., sixth, _] = key.to_le_bytes();
        &self.shards[usize::from(sixth) % SHARDS]
    }

    fn write(&self, key: u64) -> RwLockWriteGuard<'_, Shard> {
        self.shard(key)
            .write()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, sku: &str) -> Option<Level> {
        let key = self.key(sku);
        self.shard(key)
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&key)
            .copied()
    }

    /// Stores a level unless a newer one is known. Returns whether the units have changed. A complete
    /// list always counts, even if its versions are lower, because an operator may have restored the
    /// inventory.
    pub(super) fn update(&self, sku: &str, level: Level, is_list: bool) -> bool {
        let key = self.key(sku);
        let mut shard = self.write(key);
        let before = shard.get(&key).copied();
        let is_old = !is_list && before.is_some_and(|before| before.version >= level.version);
        if is_old || (before.is_none() && shard.len() >= MAX_PER_SHARD) {
            return false;
        }
        shard.insert(key, level);
        before.is_none_or(|before| before.units != level.units)
    }

    /// Removes all keys that are not listed, and returns them.
    pub(super) fn retain(&self, listed: &HashSet<u64>) -> Vec<u64> {
        let mut removed = Vec::new();
        for shard in &self.shards {
            let mut shard = shard.write().unwrap_or_else(PoisonError::into_inner);
            removed.extend(
                shard
                    .extract_if(|key, _| !listed.contains(key))
                    .map(|(key, _)| key),
            );
        }
        removed
    }

    pub(super) fn len(&self) -> usize {
        self.shards
            .iter()
            .map(|shard| shard.read().unwrap_or_else(PoisonError::into_inner).len())
            .sum()
    }

    #[cfg(test)]
    fn bytes(&self) -> usize {
        let entries = |shard: &Shard| (shard.capacity() * 8 / 7).next_power_of_two();
        let entry = size_of::<(u64, Level)>() + 1;
        self.shards
            .iter()
            .map(|shard| entries(&shard.read().unwrap()) * entry)
            .sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn level(version: u64, available: u64) -> Level {
        Level::new(version, available, available > 0)
    }

    #[test]
    fn a_level_knows_whether_the_units_exist() {
        let made = Level::new(1, 100, false);
        assert_eq!(made.available(), 100);
        assert!(made.is_made_later());
        let table = StockTable::default();
        table.update("a", made, false);
        assert!(table.update("a", Level::new(2, 100, true), false));
        assert!(!table.get("a").unwrap().is_made_later());
        assert!(!Level::new(3, 0, false).is_made_later());
    }

    #[test]
    fn only_a_newer_version_or_a_list_replaces_a_level() {
        let table = StockTable::default();
        assert_eq!(table.get("a"), None);
        assert!(table.update("a", level(3, 10), false));
        assert!(!table.update("a", level(2, 99), false) && table.get("a") == Some(level(3, 10)));
        assert!(
            !table.update("a", level(4, 10), false),
            "the available units are the same"
        );
        assert!(table.update("a", level(5, 9), false));
        assert!(table.update("a", level(1, 7), true) && table.get("a") == Some(level(1, 7)));
        assert!(table.update("b", level(1, 7), true) && table.len() == 2);
    }

    #[test]
    fn the_memory_for_a_million_skus_and_their_number_are_limited() {
        let table = StockTable::default();
        for n in 0..1_000_000_u64 {
            table.update(&format!("SKU-{n}"), level(1, n), false);
        }
        assert_eq!(table.len(), 1_000_000);
        assert_eq!(table.get("SKU-999999"), Some(level(1, 999_999)));
        let per_sku = table.bytes() / 1_000_000;
        assert!(per_sku <= 57, "{per_sku} bytes for each SKU");
        for n in 1_000_000..4_500_000_u64 {
            table.update(&format!("SKU-{n}"), level(1, n), false);
        }
        assert!(
            table.len() <= SHARDS * MAX_PER_SHARD && table.len() > 4_100_000,
            "{}",
            table.len()
        );
    }
}
