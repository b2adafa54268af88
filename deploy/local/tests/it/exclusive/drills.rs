//! What a drill leaves behind in a merchant's shop, and what it finds there.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use chaos::{
    check::{Outcome, SHELF, shelf},
    history::ShopLine,
    run::Run,
};
use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::{Request, eventually, until};

use crate::{
    running::{Running, lamps, text},
    shop::Api,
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
async fn a_drill_buys_only_its_own_products_and_says_so() {
    let running = Running::exclusive().await;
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
        assert!(printed.contains("are test orders"), "{printed}");
    }
    after.retain(|sku, _| sku.starts_with("chaos-test:"));
    assert!(after.values().any(|stock| stock.sold > 0), "{ran}");
    let catalog = running.client(ProcessKind::Catalog);
    for (sku, stock) in after {
        assert_eq!(stock.on_hand, 0, "{sku}: {ran}");
        let handle = sku.replace("chaos-test:", "chaos-drill-");
        until("the test product to disappear", async || {
            catalog.get(&format!("/v1/products/{handle}")).await.status == 404
        })
        .await;
    }
}

/// The test ends the run before its fault.
const STOCKTAKE: &str = r#"
experiment = { name = "stocktake", hypothesis = "the shop offers what the shelf has", seed = 1 }
load = { rate = 2, inventory_rate = 1 }
steady = { window = "1s", checkout_success = ">= 50%" }
step = [{ at = "600s", fault = "process.pause", target = "random(follower)", for = "1s" }]
expect = { invariants = ["shelf"] }
"#;

/// Interrupts the run when it is dropped, and waits for its report.
struct Drill(Child);

impl Drop for Drill {
    fn drop(&mut self) {
        let _ = Command::new("kill")
            .args(["-INT", &self.0.id().to_string()])
            .status();
        let _ = self.0.wait();
    }
}

/// The last line may be incomplete.
fn history_so_far(run: &Path) -> Vec<ShopLine> {
    let text = std::fs::read(run.join("shop.jsonl")).unwrap();
    let lines = serde_json::Deserializer::from_slice(&text).into_iter();
    lines.map_while(Result::ok).collect()
}

fn sku_counted_after_a_parcel(history: Vec<ShopLine>) -> Option<String> {
    let mut requests = history.into_iter().filter_map(|line| match line {
        ShopLine::Request(request) if request.status == Some(200) => Some(request),
        _ => None,
    });
    requests.find(|request| request.what == "ship-from-shelf")?;
    requests.find_map(|mut request| Some(request.shelves.pop()?.sku))
}

/// Repeats an idempotent request until PostgreSQL has its result. A drill keeps a debug build so busy
/// that some statements miss their deadline.
async fn recorded(request: impl Fn() -> Request) -> Value {
    eventually("a recorded change", async || {
        let (status, body) = request().await.parts();
        match status {
            200 | 201 => Some(body),
            202 | 503 | 504 => None,
            _ => panic!("{status}: {body}"),
        }
    })
    .await
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_drill_finds_a_sold_unit_that_a_count_offers_again() {
        let running = Running::exclusive().await;
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().to_str().unwrap();
        let file = format!("{out}/stocktake.toml");
        std::fs::write(&file, STOCKTAKE).unwrap();
        let mut command = running.chaos(&["run", &file, "--out", out]);
        let drill = Drill(command.stdout(Stdio::null()).spawn().unwrap());
        let run = eventually("the folder of the run", async || {
            let mut paths = std::fs::read_dir(out)
                .unwrap()
                .map(|entry| entry.unwrap().path());
            paths.find(|path| path.join("shop.jsonl").exists())
        })
        .await;
        let sku = eventually("a count after a parcel", async || {
            sku_counted_after_a_parcel(history_so_far(&run))
        })
        .await;
        let sound = shelf(&history_so_far(&run));
        assert_eq!(sound.outcome, Outcome::Pass, "{sound:?}");

        // The shop forgets a committed unit: it books a parcel that nobody takes off the shelf.
        let api = Api::new(&running);
        let shopper = api.register().await;
        shopper.add(&sku, 1).await.expect(200);
        let order = recorded(|| shopper.checkout(json!({})).key(&sku)).await;
        let id = order["id"].as_str().unwrap();
        let staff = running.staff(ProcessKind::Orders);
        for (command, body) in [
            ("allocate", json!({})),
            ("ship", json!({"carrier": "Post"})),
        ] {
            recorded(|| {
                staff
                    .post(&format!("orders/{id}/{command}"), &body)
                    .key(format!("{command}-{id}"))
            })
            .await;
        }
        eventually("the next count", async || {
            shelf(&history_so_far(&run)).violations.pop()
        })
        .await;
        drop(drill);

        let checks = Run::read(&run.join("run.json")).unwrap().checks;
        let verdict = checks.iter().find(|of| of.check == SHELF).unwrap();
        assert_eq!(verdict.outcome, Outcome::Fail);
        assert!(
            verdict.violations[0]
                .what
                .starts_with("offered_beyond_shelf"),
            "{verdict:?}"
        );
        stores_agree(&running).await;
    }
}
