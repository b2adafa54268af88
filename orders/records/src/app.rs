//! The state of this feature's routes and jobs.

use inventory_api::InventoryClient;

use crate::{LifeStore, OrderStore, payment::settlement::Till};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub orders: OrderStore,
    pub life: LifeStore,
    pub inventory: InventoryClient,
    pub till: Till,
}
