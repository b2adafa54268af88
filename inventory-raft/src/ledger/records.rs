//! The ledger as records, in the order of their keys. Snapshots and the state hash use them.

use std::convert::Infallible;

use serde::{Serialize, de::DeserializeOwned};
use storefront_types::{ReservationId, Sku};
use uuid::Uuid;

use super::{
    codec,
    command::LogTime,
    keys::{self, Kind},
    levels::SkuStock,
    notes::{Note, Notes},
    settings::Settings,
    state::{IdempotencyRecord, Inventory},
    stored_reservation::StoredReservation,
    table::{FrozenPages, Loader, placed},
};

/// A damaged record.
#[derive(Debug, thiserror::Error)]
pub enum RecordError {
    #[error("a record has a key of unknown kind {0:?}")]
    UnknownKey(Vec<u8>),
    #[error("the record under key {key:?} cannot be read: {source}")]
    Malformed {
        key: Vec<u8>,
        source: codec::CodecError,
    },
}

/// A copy of the ledger at one moment. It is cheap to make, and does not block writers.
#[derive(Clone, Debug)]
pub struct Frozen {
    clock: LogTime,
    skus: FrozenPages<Sku, SkuStock>,
    reservations: FrozenPages<ReservationId, StoredReservation>,
    outcomes: FrozenPages<Uuid, IdempotencyRecord>,
    settings: Settings,
    notes: FrozenPages<Uuid, Note>,
    floor: LogTime,
    watermark: LogTime,
}

impl Inventory {
    pub fn freeze(&self) -> Frozen {
        Frozen {
            clock: self.clock,
            skus: self.skus.freeze(),
            reservations: self.reservations.freeze(),
            outcomes: self.outcomes.freeze(),
            settings: self.settings.clone(),
            notes: self.notes.table.freeze(),
            floor: self.notes.floor,
            watermark: self.watermark,
        }
    }

    /// BLAKE3 over all records. All nodes have the same hash at the same log index.
    pub fn state_hash(&self) -> String {
        self.freeze().state_hash()
    }
}

/// Passes the entries of a table to `give` as records, in the order of their keys.
fn each_of<K, V, E>(
    pages: &FrozenPages<K, V>,
    kind: Kind,
    name: impl Fn(&K) -> &[u8],
    give: &mut impl FnMut(&[u8], &[u8]) -> Result<(), E>,
) -> Result<(), E>
where
    K: Serialize + Ord + Clone,
    V: Serialize,
{
    let mut entries: Vec<&(K, V)> = placed(pages).map(|(_, entry)| entry).collect();
    entries.sort_by_cached_key(|(key, _)| key.clone());
    entries
        .into_iter()
        .try_for_each(|entry| give(&keys::record(kind, name(&entry.0)), &codec::encode(entry)))
}

impl Frozen {
    /// Passes every record to `give`, in the order of their keys.
    pub fn each_record<E>(
        &self,
        mut give: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        give(&keys::clock(), &codec::encode(&self.clock))?;
        each_of(
            &self.skus,
            Kind::Sku,
            |sku| sku.as_str().as_bytes(),
            &mut give,
        )?;
        each_of(
            &self.reservations,
            Kind::Reservation,
            |id| id.as_bytes(),
            &mut give,
        )?;
        each_of(&self.outcomes, Kind::Outcome, |id| id.as_bytes(), &mut give)?;
        // The following are absent while unused, so that the hash of an older ledger stays the same.
        if self.settings != Settings::default() {
            let key = keys::record(Kind::Settings, &[]);
            give(&key, &codec::encode(&self.settings))?;
        }
        each_of(&self.notes, Kind::Note, |name| name.as_bytes(), &mut give)?;
        if self.floor != LogTime::default() {
            give(&keys::record(Kind::Floor, &[]), &codec::encode(&self.floor))?;
        }
        if self.watermark != LogTime::default() {
            let key = keys::record(Kind::Watermark, &[]);
            give(&key, &codec::encode(&self.watermark))?;
        }
        Ok(())
    }

    pub fn state_hash(&self) -> String {
        let mut hasher = RecordHasher::default();
        let hashed: Result<(), Infallible> = self.each_record(|key, value| {
            hasher.add(key, value);
            Ok(())
        });
        let Ok(()) = hashed;
        hasher.finish()
    }
}

/// Hashes records, with the lengths of their parts.
#[derive(Default)]
pub(crate) struct RecordHasher(blake3::Hasher);

impl RecordHasher {
    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.0.update(&(key.len() as u64).to_be_bytes());
        self.0.update(key);
        self.0.update(&(value.len() as u64).to_be_bytes());
        self.0.update(value);
    }

    pub(crate) fn finish(&self) -> String {
        self.0.finalize().to_hex().to_string()
    }
}

pub(crate) fn decoded<T: DeserializeOwned>(key: &[u8], value: &[u8]) -> Result<T, RecordError> {
    codec::decode(value).map_err(|source| RecordError::Malformed {
        key: key.to_vec(),
        source,
    })
}

/// Builds a ledger from records with distinct keys.
#[derive(Default)]
pub struct RecordLoader {
    clock: LogTime,
    skus: Loader<Sku, SkuStock>,
    reservations: Loader<ReservationId, StoredReservation>,
    outcomes: Loader<Uuid, IdempotencyRecord>,
    settings: Settings,
    notes: Loader<Uuid, Note>,
    floor: LogTime,
    watermark: LogTime,
}

impl RecordLoader {
    pub fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), RecordError> {
        match keys::kind(key) {
            Some(Kind::Clock) => self.clock = decoded(key, value)?,
            Some(Kind::Sku) => self.skus.push(decoded(key, value)?),
            Some(Kind::Reservation) => self.reservations.push(decoded(key, value)?),
            Some(Kind::Outcome) => self.outcomes.push(decoded(key, value)?),
            Some(Kind::Settings) => self.settings = decoded(key, value)?,
            Some(Kind::Note) => self.notes.push(decoded(key, value)?),
            Some(Kind::Floor) => self.floor = decoded(key, value)?,
            Some(Kind::Watermark) => self.watermark = decoded(key, value)?,
            None => return Err(RecordError::UnknownKey(key.to_vec())),
        }
        Ok(())
    }

    /// Returns the complete ledger.
    pub fn finish(self) -> Inventory {
        let mut state = Inventory {
            clock: self.clock,
            skus: self.skus.finish(),
            reservations: self.reservations.finish(),
            outcomes: self.outcomes.finish(),
            settings: self.settings,
            notes: Notes::new(self.notes.finish(), self.floor),
            watermark: self.watermark,
            ..Inventory::default()
        };
        // No checkpoint has these pages.
        state.mark_all();
        state.rebuild();
        state
    }
}
