//! Tracking numbers of parcels that have left. Pure.

use super::OrderState;
use crate::command::{Change, Refused};

impl OrderState {
    /// `None`: the parcel has this number already.
    pub(super) fn track(
        &self,
        number: u32,
        carrier: Option<&str>,
        tracking: &str,
    ) -> Result<Option<Change>, Refused> {
        let parcel = self.parcels.iter().find(|parcel| parcel.number == number);
        let parcel = parcel.ok_or(Refused::UnknownParcel { parcel: number })?;
        let carrier = carrier.unwrap_or(&parcel.carrier);
        if parcel.carrier == carrier && parcel.tracking.as_deref() == Some(tracking) {
            return Ok(None);
        }
        if parcel.delivered_at.is_some() {
            return Err(self.not_now("track"));
        }
        Ok(Some(Change::Tracked {
            parcel: number,
            carrier: carrier.to_owned(),
            tracking: tracking.to_owned(),
        }))
    }

    /// The last parcel of an order that has left completely, unless it has another tracking number.
    pub fn parcel_for(&self, tracking: &str) -> Option<u32> {
        let parcel = self.parcels.last()?;
        let has_left = self.lines.iter().all(|line| line.left() == 0);
        let is_free = parcel.tracking.as_deref().is_none_or(|own| own == tracking);
        (has_left && is_free).then_some(parcel.number)
    }

    pub(super) fn tracked(&mut self, number: u32, carrier: &str, tracking: &str) {
        let parcels = self.parcels.iter_mut();
        for parcel in parcels.filter(|parcel| parcel.number == number) {
            carrier.clone_into(&mut parcel.carrier);
            parcel.tracking = Some(tracking.to_owned());
        }
    }
}
