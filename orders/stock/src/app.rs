//! The state of this feature's routes and jobs.

use catalog_api::CatalogClient;
use inventory_api::InventoryClient;
use orders_db::Connections;
use orders_records::StateStore;
use orders_settings::BusinessStore;

use crate::{
    digital::Digital,
    history::StockHistory,
    incoming::{Deliveries, Receipts},
    shelf::ShelfReader,
};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub sql: Connections,
    pub inventory: InventoryClient,
    pub catalog: CatalogClient,
    pub business: BusinessStore,
    pub states: StateStore,
    pub digital: Digital,
    pub stock: StockHistory,
    pub incoming: Deliveries,
    pub receipts: Receipts,
}

impl App {
    pub(crate) fn shelves(&self) -> ShelfReader {
        ShelfReader {
            sql: self.sql.clone(),
            inventory: self.inventory.clone(),
        }
    }
}
