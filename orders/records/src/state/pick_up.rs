//! Orders that their shoppers pick up, or that need no shipping. Pure.

use orders_outbox::Units;
use time::OffsetDateTime;

use super::{OrderState, Parcel};
use crate::command::{Change, Refused};

/// Stands for the carrier of goods that nobody carried.
const PICKED_UP: &str = "Pick-up";

impl OrderState {
    /// The goods can wait for the shopper.
    pub(super) fn may_be_picked_up(&self) -> bool {
        self.is_picked_up && self.may_pack()
    }

    pub(super) fn ends_with_hand_over(&self) -> bool {
        self.is_picked_up || self.has_no_shipping
    }

    pub(super) fn make_ready(&self) -> Result<Option<Change>, Refused> {
        if self.ready_at.is_some() {
            return Ok(None);
        }
        self.check("ready")?;
        Ok(Some(Change::Ready))
    }

    pub(super) fn hand_over(&self) -> Result<Option<Change>, Refused> {
        let is_begun = self
            .parcels
            .iter()
            .any(|parcel| parcel.carrier == PICKED_UP);
        if self.ends_with_hand_over() && is_begun && !self.has_units_to_pack() {
            return Ok(None);
        }
        self.check("hand-over")?;
        Ok(Some(Change::HandedOver {
            parcel: self.next_parcel(),
            lines: self.to_pack(&[])?,
        }))
    }

    /// Goods that the shopper picked up are a parcel that arrived at once, so that they can come
    /// back like others.
    pub(super) fn handed_over(&mut self, number: u32, lines: &[Units], at: OffsetDateTime) {
        self.ship(lines);
        self.parcels.push(Parcel {
            number,
            carrier: PICKED_UP.to_owned(),
            tracking: None,
            lines: lines.to_vec(),
            shipped_at: at,
            delivered_at: Some(at),
        });
    }
}
