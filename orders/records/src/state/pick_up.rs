//! Orders that their shoppers pick up, or that need no shipping. Pure.

use orders_api::PICKED_UP;
use orders_outbox::Units;
use time::OffsetDateTime;

use super::{LineState, OrderState, Parcel};
use crate::command::{Change, Refused};

impl OrderState {
    /// The goods can wait for the shopper.
    pub(super) fn may_be_picked_up(&self) -> bool {
        self.is_picked_up && self.may_pack()
    }

    fn ends_with_hand_over(&self) -> bool {
        self.is_picked_up || self.has_no_shipping
    }

    /// The open units of the shop's own services, in an order whose other goods are shipped.
    pub fn services_to_hand_over(&self) -> Vec<Units> {
        let is_due = |line: &&LineState| {
            let is_service = !line.needs_shipping && !line.supply.is_digital();
            let is_own = self.sub_orders.is_empty() || line.sku.seller().is_none();
            is_service && is_own && line.left() > 0 && !self.ends_with_hand_over()
        };
        let units = |line: &LineState| Units {
            sku: line.sku.clone(),
            quantity: line.left(),
        };
        self.lines.iter().filter(is_due).map(units).collect()
    }

    pub(super) fn has_units_to_hand_over(&self) -> bool {
        match self.ends_with_hand_over() {
            true => self.has_units_to_pack(),
            false => !self.services_to_hand_over().is_empty(),
        }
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
        if is_begun && !self.has_units_to_hand_over() {
            return Ok(None);
        }
        self.check("hand-over")?;
        Ok(Some(Change::HandedOver {
            parcel: self.next_parcel(),
            // Without such services, these are all units.
            lines: self.to_pack(&self.services_to_hand_over())?,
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
