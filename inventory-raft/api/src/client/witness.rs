//! Remembers the highest committed log position, and shows it to the leader with each command.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use http::{HeaderMap, HeaderValue};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{Called, ClientError, InventoryClient};
use crate::{LogPosition, POSITION_HEADER, SEEN_HEADER};

#[derive(Debug, Default)]
pub(super) struct Witness {
    known: Mutex<Known>,
    /// The owner has tried to read its stored position.
    is_started: CancellationToken,
}

#[derive(Debug, Default)]
struct Known {
    /// The highest position in a response.
    seen: Option<LogPosition>,
    /// It cannot replace `seen`, or be replaced by it: a cluster that went back may have passed it.
    stored: Option<LogPosition>,
    /// A leader has found `stored` in its log.
    is_stored_checked: bool,
    /// How often an operator has declared all earlier positions void.
    resets: Option<u64>,
}

/// What one request has shown.
pub(super) struct Shown {
    positions: Vec<LogPosition>,
    resets: Option<u64>,
}

impl Known {
    fn unchecked(&self) -> Option<&LogPosition> {
        self.stored.as_ref().filter(|_| !self.is_stored_checked)
    }

    fn positions(&self) -> impl Iterator<Item = &LogPosition> {
        self.seen.iter().chain(self.unchecked())
    }

    fn shown(&self) -> Shown {
        Shown {
            positions: self.positions().cloned().collect(),
            resets: self.resets,
        }
    }

    fn recall(&mut self, stored: Option<LogPosition>, resets: u64) {
        if self.resets.replace(resets).is_some_and(|old| old != resets) {
            self.seen = None;
        }
        if self.stored != stored {
            self.stored = stored;
            self.is_stored_checked = false;
        }
    }

    /// Responses arrive in any order, and each speaks only of what its request has shown.
    fn note(&mut self, shown: &Shown, answer: LogPosition) {
        if shown.resets != self.resets {
            return;
        }
        let was_shown = |position| shown.positions.contains(position);
        if !answer.is_lost && self.stored.as_ref().is_some_and(was_shown) {
            self.is_stored_checked = true;
        }
        let order = |of: &LogPosition| (of.term, of.leader, of.index);
        let replaces = self.seen.as_ref().is_none_or(|seen| match seen.is_lost {
            true => was_shown(seen),
            false => {
                answer.is_lost
                    || seen.cluster_id != answer.cluster_id
                    || order(seen) < order(&answer)
            }
        });
        if replaces {
            self.seen = Some(answer);
        }
    }
}

impl Witness {
    fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn show(&self, request: &mut HeaderMap) -> Shown {
        let shown = self.lock().shown();
        let json = serde_json::to_vec(&shown.positions).unwrap_or_default();
        if let Ok(value) = HeaderValue::from_bytes(&json) {
            request.insert(SEEN_HEADER, value);
        }
        shown
    }

    /// A response may have no position.
    pub(super) fn note(&self, shown: &Shown, response: &HeaderMap) {
        let json = response.get(POSITION_HEADER).map(HeaderValue::as_bytes);
        if let Some(answer) = json.and_then(|json| serde_json::from_slice(json).ok()) {
            self.lock().note(shown, answer);
        }
    }

    pub(super) fn has_seen(&self, cluster_id: &str) -> bool {
        let known = self.lock();
        known.positions().any(|seen| seen.cluster_id == cluster_id)
    }
}

impl InventoryClient {
    /// Makes a client that sells nothing once the cluster lacks a committed entry that it has seen.
    /// Its sales wait for [`Self::start_selling`].
    #[must_use]
    pub fn with_witness(self) -> Self {
        let witness = Some(Arc::default());
        Self { witness, ..self }
    }

    /// Adds a position that this or another process has stored. A change of `resets` makes the client
    /// forget all others.
    pub fn recall(&self, stored: Option<LogPosition>, resets: u64) {
        if let Some(witness) = &self.witness {
            witness.lock().recall(stored, resets);
        }
    }

    /// Call it after the first attempt to [recall](Self::recall) a position.
    pub fn start_selling(&self) {
        if let Some(witness) = &self.witness {
            witness.is_started.cancel();
        }
    }

    /// The position that may replace the stored one.
    pub fn position_to_store(&self) -> Option<LogPosition> {
        let known = self.witness.as_ref()?.lock();
        let seen = known.seen.clone();
        seen.filter(|seen| seen.is_lost || known.unchecked().is_none())
    }

    /// The committed entry that the cluster has lost.
    pub fn lost_position(&self) -> Option<LogPosition> {
        let known = self.witness.as_ref()?.lock();
        known.positions().find(|seen| seen.is_lost).cloned()
    }

    /// The next leader may ignore positions.
    pub(super) async fn may_sell(&self) -> Called<()> {
        let Some(witness) = &self.witness else {
            return Ok(());
        };
        let began = std::time::Instant::now();
        let is_started = witness.is_started.is_cancelled()
            || (timeout(self.deadline, witness.is_started.cancelled()).await).is_ok();
        if is_started && self.lost_position().is_none() {
            return Ok(());
        }
        let waited = began.elapsed();
        Err(ClientError::NotExecuted { waited })
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn at(term: u64, index: u64) -> LogPosition {
        LogPosition {
            cluster_id: "shop".to_owned(),
            term,
            leader: 1,
            index,
            process: Uuid::nil(),
            watermark_ms: 0,
            is_lost: false,
        }
    }

    fn lost(term: u64, index: u64) -> LogPosition {
        LogPosition {
            is_lost: true,
            ..at(term, index)
        }
    }

    #[test]
    fn a_late_response_neither_lowers_the_position_nor_ends_a_hold() {
        let mut known = Known::default();
        let early = known.shown();
        known.note(&early, at(2, 9));
        known.note(&early, at(2, 8));
        assert_eq!(known.seen, Some(at(2, 9)));
        known.note(&known.shown(), lost(2, 9));
        known.note(&early, at(3, 20));
        assert_eq!(known.seen, Some(lost(2, 9)));
        // A restored cluster accepts every position.
        known.note(&known.shown(), at(1_000, 5));
        assert_eq!(known.seen, Some(at(1_000, 5)));
    }

    #[test]
    fn a_stored_position_is_shown_until_a_leader_has_checked_it() {
        let mut known = Known::default();
        known.recall(None, 0);
        let early = known.shown();
        known.recall(Some(at(2, 9)), 0);
        known.note(&early, at(3, 20));
        assert_eq!(known.shown().positions, [at(3, 20), at(2, 9)]);
        known.note(&known.shown(), at(3, 21));
        known.recall(Some(at(2, 9)), 0);
        assert_eq!(known.shown().positions, [at(3, 21)]);
    }

    #[test]
    fn a_reset_ends_a_hold_and_a_late_response_does_not_renew_it() {
        let mut known = Known::default();
        known.recall(Some(lost(2, 9)), 0);
        let early = known.shown();
        known.note(&early, lost(2, 9));
        known.recall(None, 1);
        known.note(&early, lost(2, 9));
        assert_eq!(known.shown().positions, []);
    }
}
