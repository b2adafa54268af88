//! The edges count visits and carts, and the dashboard shows their sum for a period.

use serde_json::Value;
use test_support::until;

use crate::{
    running::{Running, lamps},
    shop::Api,
    staff::Dashboard,
};

const REGIONS: [&str; 2] = ["eu", "us"];

async fn counted(dashboard: &Dashboard, period: &str, name: &str) -> u64 {
    let counts = dashboard
        .page(&format!("/admin/v1/sales/visits?{period}"))
        .await;
    let counts: Value = serde_json::from_str(&counts).unwrap();
    counts[name].as_u64().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn visits_of_all_edges_outlast_a_restart() {
    let running = Running::exclusive().await;
    running.sell(&lamps("visits")).await;
    let api = Api::new(&running);
    let dashboard = Dashboard::open(&running).await;
    let always = "from=2020-01-01&to=2100-01-01";
    let visits = counted(&dashboard, always, "visits").await;
    let carts = counted(&dashboard, always, "filled_carts").await;
    for edge in 0..REGIONS.len() {
        api.at(edge).add("CALM-visits", 1).await.expect(200);
        // The first page is rendered, and the second one comes from the cache.
        for site in ["cross-site", "none"] {
            let page = api.at(edge).get("/products/calm-visits");
            page.header("sec-fetch-site", site).await.expect(200);
        }
    }
    // Other tests visit the shop, too.
    until("the reports of both edges", async || {
        counted(&dashboard, always, "visits").await >= visits + 4
    })
    .await;
    for region in REGIONS {
        let edge = format!("edge-{region}");
        running.kill(&edge).await;
        running.start_process(&edge).await;
    }
    assert!(counted(&dashboard, always, "visits").await >= visits + 4);
    assert!(counted(&dashboard, always, "product").await >= 4);
    let earlier = "from=2020-01-01&to=2020-12-31";
    assert_eq!(counted(&dashboard, earlier, "visits").await, 0);
    assert!(counted(&dashboard, always, "filled_carts").await >= carts + 2);
    let page = dashboard.page("/sales").await;
    assert!(page.contains("% conversion rate"), "{page}");
}
