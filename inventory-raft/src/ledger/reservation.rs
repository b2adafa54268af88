//! A reservation and its history.

use bytes::Bytes;
use inventory_api::{Allocation, ChangeKind, MovementKind, OutcomeCode, ReservationState};
use serde::{Deserialize, Serialize};
use storefront_types::Sku;

use super::{
    command::LogTime,
    few::{Few, Versions},
    outcome::{Outcome, OutcomeLine},
};

/// One SKU of a reservation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReservedLine {
    pub sku: Sku,
    pub allocations: Few<Allocation>,
}

impl ReservedLine {
    pub fn quantity(&self) -> u64 {
        self.allocations.iter().map(|part| part.quantity).sum()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservation {
    /// Identifies the content of the command. A repeated command must have the same content.
    pub fingerprint: [u8; 16],
    pub state: ReservationState,
    pub lines: Few<ReservedLine>,
    /// Each change with its time, and the new version of each line's SKU.
    pub changes: Few<(ChangeKind, LogTime, Versions)>,
    /// When the reservation expires, unless it is confirmed. If it is acknowledged and has a memo:
    /// when that goes.
    pub expires_at: LogTime,
    /// The ledger keeps the memo until the reservation is released or expired, or until a while
    /// after its acknowledgement. Most reservations have none, so it is in a box.
    pub memo: Option<Box<Bytes>>,
}

impl Reservation {
    /// The outcome of the command that made this reservation. The first expiry comes from the
    /// command's `ttl_ms`, because `Extend` changes `expires_at`.
    pub(crate) fn first_outcome(&self, ttl_ms: Option<u64>) -> Outcome {
        let first = self.changes.first();
        let versions = first.map_or(&[][..], |(_, _, versions)| versions);
        let expires_at = first
            .zip(ttl_ms)
            .map(|((_, made_at, _), ttl_ms)| made_at.plus_ms(ttl_ms));
        Outcome {
            expires_at,
            ..self.outcome(OutcomeCode::Ok, versions)
        }
    }

    /// The outcome of the newest change of this kind.
    pub(crate) fn outcome_of(&self, kind: ChangeKind) -> Outcome {
        let versions = self
            .changes
            .iter()
            .rev()
            .find(|(change, ..)| *change == kind);
        self.outcome(
            OutcomeCode::Ok,
            versions.map_or(&[][..], |(_, _, versions)| versions),
        )
    }

    fn outcome(&self, code: OutcomeCode, versions: &[u64]) -> Outcome {
        let lines = self.lines.iter().enumerate().map(|(at, line)| OutcomeLine {
            sku: line.sku.clone(),
            version: versions.get(at).copied().unwrap_or_default(),
            allocations: line.allocations.clone(),
            shortage: None,
        });
        Outcome::with_lines(code, lines.collect())
    }

    /// Returns true if the reservation cannot change any more.
    pub(crate) fn is_settled(&self) -> bool {
        matches!(
            self.state,
            ReservationState::Acknowledged | ReservationState::Released | ReservationState::Expired
        )
    }

    /// The time of the last change.
    pub(crate) fn settled_at(&self) -> LogTime {
        self.changes
            .last()
            .map(|(_, at, _)| *at)
            .unwrap_or_default()
    }

    pub fn confirmed_at(&self) -> Option<LogTime> {
        let confirmed = |change: &&(ChangeKind, LogTime, Versions)| {
            matches!(change.0, ChangeKind::Purchased | ChangeKind::Confirmed)
        };
        self.changes.iter().find(confirmed).map(|(_, at, _)| *at)
    }
}

/// How a change of a reservation moves its units: the kind of movement, and the signs for `on_hand`
/// and `reserved`.
pub(super) fn effect(change: ChangeKind) -> Option<(MovementKind, i64, i64)> {
    match change {
        ChangeKind::Reserved => Some((MovementKind::Reserved, 0, 1)),
        ChangeKind::Purchased => Some((MovementKind::Purchased, -1, 0)),
        ChangeKind::Confirmed => Some((MovementKind::Confirmed, -1, -1)),
        ChangeKind::Released => Some((MovementKind::Released, 0, -1)),
        ChangeKind::Expired => Some((MovementKind::Expired, 0, -1)),
        ChangeKind::Extended | ChangeKind::Acknowledged => None,
    }
}

/// The versions of a line's SKU after each movement of its units, oldest first.
pub(super) fn recorded_versions(found: &Reservation, line: usize) -> impl Iterator<Item = u64> {
    let moved = found
        .changes
        .iter()
        .filter(|(change, ..)| effect(*change).is_some());
    moved.filter_map(move |(.., versions)| versions.get(line).copied())
}
