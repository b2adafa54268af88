//! The clients for the nodes in `--endpoints`.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use futures_util::{Stream, StreamExt, stream};
use inventory_api::{AdminClient, ClientError, Consistency, InventoryClient, Stock};
use storefront_tls::Tls;
use storefront_types::{CallContext, Sku};
use tokio::sync::Semaphore;
use uuid::Uuid;

/// A change of the membership or a state hash may take 20 s.
const ADMIN_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads in progress. The leader answers many of them together.
const READS: usize = 64;

/// The first read is alone, and each of these many answers lets another one run beside it. Each
/// needs a connection, and on a busy machine 64 handshakes at once would all be too slow.
const ANSWERS_PER_READ: usize = 16;

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) admin: AdminClient,
    /// The client that services also use.
    pub(crate) client: InventoryClient,
    reads: Semaphore,
    answers: AtomicUsize,
}

impl Cluster {
    pub(crate) fn new(endpoints: Vec<String>, tls: Option<&Tls>) -> Self {
        let client = InventoryClient::new(endpoints.clone()).with_tls(tls);
        Self {
            admin: AdminClient::new(endpoints, tls, ADMIN_TIMEOUT),
            client,
            reads: Semaphore::new(1),
            answers: AtomicUsize::new(0),
        }
    }

    /// The current stock of each SKU, in the same order. `None` for an unknown one.
    pub(crate) fn stock_of<'a>(
        &'a self,
        skus: impl Iterator<Item = &'a Sku> + 'a,
    ) -> impl Stream<Item = Result<Option<Stock>, ClientError>> + 'a {
        let read = move |sku: &'a Sku| self.read(sku);
        stream::iter(skus).map(read).buffered(READS)
    }

    async fn read(&self, sku: &Sku) -> Result<Option<Stock>, ClientError> {
        let _turn = self.reads.acquire().await;
        let context = context();
        let asked = self.client.stock(&context, sku, Consistency::Linearizable);
        let stock = asked.await?;
        let answers = self.answers.fetch_add(1, Ordering::Relaxed) + 1;
        if answers.is_multiple_of(ANSWERS_PER_READ) {
            self.reads.add_permits(1);
        }
        Ok(stock)
    }
}

pub(crate) fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}
