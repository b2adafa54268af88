//! The state of this feature's routes and jobs.

use catalog_api::CatalogClient;
use inventory_api::InventoryClient;
use orders_checkout::{Checkouts, Sessions};
use orders_db::Connections;
use orders_finance::Documents;
use orders_records::{OrderLinks, OrderStore, Settlement, StateStore};
use orders_settings::{BusinessStore, SettingStore};
use orders_stock::{Digital, ShelfReader};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub sql: Connections,
    pub inventory: InventoryClient,
    pub catalog: CatalogClient,
    pub sessions: Sessions,
    pub states: StateStore,
    pub orders: OrderStore,
    pub links: OrderLinks,
    pub settings: SettingStore,
    pub business: BusinessStore,
    pub documents: Documents,
    pub digital: Digital,
    pub settlement: Settlement,
    pub checkouts: Checkouts,
}

impl App {
    pub(crate) fn shelves(&self) -> ShelfReader {
        ShelfReader {
            sql: self.sql.clone(),
            inventory: self.inventory.clone(),
        }
    }
}
