//! Measures how long it takes to record all accepted orders in PostgreSQL.

use std::time::{Duration, Instant};

use anyhow::ensure;
use deploy_api::{ProcessKind, Topology};
use inventory_api::InventoryClient;
use storefront_types::CallContext;
use uuid::Uuid;

/// Pause between two polls.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

const LIMIT: Duration = Duration::from_secs(600);

/// Orders on each page while counting.
const PAGE: u32 = 200;

pub(super) struct Backlog {
    pub(super) orders: u64,
    pub(super) took: Duration,
}

impl Backlog {
    pub(super) fn per_s(&self) -> f64 {
        self.orders as f64 / self.took.as_secs_f64()
    }
}

/// Counts the unrecorded orders, and then waits until there are none.
pub(super) async fn recorded(topology: &Topology) -> anyhow::Result<Backlog> {
    let client = InventoryClient::new(topology.http_of(ProcessKind::Inventory));
    let context = CallContext::background(Uuid::new_v4());
    let began = Instant::now();
    let mut orders = 0;
    let mut cursor = None;
    loop {
        let page = client
            .unacknowledged(&context, 0, PAGE, cursor.as_deref())
            .await?;
        orders += page.items.len() as u64;
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    while !client
        .unacknowledged(&context, 0, 1, None)
        .await?
        .items
        .is_empty()
    {
        ensure!(
            began.elapsed() < LIMIT,
            "some orders are not recorded after {LIMIT:?}; see the log of orders"
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(Backlog {
        orders,
        took: began.elapsed(),
    })
}
