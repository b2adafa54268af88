//! The state of this feature's routes and jobs.

use inventory_api::InventoryClient;

use crate::{OrderStore, StateStore, payment::settlement::Settlement};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub orders: OrderStore,
    pub states: StateStore,
    pub inventory: InventoryClient,
    pub settlement: Settlement,
}
