//! The background jobs of this feature.

use orders_db::low_priority;
use storefront_service::jobs::Jobs;

use crate::{
    app::App,
    index_new_words,
    recovery::{
        claims::Claims, effects::Effects, orders::OrderRecovery, refund::Refunds,
        unpaid::run as run_time_limit,
    },
};

/// Starts the jobs that must run before the schema is migrated.
pub fn start_early_jobs(jobs: &mut Jobs, app: &App, database_url: &str, older_than_ms: u64) {
    let recovery = OrderRecovery {
        store: app.orders.clone(),
        inventory: app.inventory.clone(),
        claims: Some(Claims::new(database_url)),
    };
    jobs.start(
        "reconcile",
        "accepted orders are not recorded",
        &recovery,
        move |recovery, job| recovery.run(older_than_ms, job),
    );
}

pub fn start_jobs(jobs: &mut Jobs, app: &App) {
    let effects = Effects {
        life: app.life.clone(),
        inventory: app.inventory.clone(),
        refunds: Refunds {
            till: app.till.clone(),
        },
    };
    jobs.start(
        "unpaid",
        "unpaid orders do not expire",
        &app.life,
        run_time_limit,
    );
    jobs.start(
        "effects",
        "refunds or restocks are late",
        &effects,
        Effects::run,
    );
    jobs.start(
        "order-words",
        "the search for orders becomes slow",
        &app.life.sql,
        low_priority(index_new_words),
    );
}
