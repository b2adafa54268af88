//! The ledger as pages for the checkpoint. A page has many entries, because sled is faster with a
//! few large values.

use std::sync::Arc;

use serde::{Serialize, de::DeserializeOwned};
use storefront_types::{ReservationId, Sku};
use uuid::Uuid;

use super::{
    codec,
    command::LogTime,
    keys::{self, Kind},
    levels::SkuStock,
    notes::{Note, Notes},
    records::{RecordError, decoded},
    settings::Settings,
    state::{IdempotencyRecord, Inventory},
    stored_reservation::StoredReservation,
    table::{Page, Table},
};

/// The key and the encoded entries of a page.
pub type StoredPage = (Vec<u8>, Vec<u8>);

/// Changed pages that are not encoded yet. It is fast to make this, so the caller may hold the
/// ledger's lock.
#[derive(Debug)]
pub struct ChangedPages {
    clock: LogTime,
    settings: Settings,
    skus: Vec<(u32, Arc<Page<Sku, SkuStock>>)>,
    reservations: Vec<(u32, Arc<Page<ReservationId, StoredReservation>>)>,
    outcomes: Vec<(u32, Arc<Page<Uuid, IdempotencyRecord>>)>,
    notes: Vec<(u32, Arc<Page<Uuid, Note>>)>,
    floor: LogTime,
    watermark: LogTime,
}

fn encoded<K: Serialize, V: Serialize>(
    kind: Kind,
    pages: &[(u32, Arc<Page<K, V>>)],
) -> impl Iterator<Item = StoredPage> {
    pages
        .iter()
        .map(move |(number, page)| (keys::page(kind, *number), codec::encode(&**page)))
}

impl ChangedPages {
    /// Returns true if at most the clock and the settings have changed.
    pub fn is_empty(&self) -> bool {
        self.skus.is_empty()
            && self.reservations.is_empty()
            && self.outcomes.is_empty()
            && self.notes.is_empty()
    }

    pub fn encode(&self) -> impl Iterator<Item = StoredPage> {
        let clock = (keys::page(Kind::Clock, 0), codec::encode(&self.clock));
        let settings = (keys::page(Kind::Settings, 0), codec::encode(&self.settings));
        let skus = encoded(Kind::Sku, &self.skus);
        let reservations = encoded(Kind::Reservation, &self.reservations);
        let floor = (keys::page(Kind::Floor, 0), codec::encode(&self.floor));
        let watermark = codec::encode(&self.watermark);
        let watermark = (keys::page(Kind::Watermark, 0), watermark);
        [clock, settings, floor, watermark]
            .into_iter()
            .chain(skus)
            .chain(reservations)
            .chain(encoded(Kind::Outcome, &self.outcomes))
            .chain(encoded(Kind::Note, &self.notes))
    }
}

fn table<K, V>(pages: &[StoredPage], kind: Kind) -> Result<Table<K, V>, RecordError>
where
    K: Ord + Clone + DeserializeOwned,
    V: Clone + DeserializeOwned,
{
    let mut numbered = Vec::new();
    for (key, value) in pages
        .iter()
        .filter(|(key, _)| keys::kind(key) == Some(kind))
    {
        let number = keys::page_number(key).ok_or_else(|| RecordError::UnknownKey(key.clone()))?;
        numbered.push((number, decoded::<Page<K, V>>(key, value)?));
    }
    Ok(Table::from_pages(numbered))
}

fn single<T: Default + DeserializeOwned>(
    pages: &[StoredPage],
    kind: Kind,
) -> Result<T, RecordError> {
    let page = pages.iter().find(|(key, _)| keys::kind(key) == Some(kind));
    page.map_or_else(|| Ok(T::default()), |(key, value)| decoded(key, value))
}

impl Inventory {
    /// Makes the next call of [`Self::take_changes`] return the whole ledger.
    pub(crate) fn mark_all(&mut self) {
        self.skus.mark_all();
        self.reservations.mark_all();
        self.outcomes.mark_all();
        self.notes.table.mark_all();
    }

    /// The changes since the last call.
    pub fn take_changes(&mut self) -> ChangedPages {
        ChangedPages {
            clock: self.clock,
            settings: self.settings.clone(),
            skus: self.skus.take_changed(),
            reservations: self.reservations.take_changed(),
            outcomes: self.outcomes.take_changed(),
            notes: self.notes.table.take_changed(),
            floor: self.notes.floor,
            watermark: self.watermark,
        }
    }

    /// Builds a ledger from all of its pages.
    pub fn from_pages(pages: &[StoredPage]) -> Result<Self, RecordError> {
        let mut state = Self {
            clock: single(pages, Kind::Clock)?,
            settings: single(pages, Kind::Settings)?,
            skus: table(pages, Kind::Sku)?,
            reservations: table(pages, Kind::Reservation)?,
            outcomes: table(pages, Kind::Outcome)?,
            notes: Notes::new(table(pages, Kind::Note)?, single(pages, Kind::Floor)?),
            watermark: single(pages, Kind::Watermark)?,
            ..Self::default()
        };
        state.rebuild();
        Ok(state)
    }
}
