//! What a drill leaves behind in a merchant's shop.

use chaos::audit;
use deploy_api::ProcessKind;

use crate::{
    running::{Running, eventually, lamps, text},
    stores::{receive, stores_agree},
};

const EXPERIMENT: &str = r#"
experiment = { name = "short-sale", hypothesis = "nothing is oversold" }
load = { rate = 6, inventory_rate = 1, sale = { units = 2, shoppers = 6 } }
steady = { window = "1s", checkout_success = ">= 50%", again_within = "5s" }
step = [{ at = "0s", fault = "process.pause", target = "random(follower)", for = "1s" }]
expect = { invariants = ["no_oversell"] }
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_buys_only_its_own_products_and_warns_of_its_orders() {
    let running = Running::shared().await;
    running.sell(&lamps("drill")).await;
    receive(&running, "SALE-drill", 6).await;
    stores_agree(&running).await;
    let topology = running.topology();
    let before = audit::read(&topology).await.unwrap().stock;
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().to_str().unwrap();
    let file = format!("{out}/sale.toml");
    std::fs::write(&file, EXPERIMENT).unwrap();

    let planned = text(
        &running
            .chaos(&["run", &file, "--dry-run"])
            .output()
            .unwrap(),
    );
    let ran = text(
        &running
            .chaos(&["run", &file, "--out", out])
            .output()
            .unwrap(),
    );

    stores_agree(&running).await;
    let mut after = audit::read(&topology).await.unwrap().stock;
    for (sku, stock) in before {
        assert_eq!(after.remove(&sku), Some(stock), "{sku}");
    }
    for printed in [&planned, &ran] {
        assert!(printed.contains("use up invoice numbers"), "{printed}");
    }
    after.retain(|sku, _| sku.starts_with("chaos-drill-"));
    assert!(after.values().any(|stock| stock.sold > 0), "{ran}");
    let catalog = &topology.http_of(ProcessKind::Catalog)[0];
    for (sku, stock) in after {
        assert_eq!(stock.on_hand, 0, "{sku}: {ran}");
        eventually("the test product to disappear", async || {
            let response = reqwest::get(format!("http://{catalog}/v1/products/{sku}")).await;
            (response.ok()?.status() == 404).then_some(())
        })
        .await;
    }
}
