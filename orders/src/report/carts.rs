//! Reports whether carts are slow here, so that edges prefer an instance beside the primary.

use std::time::Duration;

use orders_checkout::Carts;
use storefront_service::Readiness;
use tokio::time::{sleep, timeout};

/// Edges fetch the report four times a second, and this adds little to that delay.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Without PostgreSQL, only this region's Redis has the latest changes of its carts, so they must come back.
const LONGEST_WARM_UP: Duration = Duration::from_secs(10);

/// Pause after a failed warm-up.
const RETRY: Duration = Duration::from_millis(500);

/// Never returns.
pub(super) async fn follow(carts: Carts, readiness: Readiness) {
    loop {
        readiness.with_report(|report| report.has_slow_carts = true);
        while carts.lacks_redis() {
            sleep(POLL_INTERVAL).await;
        }
        // Others have served the carts meanwhile, so each one now needs its row.
        let _ = timeout(LONGEST_WARM_UP, warm_up(&carts)).await;
        while !carts.lacks_redis() {
            readiness.with_report(|report| report.has_slow_carts = false);
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// A read takes three round trips to the primary over a cold connection, and nine over a new one.
async fn warm_up(carts: &Carts) {
    // An outage meanwhile sends warm connections back through the checks of the pool.
    while orders_db::is_unavailable()
        || carts.warm_up().await.is_err()
        || orders_db::is_unavailable()
    {
        sleep(RETRY).await;
    }
}
