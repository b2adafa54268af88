//! Runs one relay for each sink.

use std::sync::Arc;

use storefront_service::jobs::Jobs;
use tokio::sync::Mutex;

use crate::Relay;

pub fn start_jobs(jobs: &mut Jobs, relays: Vec<Relay>) {
    for relay in relays {
        let name = format!("events-{}", relay.name()).leak();
        jobs.start(
            name,
            "cannot send events; trying again until it succeeds",
            &Arc::new(Mutex::new(relay)),
            |relay, job| async move { relay.lock().await.run(job).await },
        );
    }
}
