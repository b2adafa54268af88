//! Keeps this instance's report current. Edges, dashboards and the inventory's leader follow the
//! primary by it.

mod database;
mod inventory;

use std::time::Duration;

use inventory_api::InventoryClient;
use orders_checkout::Carts;
use orders_db::Connections;
use storefront_service::{Readiness, jobs::Jobs};
use storefront_tls::Tls;

/// Edges fetch the report once a second, and this adds little to that delay.
const REDIS_EVERY: Duration = Duration::from_millis(250);

pub(crate) fn start_jobs(
    jobs: &mut Jobs,
    readiness: &Readiness,
    (sql, carts): (&Connections, &Carts),
    inventory: (&InventoryClient, Option<Tls>),
) {
    jobs.start(
        "primary",
        "requests avoid this instance, because it does not reach the primary",
        &(sql.clone(), carts.clone(), readiness.clone()),
        |(sql, carts, readiness), job| async move {
            let redis = follow_redis(carts, readiness.clone());
            tokio::join!(database::measure_regularly((sql, readiness), job), redis);
        },
    );
    let reporter = inventory::Reporter::new(inventory, readiness, jobs.is_far());
    jobs.start(
        "leader",
        "checkouts avoid this instance, because it cannot sell",
        &reporter,
        inventory::Reporter::run,
    );
}

/// Never returns.
async fn follow_redis(carts: Carts, readiness: Readiness) {
    loop {
        readiness.with_report(|report| report.lacks_redis = carts.lacks_redis());
        tokio::time::sleep(REDIS_EVERY).await;
    }
}
