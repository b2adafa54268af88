//! The state of this feature's routes and jobs.

use catalog_api::CatalogClient;
use inventory_api::InventoryClient;
use orders_db::Connections;
use orders_records::StateStore;
use orders_settings::BusinessStore;
use storefront_service::background_context;
use storefront_types::Sku;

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
    /// Those of the SKUs that are on sale as goods that are not digital. A page fits into one request.
    pub(crate) async fn physical(&self, skus: &[Sku]) -> anyhow::Result<Vec<Sku>> {
        if skus.is_empty() {
            return Ok(Vec::new());
        }
        let prices = self.catalog.prices(&background_context(), skus).await?;
        let quotes = prices.quotes.into_iter();
        let physical = quotes.filter(|quote| !quote.attributes.supply.is_digital());
        Ok(physical.map(|quote| quote.sku).collect())
    }

    pub(crate) fn shelves(&self) -> ShelfReader {
        ShelfReader {
            sql: self.sql.clone(),
            inventory: self.inventory.clone(),
        }
    }
}
