//! Load at a fixed rate, even if earlier requests have no response yet (an open loop).
//!
//! A closed loop sends less when responses become slower, so it cannot overload a server.

use std::time::Duration;

use chaos::workload::offer;
use tokio::{task::LocalSet, time::Instant};

/// Calls `send` with the number and the due time of each request, `rate` times a second. Returns
/// when all tasks have ended that `send` started with `spawn_local`.
pub(crate) async fn pace(rate: f64, time: Duration, send: impl FnMut(u64, Instant)) {
    let tasks = LocalSet::new();
    tasks.run_until(offer(rate, time, send)).await;
    tasks.await;
}
