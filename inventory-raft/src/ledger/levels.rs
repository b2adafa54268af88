//! The stock of one SKU at its locations.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use inventory_api::{Allocation, StockTotals};
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, SeqAccess, Visitor},
};
use storefront_types::LocationId;

use super::few::Few;

/// Most units of a SKU at one location.
pub const MAX_ON_HAND: u64 = 1_000_000_000_000_000;

/// Most locations of one SKU. With more, the sum of its units could overflow, or a reservation
/// might not fit into a snapshot. Every node would then stop, and stop again at each start.
pub const MAX_LOCATIONS: usize = 5_000;

/// `reserved` is never greater than `on_hand`, unless the shop sells the SKU in advance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Level {
    /// Negative while units that were sold in advance are missing.
    #[serde(with = "as_unsigned")]
    pub on_hand: i64,
    pub reserved: u64,
}

/// The stored number is unsigned.
mod as_unsigned {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(units: &i64, to: S) -> Result<S::Ok, S::Error> {
        units.cast_unsigned().serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<i64, D::Error> {
        u64::deserialize(from).map(u64::cast_signed)
    }
}

impl Level {
    /// Units that nobody has reserved. Negative if units were sold or reserved in advance.
    fn free(self) -> i64 {
        self.on_hand - self.reserved.cast_signed()
    }

    /// Units that are here, and that nobody has reserved.
    pub fn available(self) -> u64 {
        u64::try_from(self.free()).unwrap_or_default()
    }

    /// Units that are here.
    pub fn present(self) -> u64 {
        u64::try_from(self.on_hand).unwrap_or_default()
    }

    /// Units that were sold in advance, and did not arrive yet.
    pub fn missing(self) -> u64 {
        u64::try_from(-self.on_hand).unwrap_or_default()
    }
}

/// Interns a location name, so that all records share one copy.
pub(crate) fn share(known: &mut BTreeSet<LocationId>, location: &LocationId) -> LocationId {
    if let Some(own) = known.get(location) {
        return own.clone();
    }
    known.insert(location.clone());
    location.clone()
}

/// Sorted by location. Most SKUs have few locations, so a list is smaller and faster than a tree.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Levels {
    at: Few<(LocationId, Level)>,
    /// Units that the shop may sell before it has them.
    pub backorder_limit: u64,
    /// Reserved or sold units that a count did not find. Only a location without free units has any.
    pub(crate) shortfall: BTreeMap<LocationId, u64>,
}

impl Levels {
    fn place(&self, location: &LocationId) -> Result<usize, usize> {
        // Location names are interned, so this usually compares only pointers.
        match self.at.as_slice() {
            [(only, _)] if only == location => Ok(0),
            levels => levels.binary_search_by(|(at, _)| at.cmp(location)),
        }
    }

    pub fn get(&self, location: &LocationId) -> Option<Level> {
        self.place(location).ok().map(|at| self.at[at].1)
    }

    /// Returns true if a location, which may be new, can have `units` more.
    pub(crate) fn has_room(&self, location: &LocationId, units: u64) -> bool {
        match self.get(location) {
            Some(level) => level.on_hand + units.cast_signed() <= MAX_ON_HAND.cast_signed(),
            None => self.at.len() < MAX_LOCATIONS,
        }
    }

    /// Adds the location if it is new.
    pub(crate) fn at_mut(&mut self, location: &LocationId) -> &mut Level {
        let at = self.place(location).unwrap_or_else(|at| {
            self.at.reserve_exact(1);
            self.at.insert(at, (location.clone(), Level::default()));
            at
        });
        &mut self.at[at].1
    }

    /// Interns the names of the locations.
    pub(crate) fn share(&mut self, known: &mut BTreeSet<LocationId>) {
        for (location, _) in &mut self.at {
            *location = share(known, location);
        }
        self.at.shrink_to_fit();
    }

    pub fn iter(&self) -> impl Iterator<Item = &(LocationId, Level)> {
        self.at.iter()
    }

    /// Units that orders and reservations lack, if a command has already taken some.
    fn promised(&self, taken: &[Allocation]) -> u64 {
        let lacking = self.at.iter().map(|(location, level)| {
            let here = taken.iter().filter(|part| part.location == *location);
            let gone: u64 = here.map(|part| part.quantity).sum();
            u64::try_from(gone.cast_signed() - level.free()).unwrap_or_default()
        });
        lacking.sum()
    }

    /// Units that can still be sold in advance, if a command has already taken some.
    pub(crate) fn backorderable(&self, taken: &[Allocation]) -> u64 {
        match self.backorder_limit {
            0 => 0,
            units => units.saturating_sub(self.promised(taken)),
        }
    }

    /// Free units that stay for earlier promises: a count did not find their units, or the shop may now
    /// sell fewer units in advance than it has promised.
    pub(crate) fn kept_back(&self, taken: &[Allocation]) -> u64 {
        self.promised(taken).saturating_sub(self.backorder_limit) + self.total_shortfall()
    }

    pub fn total_shortfall(&self) -> u64 {
        self.shortfall.values().sum()
    }

    pub(crate) fn set_shortfall(&mut self, location: &LocationId, units: u64) {
        match units {
            0 => self.shortfall.remove(location),
            units => self.shortfall.insert(location.clone(), units),
        };
    }

    pub(crate) fn with_free_units_and_shortfall(&self) -> Option<&LocationId> {
        let is_free = |at: &&LocationId| self.get(at).is_some_and(|level| level.free() > 0);
        self.shortfall.keys().find(is_free)
    }

    /// A location with free units, another one that lacks units for orders, and how many units the
    /// first one can give.
    pub(crate) fn unbalanced(&self) -> Option<(&LocationId, &LocationId, u64)> {
        let (to, lacks) = self.at.iter().find(|(_, level)| level.on_hand < 0)?;
        let (from, has) = self.at.iter().find(|(_, level)| level.free() > 0)?;
        Some((from, to, has.available().min(lacks.missing())))
    }
}

/// The name of the entry with the units in advance, which is the last one of its SKU. No location
/// has this name, and a SKU without such units has no such entry.
const BACKORDER_LIMIT: &str = "";

/// Begins the name of the entry with a location's shortfall.
const SHORTFALL: char = '!';

impl Serialize for Levels {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if self.backorder_limit == 0 && self.shortfall.is_empty() {
            return self.at.serialize(to);
        }
        let entry = |name: String, units: u64| {
            let on_hand = units.cast_signed();
            (
                name,
                Level {
                    on_hand,
                    reserved: 0,
                },
            )
        };
        let at = self
            .at
            .iter()
            .map(|(at, level)| (at.as_str().to_owned(), *level));
        let shortfall = self.shortfall.iter();
        let shortfall = shortfall.map(|(at, units)| entry(format!("{SHORTFALL}{at}"), *units));
        let backorder_limit = (self.backorder_limit > 0)
            .then(|| entry(BACKORDER_LIMIT.to_owned(), self.backorder_limit));
        to.collect_seq(
            at.chain(shortfall)
                .chain(backorder_limit)
                .collect::<Vec<_>>(),
        )
    }
}

enum Name {
    Location(LocationId),
    Shortfall(LocationId),
    BackorderLimit,
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Text;

        impl Visitor<'_> for Text {
            type Value = Name;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the name of a location")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Name, E> {
                match text.strip_prefix(SHORTFALL) {
                    Some(at) => at.parse().map(Name::Shortfall).map_err(E::custom),
                    None if text == BACKORDER_LIMIT => Ok(Name::BackorderLimit),
                    None => text.parse().map(Name::Location).map_err(E::custom),
                }
            }
        }

        from.deserialize_str(Text)
    }
}

impl<'de> Deserialize<'de> for Levels {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Entries;

        impl<'de> Visitor<'de> for Entries {
            type Value = Levels;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the levels of a SKU")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<Levels, A::Error> {
                let mut levels = Levels::default();
                while let Some((name, level)) = entries.next_element::<(Name, Level)>()? {
                    match name {
                        Name::Location(at) => levels.at.push((at, level)),
                        Name::Shortfall(at) => levels.set_shortfall(&at, level.present()),
                        Name::BackorderLimit => levels.backorder_limit = level.present(),
                    }
                }
                Ok(levels)
            }
        }

        from.deserialize_seq(Entries)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuStock {
    /// Increases by one with each change.
    pub version: u64,
    pub totals: StockTotals,
    pub at: Levels,
}

impl SkuStock {
    fn sum(&self, of: impl Fn(&Level) -> u64) -> u64 {
        self.at.iter().map(|(_, level)| of(level)).sum()
    }

    pub fn on_hand(&self) -> u64 {
        self.sum(|level| level.present())
    }

    /// Units that were sold in advance, and did not arrive yet.
    pub fn missing(&self) -> u64 {
        self.sum(|level| level.missing())
    }

    pub fn reserved(&self) -> u64 {
        self.sum(|level| level.reserved)
    }

    /// Units that can be sold now, from stock or in advance.
    pub fn available(&self) -> u64 {
        let free = self.sum(|level| level.available());
        free.saturating_sub(self.at.kept_back(&[])) + self.at.backorderable(&[])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::codec;

    /// Golden bytes. If they change, the disk format changes.
    #[test]
    fn levels_keep_their_bytes() {
        let mut levels = Levels::default();
        *levels.at_mut(&"x".parse().unwrap()) = Level {
            on_hand: 7,
            reserved: 2,
        };
        assert_eq!(codec::encode(&levels), [1, 1, 1, 120, 7, 2]);
        levels.backorder_limit = 100;
        assert_eq!(codec::encode(&levels), [1, 2, 1, 120, 7, 2, 0, 100, 0]);
        levels.at_mut(&"x".parse().unwrap()).on_hand = -3;
        let read: Levels = codec::decode(&codec::encode(&levels)).unwrap();
        assert_eq!(read, levels);
    }
}
