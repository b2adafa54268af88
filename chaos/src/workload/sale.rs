//! A flash sale: from one moment on, all shoppers want the same product, and there are few units.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Context;
use deploy_api::Topology;
use inventory_api::{Consistency, InventoryClient};
use storefront_types::{CallContext, Sku};
use uuid::Uuid;

use super::{
    catalogue::Offer,
    test_products::{self, Kind},
};

#[derive(Debug)]
pub struct Sale {
    pub(super) offer: Offer,
    /// Units when the sale opens.
    pub units: u64,
    client: InventoryClient,
    open: AtomicBool,
}

fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

impl Sale {
    /// Creates a test product for the sale.
    pub async fn of(topology: &Topology, units: u64) -> anyhow::Result<Self> {
        let offer = test_products::create(topology, &[Kind::Sale])
            .await
            .context("cannot create the test product of the sale")?
            .remove(0);
        Ok(Self {
            offer,
            units,
            client: topology.inventory()?,
            open: AtomicBool::new(false),
        })
    }

    pub fn sku(&self) -> &Sku {
        &self.offer.sku
    }

    pub(super) fn is_open(&self) -> bool {
        self.open.load(Ordering::Acquire)
    }

    /// Sets the stock to the units of the sale, and opens it.
    pub async fn open(&self) -> anyhow::Result<()> {
        test_products::set_available(&self.client, self.sku(), self.units).await?;
        self.open.store(true, Ordering::Release);
        Ok(())
    }

    /// Unsold units.
    pub async fn left(&self) -> anyhow::Result<u64> {
        let stock = self
            .client
            .stock(&context(), self.sku(), Consistency::Linearizable)
            .await?;
        Ok(stock.map(|stock| stock.available()).unwrap_or_default())
    }
}
