//! Keeps this instance's report current. Edges, dashboards and the inventory's leader follow the
//! primary by it.

mod database;
mod inventory;

use inventory_api::InventoryClient;
use orders_db::Connections;
use storefront_service::{Readiness, jobs::Jobs};
use storefront_tls::Tls;

pub(crate) fn start_jobs(
    jobs: &mut Jobs,
    readiness: &Readiness,
    sql: &Connections,
    inventory: (&InventoryClient, Option<Tls>),
) {
    jobs.start(
        "primary",
        "requests avoid this instance, because it does not reach the primary",
        &(sql.clone(), readiness.clone()),
        database::measure_regularly,
    );
    let reporter = inventory::Reporter::new(inventory, readiness, jobs.is_far());
    jobs.start(
        "leader",
        "checkouts avoid this instance, because it cannot sell",
        &reporter,
        inventory::Reporter::run,
    );
}
