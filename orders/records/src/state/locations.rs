//! Parcels from one of an order's locations.

use orders_outbox::{Units, UnitsAt};
use storefront_types::LocationId;

use super::{LineState, OrderState};
use crate::{
    command::{Change, Command, Refused},
    places,
};

impl OrderState {
    /// The allocated units that have not left.
    fn waiting(&self) -> Vec<UnitsAt> {
        let allocated = self.allocated.as_deref().unwrap_or_default();
        let lines = self.lines.iter().flat_map(|line| {
            let known = places::of_sku(allocated, &line.sku);
            places::units_at(&line.sku, places::remaining(&known, line.left(), None))
        });
        lines.collect()
    }

    pub(super) fn ship(&mut self, lines: &[Units]) {
        let waiting = self.waiting();
        for Units { sku, quantity } in lines {
            let leaving = places::first(places::of_sku(&waiting, sku).iter(), *quantity);
            self.shipped_from.extend(places::units_at(sku, leaving));
        }
        self.each(lines, |line, units| line.shipped += units);
    }

    /// Limits a parcel to the units at `location`. Refuses others if the command names them.
    pub(super) fn only_from(
        &self,
        location: &LocationId,
        command: &Command,
        mut change: Option<Change>,
    ) -> Result<Option<Change>, Refused> {
        let (Command::Ship { lines: named, .. }, Some(Change::Shipped { lines, .. })) =
            (command, &mut change)
        else {
            return Ok(change);
        };
        let mut elsewhere = self.waiting();
        elsewhere.retain(|units| units.location != *location);
        let mut refused = None;
        for units in lines.iter_mut() {
            // Units whose origin nobody knows may be anywhere.
            let line = self.lines.iter().find(|line| line.sku == units.sku);
            let possible = line.map_or(0, LineState::left)
                - places::units(&places::of_sku(&elsewhere, &units.sku));
            if units.quantity > possible {
                refused = Some(Refused::TooMany {
                    sku: units.sku.clone(),
                    requested: units.quantity,
                    possible,
                });
                units.quantity = possible;
            }
        }
        lines.retain(|units| units.quantity > 0);
        match refused {
            Some(refused) if !named.is_empty() || lines.is_empty() => Err(refused),
            _ => Ok(change),
        }
    }

    /// Units leave from the first location of their line. Returns the allocation that puts `location`
    /// first, unless it is first already.
    pub(crate) fn with_first(&self, location: &LocationId) -> Option<Change> {
        let waiting = self.waiting();
        let mut lines = waiting.clone();
        for line in lines.chunk_by_mut(|a, b| a.sku == b.sku) {
            line.sort_by_key(|units| units.location != *location);
        }
        (lines != waiting).then_some(Change::Allocated { lines })
    }
}
