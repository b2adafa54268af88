//! Gives each read of the provider to one instance of the shop.
//!
//! The inventory decides each id once. All instances ask it for a SKU of their own, which nobody sells,
//! under the id of the read. It refuses the first one for the SKU, and all others for the id.

use std::sync::Arc;

use inventory_api::{ClientError, OutcomeCode, ReserveRequest};
use storefront_service::background_context;
use storefront_types::{ReservationId, Sku};
use uuid::Uuid;

use crate::{checkout::purchase_lines, digest::hash, ports::Inventory};

pub(super) struct Turns {
    inventory: Arc<dyn Inventory>,
    sku: String,
}

impl Turns {
    pub(super) fn new(inventory: Arc<dyn Inventory>) -> Self {
        let sku = format!("(turn-{})", Uuid::new_v4().simple());
        Self { inventory, sku }
    }

    /// Returns whether this instance is the first that asks for the read with this name.
    pub(super) async fn take(&self, read: &str) -> Result<bool, ClientError> {
        let id = hash::<16>(format!("read of the payment provider: {read}"));
        let request = ReserveRequest {
            id: ReservationId::new(Uuid::new_v8(id)),
            lines: purchase_lines(Sku::parse(&self.sku).map(|sku| (sku, 1))),
            ttl_ms: inventory_api::MIN_TTL_MS,
            memo: None,
        };
        let outcome = self
            .inventory
            .reserve(&background_context(), request)
            .await?;
        Ok(outcome.outcome != OutcomeCode::ConflictingDuplicate)
    }
}
