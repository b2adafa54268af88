//! What the ledger remembers about the requests of checkouts.
//!
//! A note keeps the attempts that were asked before it from buying. Forgetting a note raises the floor,
//! which does the same for all names. So no eviction lets an old attempt buy.

use std::collections::BTreeSet;

use inventory_api::Terms;
use serde::{Deserialize, Serialize};
use storefront_types::ReservationId;
use uuid::Uuid;

use super::{command::LogTime, packed_lines::PackedLines, table::Table};

/// Most notes beside those of keys that have made a reservation, at about 130 bytes each. All nodes
/// must use the same limit.
const MAX_NOTES: usize = 2_000_000;

/// The result of a key. Never change the order of variants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum KeyResult {
    Reservation(ReservationId),
    Short(PackedLines),
    GivenUp,
    /// The key can still buy. Its request was first asked at this time.
    Curable(LogTime),
}

/// Never change the order of fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Note {
    pub(super) at: LogTime,
    /// The name has made a reservation, so [`MAX_NOTES`] does not apply.
    pub(super) lasts: bool,
    pub(super) result: Option<(Terms, KeyResult)>,
}

/// Notes by the name of a request. That of a hold's id says when it was last confirmed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes {
    pub(super) table: Table<Uuid, Note>,
    pub(super) floor: LogTime,
    lasting: BTreeSet<(LogTime, Uuid)>,
    evictable: BTreeSet<(LogTime, Uuid)>,
}

impl Notes {
    pub(super) fn new(table: Table<Uuid, Note>, floor: LogTime) -> Self {
        let queue = |lasts| {
            let notes = table.placed().filter(|(_, (_, note))| note.lasts == lasts);
            notes.map(|(_, (name, note))| (note.at, *name)).collect()
        };
        Self {
            lasting: queue(true),
            evictable: queue(false),
            table,
            floor,
        }
    }

    /// Returns whether a checkout has ever run.
    pub(super) fn is_used(&self) -> bool {
        self.floor > LogTime(0) || !self.lasting.is_empty() || !self.evictable.is_empty()
    }

    pub(super) fn get(&self, name: Uuid) -> Option<&Note> {
        self.table.get(&name)
    }

    /// Returns whether the name has a note of this time or a later one.
    pub(super) fn fences(&self, name: Uuid, asked_at: LogTime) -> bool {
        self.get(name).is_some_and(|note| asked_at <= note.at)
    }

    /// Never lowers the time of the name's note, and keeps its result unless `note` has one.
    pub(super) fn write(&mut self, name: Uuid, mut note: Note) {
        if let Some(old) = self.table.remove(&name) {
            self.queue(old.lasts).remove(&(old.at, name));
            note = Note {
                at: note.at.max(old.at),
                lasts: note.lasts || old.lasts,
                result: note.result.or(old.result),
            };
        }
        self.queue(note.lasts).insert((note.at, name));
        self.table.insert(name, note);
        if self.evictable.len() > MAX_NOTES {
            self.evict_oldest();
        }
    }

    pub(super) fn evict_oldest(&mut self) {
        self.evict(false, LogTime(u64::MAX));
    }

    /// Removes up to `most` notes of each kind that are no later than `until`.
    pub(super) fn evict_until(&mut self, until: LogTime, most: usize) {
        for lasts in [false, true] {
            for _ in 0..most {
                if !self.evict(lasts, until) {
                    break;
                }
            }
        }
    }

    fn evict(&mut self, lasts: bool, until: LogTime) -> bool {
        let queue = self.queue(lasts);
        let Some((at, name)) = queue.first().copied().filter(|(at, _)| *at <= until) else {
            return false;
        };
        queue.pop_first();
        self.table.remove(&name);
        self.floor = self.floor.max(at);
        true
    }

    fn queue(&mut self, lasts: bool) -> &mut BTreeSet<(LogTime, Uuid)> {
        match lasts {
            true => &mut self.lasting,
            false => &mut self.evictable,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_at_any_rate_evict_only_each_other_and_raise_the_floor() {
        let note = |at, lasts| Note {
            at: LogTime(at),
            lasts,
            result: None,
        };
        let mut notes = Notes::default();
        let [key, refused] = [0, 1].map(Uuid::from_u128);
        notes.write(key, note(1, true));
        notes.write(refused, note(2, false));
        // Only the queue counts, and it is built several times faster than the table.
        let others = (1..MAX_NOTES as u128).map(|n| (LogTime(3), Uuid::from_u128(n + 1)));
        notes.evictable.append(&mut others.collect());
        notes.write(Uuid::max(), note(4, false));
        assert_eq!(notes.evictable.len(), MAX_NOTES);
        assert_eq!(notes.get(refused), None);
        assert_eq!(notes.floor, LogTime(2));
        assert!(notes.get(key).is_some());
    }
}
