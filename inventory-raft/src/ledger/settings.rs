//! What operators have decided about the cluster. It changes no decision about stock.

use std::collections::BTreeSet;

use inventory_api::OutcomeCode;
use serde::{Deserialize, Serialize};

use super::command::{LogTime, Setting};

/// More regions than any shop has.
const MAX_DRAINED: usize = 64;

/// Snapshots have this record only if it differs from the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub drained: BTreeSet<String>,
    /// The region that keeps the leader.
    pub pinned_leader: Option<String>,
    /// The clock of the snapshot from which the cluster was restored, until it is reconciled.
    pub restored_at: Option<LogTime>,
}

impl Settings {
    pub(super) fn change(&mut self, setting: &Setting) -> OutcomeCode {
        match setting {
            Setting::Drain(_) if self.drained.len() >= MAX_DRAINED => return OutcomeCode::Overflow,
            Setting::Drain(region) => _ = self.drained.insert(region.clone()),
            Setting::Undrain(region) => _ = self.drained.remove(region),
            Setting::PinLeader(region) => self.pinned_leader.clone_from(region),
            Setting::Reconciled => self.restored_at = None,
            // The state keeps it beside the settings.
            Setting::Watermark(_) => {}
        }
        OutcomeCode::Ok
    }
}
