//! Whether the shopper has seen a copy of a cart. A checkout without a quote buys no other. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use serde::{Deserialize, Serialize};
use storefront_types::Region;

use super::{CartRecord, Decision};

/// The mark of a copy that serves the shopper in the place of the home region's Redis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Away {
    pub home: Region,
    /// The shopper has seen this copy since the home region last wrote it.
    pub(super) is_seen: bool,
}

impl CartRecord {
    /// When the shopper last saw this copy, in milliseconds since the Unix epoch. Older records
    /// have only `priced_at`.
    pub(super) fn seen_at(&self) -> i64 {
        self.seen_at_ms.unwrap_or(self.priced_at * 1_000)
    }

    pub(crate) fn mark_seen(&mut self, at_ms: i64) {
        self.seen_at_ms = Some(at_ms);
        self.seen_before_join_ms = None;
        if let Some(away) = &mut self.away {
            away.is_seen = true;
        }
    }

    pub(crate) fn mark_unseen(&mut self) {
        self.seen_at_ms = Some(0);
        self.seen_before_join_ms = None;
        if let Some(away) = &mut self.away {
            away.is_seen = false;
        }
    }

    /// For a sale that the shopper may not know of.
    pub(crate) fn settle_unseen(&mut self, decision: &Decision) {
        let before = self.id;
        self.settle(decision);
        if self.id != before && !self.lines.is_empty() {
            self.mark_unseen();
        }
    }

    /// Returns whether the home region may have changes that the shopper expects in this copy.
    pub(crate) fn is_away_unseen(&self) -> bool {
        self.away.as_ref().is_some_and(|away| !away.is_seen)
    }

    pub(super) fn go_away(&mut self, home: &Region) {
        self.away.get_or_insert_with(|| Away {
            home: home.clone(),
            is_seen: false,
        });
    }

    /// Makes a row the home region's copy. `is_lost`: Redis had no copy, and may have lost changes.
    pub(super) fn come_home(&mut self, is_lost: bool, now_ms: i64) {
        match self.away.take() {
            Some(Away { is_seen: true, .. }) => self.mark_seen(now_ms),
            _ if is_lost => self.mark_unseen(),
            _ => {}
        }
    }
}
