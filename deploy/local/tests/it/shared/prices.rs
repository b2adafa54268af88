//! Staff change prices at the catalog of any region.

use std::time::{Duration, Instant};

use deploy_api::ProcessKind;

use crate::{
    products::{pages_show, reprice},
    running::{Running, lamps},
    shop::Api,
};

/// Time limit for a change to reach every edge. Pages expire after 60 s even without a purge, so a
/// longer limit would prove nothing.
const PURGED: Duration = Duration::from_secs(20);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_price_that_staff_change_in_one_region_shows_in_every_region() {
    let running = Running::shared().await;
    running.sell(&lamps("priced")).await;
    let api = Api::new(&running);
    let catalogs = running
        .topology()
        .processes
        .into_iter()
        .filter(|process| process.kind == ProcessKind::Catalog);
    let mut before = (950, "9.50".to_owned());
    for (nth, catalog) in (1..).zip(catalogs) {
        // Now every edge has the old price in its cache.
        api.price_is("calm-priced", before.0).await;
        pages_show(&api, "calm-priced", &before.1).await;
        let amount = 1_000 * nth + 99;
        let began = Instant::now();
        reprice(&running, &catalog.name, "CALM-priced", amount).await;
        before = (amount, format!("{nth}0.99"));
        api.price_is("calm-priced", before.0).await;
        pages_show(&api, "calm-priced", &before.1).await;
        assert!(
            began.elapsed() < PURGED,
            "{} did not purge every edge",
            catalog.name
        );
    }
}
