//! Lets PostgreSQL store new products while the import prepares the next ones.
//!
//! Other connections do not see these products yet. So the import has to wait for them before it
//! looks for one of them, and before it locks or writes anything.

use std::collections::HashSet;

use anyhow::Context;
use catalog_products::{database::query_failed, store::ProductBatch};
use storefront_service::database::Transaction;
use tokio_util::task::AbortOnDropHandle;

#[derive(Default)]
pub(crate) struct WriteBehind {
    task: Option<AbortOnDropHandle<anyhow::Result<()>>>,
    handles: HashSet<String>,
}

impl WriteBehind {
    pub(crate) fn is_busy(&self) -> bool {
        self.task.is_some()
    }

    /// Returns whether this product may not be stored yet.
    pub(crate) fn has(&self, handle: &str) -> bool {
        self.handles.contains(handle)
    }

    /// Begins after the last products, so that all keep the order of their file.
    pub(crate) async fn begin(
        &mut self,
        mut sql: Transaction,
        batch: ProductBatch,
    ) -> anyhow::Result<()> {
        let handles = batch.handles().map(str::to_owned).collect();
        self.finish().await?;
        self.handles = handles;
        self.task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
            let written = batch.write(&mut sql).await;
            written.context("cannot write products")?;
            sql.commit().await.map_err(query_failed)
        })));
        Ok(())
    }

    /// Waits until all products are stored.
    pub(crate) async fn finish(&mut self) -> anyhow::Result<()> {
        self.handles.clear();
        match self.task.take() {
            Some(task) => task.await?,
            None => Ok(()),
        }
    }
}
