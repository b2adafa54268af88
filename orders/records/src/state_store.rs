//! The store of order states. Each module that reads or changes them adds its methods.

use std::sync::Arc;

use inventory_api::InventoryClient;
use orders_db::Connections;
use tokio::sync::Notify;

/// Cheap to clone.
#[derive(Clone)]
pub struct StateStore {
    pub sql: Connections,
    /// Wakes the recovery after a change that leaves effects to do.
    pub wanted: Arc<Notify>,
    /// Without it, the store refunds no gift card that has a balance.
    pub(crate) inventory: Option<InventoryClient>,
}

impl StateStore {
    pub fn new(sql: Connections) -> Self {
        Self {
            sql,
            wanted: Arc::new(Notify::new()),
            inventory: None,
        }
    }

    pub fn with_inventory(self, inventory: InventoryClient) -> Self {
        Self {
            inventory: Some(inventory),
            ..self
        }
    }
}
