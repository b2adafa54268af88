//! What operators have decided about the cluster. It changes no decision about stock.

use std::collections::BTreeSet;

use inventory_api::OutcomeCode;
use serde::{Deserialize, Serialize};

use super::{
    command::{LogTime, Setting},
    state::Inventory,
};

/// More regions than any shop has.
const MAX_DRAINED: usize = 64;

/// Snapshots have this record only if it differs from the default, so that earlier releases can read
/// all others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub drained: BTreeSet<String>,
    /// The region that keeps the leader.
    pub pinned_leader: Option<String>,
    /// The clock of the snapshot from which the cluster was restored, until it is reconciled.
    pub restored_at: Option<LogTime>,
}

impl Inventory {
    pub(super) fn configure(&mut self, setting: &Setting) -> OutcomeCode {
        let settings = &mut self.settings;
        match setting {
            Setting::Drain(_) if settings.drained.len() >= MAX_DRAINED => {
                return OutcomeCode::Overflow;
            }
            Setting::Drain(region) => _ = settings.drained.insert(region.clone()),
            Setting::Undrain(region) => _ = settings.drained.remove(region),
            Setting::PinLeader(region) => settings.pinned_leader.clone_from(region),
            Setting::Reconciled => settings.restored_at = None,
            Setting::Watermark(at) => self.watermark = self.watermark.max(*at),
        }
        OutcomeCode::Ok
    }
}
