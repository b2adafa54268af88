//! The clients for the nodes in `--endpoints`.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::{Duration, Instant},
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

/// The first read is alone, and each of these many quick answers lets another one run beside it.
/// Each needs a connection, and on a busy machine 64 handshakes at once would all be too slow.
const ANSWERS_PER_READ: usize = 16;

/// After a slower answer, one read less runs. The others would only wait at a busy leader, until
/// they fail. From another continent, an answer takes half of this time.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// Time limit for one of many reads with its repetitions. Its failure would end the whole command.
const READ_DEADLINE: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) admin: AdminClient,
    /// The client that services also use.
    pub(crate) client: InventoryClient,
    reads: Semaphore,
    /// Quick answers, less those that a slow one has cancelled.
    quick_answers: AtomicUsize,
}

impl Cluster {
    pub(crate) fn new(endpoints: Vec<String>, tls: Option<&Tls>) -> Self {
        let client = InventoryClient::new(endpoints.clone()).with_tls(tls);
        Self {
            admin: AdminClient::new(endpoints, tls, ADMIN_TIMEOUT),
            client,
            reads: Semaphore::new(1),
            quick_answers: AtomicUsize::new(0),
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
        let turn = self.reads.acquire().await;
        let began = Instant::now();
        let client = self.client.clone().with_deadline(READ_DEADLINE);
        let stock = client
            .stock(&context(), sku, Consistency::Linearizable)
            .await?;
        let change = |change: fn(usize) -> Option<usize>| {
            self.quick_answers
                .try_update(Ordering::Relaxed, Ordering::Relaxed, change)
        };
        if began.elapsed() < PROBE_TIMEOUT {
            let before = change(|count| (count < READS * ANSWERS_PER_READ).then_some(count + 1));
            if before.is_ok_and(|count| (count + 1).is_multiple_of(ANSWERS_PER_READ)) {
                self.reads.add_permits(1);
            }
        } else if let Ok(turn) = turn
            && change(|count| count.checked_sub(ANSWERS_PER_READ)).is_ok()
        {
            turn.forget();
        }
        Ok(stock)
    }
}

pub(crate) fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}
