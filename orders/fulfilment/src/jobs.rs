//! The background jobs of this feature.

use orders_db::low_priority;
use storefront_service::jobs::Jobs;

use crate::{
    app::App,
    bulk_actions::{forget_batches, run_batches},
};

pub fn start_jobs(jobs: &mut Jobs, app: &App) {
    jobs.start_beside_primary(
        "order-batches",
        "bulk actions and delayed refunds of staff are late",
        app,
        low_priority(run_batches),
    );
    jobs.start(
        "old-batches",
        "old bulk actions are not deleted",
        app,
        low_priority(forget_batches),
    );
}
