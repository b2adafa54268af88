//! What all shoppers and staff of a run share.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, PoisonError},
};

use guarantees::Units;
use time::OffsetDateTime;
use uuid::Uuid;

use super::{Meter, Sale, assistant::Assistant, catalogue::Offer, codes::Codes};
use crate::history::{ShopLine, Writer};

/// Staff work on few of the orders. Older ones stay as they are.
const MAX_QUEUED_ORDERS: usize = 16;

#[derive(Debug)]
pub(super) struct Shop {
    pub(super) http: reqwest::Client,
    /// `host:port` and region.
    pub(super) edges: Vec<(String, String)>,
    pub(super) offers: Vec<Offer>,
    /// While the sale is open, all shoppers want its product.
    pub(super) sale: Option<Arc<Sale>>,
    pub(super) assistant: Option<Assistant>,
    /// `host:port` of the test payment provider, if orders need a payment.
    pub(super) provider: Option<String>,
    /// `host:port` of the mailbox that gets the sign-in codes.
    pub(super) mailbox: Option<String>,
    pub(super) codes: Codes,
    pub(super) to_ship: OrderQueue,
    /// Orders with the product of the stockroom.
    pub(super) to_pick: OrderQueue,
    pub(super) writer: Writer<ShopLine>,
    pub(super) meter: Arc<Meter>,
    /// When the run began, by the system clock.
    pub(super) began_at: OffsetDateTime,
}

impl Shop {
    /// Only the stockroom ships and counts this product. It does not sell out.
    pub(super) fn shelved(&self) -> &Offer {
        &self.offers[self.offers.len() - 1]
    }

    /// Hands an order that its shopper keeps to the staff.
    pub(super) fn fulfil(&self, order: Uuid, mut lines: Units, awaits_parcel: bool) {
        if let Some(line) = lines.remove_entry(self.shelved().sku.as_str()) {
            self.to_pick.push(order, Units::from([line]));
        }
        if awaits_parcel && !lines.is_empty() {
            self.to_ship.push(order, lines);
        }
    }

    pub(super) fn since_began(&self, at: OffsetDateTime) -> u64 {
        u64::try_from((at - self.began_at).whole_nanoseconds()).unwrap_or_default()
    }
}

/// The newest orders, with their lines.
#[derive(Debug, Default)]
pub(super) struct OrderQueue(Mutex<VecDeque<(Uuid, Units)>>);

impl OrderQueue {
    pub(super) fn push(&self, order: Uuid, lines: Units) {
        let mut orders = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if orders.len() == MAX_QUEUED_ORDERS {
            orders.pop_front();
        }
        orders.push_back((order, lines));
    }

    pub(super) fn pop(&self) -> Option<(Uuid, Units)> {
        let mut orders = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        orders.pop_front()
    }
}
