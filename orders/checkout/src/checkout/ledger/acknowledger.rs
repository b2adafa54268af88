//! Acknowledges recorded orders to the inventory, in batches.

use std::{sync::Arc, time::Duration};

use inventory_api::{InventoryClient, MAX_BATCH_COMMANDS};
use orders_records::OrderStore;
use storefront_service::jobs::{Job, Jobs};
use storefront_types::ReservationId;
use tokio::sync::{Mutex, mpsc};

/// Time to collect orders for one command.
const COLLECT: Duration = Duration::from_millis(100);

/// Limit of waiting orders. The recovery acknowledges the others.
const QUEUE: usize = 10_000;

/// Without orders, the job shows after this time that it is alive.
const IDLE: Duration = Duration::from_secs(10);

type Queue = Arc<Mutex<mpsc::Receiver<ReservationId>>>;

#[derive(Clone)]
pub struct Acknowledger {
    queue: mpsc::Sender<ReservationId>,
}

impl Acknowledger {
    pub fn start(store: OrderStore, inventory: InventoryClient, jobs: &mut Jobs) -> Self {
        let (queue, orders) = mpsc::channel(QUEUE);
        let state = (store, inventory, Arc::new(Mutex::new(orders)));
        jobs.start(
            "acknowledge",
            "the inventory keeps recorded orders until the recovery acknowledges them",
            &state,
            run,
        );
        Self { queue }
    }

    /// Never waits.
    pub fn recorded(&self, reservation: ReservationId) {
        if self.queue.try_send(reservation).is_err() {
            metrics::counter!("orders_acknowledgements_dropped_total").increment(1);
        }
    }
}

async fn run((store, inventory, orders): (OrderStore, InventoryClient, Queue), job: Job) {
    let mut orders = orders.lock().await;
    loop {
        let mut batch = Vec::new();
        job.pause_until(IDLE, async { batch.extend(orders.recv().await) })
            .await;
        tokio::time::sleep(COLLECT).await;
        while batch.len() < MAX_BATCH_COMMANDS {
            let Ok(order) = orders.try_recv() else { break };
            batch.push(order);
        }
        job.note(store.acknowledge(&inventory, &batch).await);
    }
}
