//! A reservation in memory. One that is settled and has no memo never changes again, so the ledger
//! keeps only its encoding. Files and hashes are the same for both forms.

use std::{borrow::Cow, sync::OnceLock};

use inventory_api::ReservationState;
use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::SerializeTuple};

use super::reservation::Reservation;

/// The encoding of an order with two lines.
pub(super) const USUAL_PACKED_BYTES: usize = 96;

#[derive(Clone, Debug)]
pub(crate) struct StoredReservation {
    /// Empty while the reservation can change.
    packed: Box<[u8]>,
    /// Always set if `packed` is empty.
    unpacked: OnceLock<Box<Reservation>>,
}

impl From<Reservation> for StoredReservation {
    fn from(reservation: Reservation) -> Self {
        let is_final = reservation.is_settled() && reservation.memo.is_none();
        let pack = || {
            let mut bytes = Vec::with_capacity(256);
            postcard::to_extend(&reservation, &mut bytes).map(|()| bytes)
        };
        match is_final.then(pack) {
            Some(Ok(bytes)) => Self {
                // A copy has exactly the size that it needs.
                packed: bytes.as_slice().into(),
                unpacked: OnceLock::new(),
            },
            _ => Self {
                packed: Box::default(),
                unpacked: Box::new(reservation).into(),
            },
        }
    }
}

impl StoredReservation {
    fn decode<'a, T: Deserialize<'a>>(&'a self) -> T {
        postcard::from_bytes(&self.packed)
            .unwrap_or_else(|error| unreachable!("this process encoded the reservation: {error}"))
    }

    pub(crate) fn read(&self) -> Cow<'_, Reservation> {
        match self.unpacked.get() {
            Some(unpacked) => Cow::Borrowed(unpacked),
            None => Cow::Owned(self.decode()),
        }
    }

    /// Like [`Self::read`], but the decoded form stays in memory until the eviction.
    pub(super) fn unpack(&self) -> &Reservation {
        self.unpacked.get_or_init(|| self.decode())
    }

    /// `None` if the reservation is packed.
    pub(super) fn open(&self) -> Option<&Reservation> {
        self.packed.is_empty().then(|| self.unpack())
    }

    pub(super) fn open_mut(&mut self) -> Option<&mut Reservation> {
        let unpacked = self.unpacked.get_mut()?;
        self.packed.is_empty().then_some(&mut **unpacked)
    }

    pub(super) fn into_reservation(mut self) -> Reservation {
        let unpacked = self.unpacked.take();
        unpacked.map_or_else(|| self.decode(), |unpacked| *unpacked)
    }

    /// Decodes only the first two fields.
    pub(super) fn state(&self) -> ReservationState {
        match self.open() {
            Some(open) => open.state,
            None => self.decode::<([u8; 16], ReservationState)>().1,
        }
    }

    pub(super) fn drop_memo(&mut self) {
        if let Some(open) = self.open_mut() {
            open.memo = None;
            *self = open.clone().into();
        }
    }
}

/// Only for postcard, which writes a tuple of bytes as these bytes.
impl Serialize for StoredReservation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(open) = self.open() {
            return open.serialize(serializer);
        }
        let mut tuple = serializer.serialize_tuple(self.packed.len())?;
        for byte in &self.packed {
            tuple.serialize_element(byte)?;
        }
        tuple.end()
    }
}

impl<'de> Deserialize<'de> for StoredReservation {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Reservation::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use inventory_api::{Allocation, ChangeKind};

    use super::*;
    use crate::ledger::{LogTime, ReservedLine, codec};

    #[test]
    fn an_order_without_its_memo_is_packed_and_keeps_its_format() {
        let line = |sku: &str| ReservedLine {
            sku: sku.parse().unwrap(),
            allocations: [Allocation {
                location: "eu-1".parse().unwrap(),
                quantity: 2,
            }]
            .into(),
        };
        let now = LogTime(1_800_000_000_000);
        let changes = [ChangeKind::Purchased, ChangeKind::Acknowledged];
        let changes = changes.map(|kind| (kind, now, [900, 1_000].into()));
        let mut order = Reservation {
            fingerprint: [200; 16],
            state: ReservationState::Acknowledged,
            lines: [line("LAMP-BLUE-1"), line("CHAIR-OAK-2")].into(),
            changes: changes.into_iter().collect(),
            expires_at: now,
            memo: Some(Box::new(Bytes::from_static(b"address"))),
        };
        let mut stored = StoredReservation::from(order.clone());
        assert_eq!(stored.open(), Some(&order));
        assert_eq!(codec::encode(&stored), codec::encode(&order));

        stored.drop_memo();
        order.memo = None;
        assert_eq!(codec::encode(&stored), codec::encode(&order));
        assert_eq!(stored.state(), order.state);
        assert_eq!(*stored.read(), order);
        assert!(stored.unpacked.get().is_none());
        assert!(size_of::<Option<StoredReservation>>() + stored.packed.len() <= 128);
        assert_eq!(stored.unpack(), &order);
        assert_eq!(stored.open_mut(), None);
    }
}
