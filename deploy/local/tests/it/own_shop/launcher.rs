//! `cargo deploy` as an operator uses it.

use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};

use deploy_api::{ProcessKind, Topology};
use inventory_api::Stock;
use reqwest::Url;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use storefront_types::CallContext;
use test_support::{Client, eventually};
use uuid::Uuid;

use crate::{
    launcher::{Named, run, status},
    running::text,
    shop::{Api, try_read},
};

/// The first variant with stock.
async fn in_stock(topology: &Topology) -> Stock {
    let client = topology.inventory().unwrap();
    let page = client
        .stock_page(&CallContext::background(Uuid::new_v4()), 100, None)
        .await
        .unwrap();
    page.items
        .into_iter()
        .find(|stock| stock.locations.iter().any(|at| at.on_hand > 0))
        .unwrap()
}

/// `--payments sandbox` declines one test card and charges the other.
async fn cards_are_declined_and_charged(topology: &Topology, sku: &str) {
    let api = Api::of(topology);
    let shopper = api.register().await;
    shopper.add(sku, 1).await.expect(200);
    let pay = async |method: &str| {
        let checkout = shopper.checkout(json!({"payment_method": method}));
        checkout.new_key().await.parts()
    };
    let (status, refused) = pay("pm_card_chargeDeclined").await;
    assert_eq!(status, 402);
    assert_eq!(refused["title"].as_str(), Some("The payment was declined"));
    let (status, order) = pay("pm_card_visa").await;
    assert_eq!(status, 201, "{order}");
    let sandbox = &topology.http_of(ProcessKind::Payments)[0];
    let query = format!("metadata['order_id']:'{}'", order["id"].as_str().unwrap());
    let url = Url::parse_with_params(
        &format!("http://{sandbox}/v1/payment_intents/search"),
        [("query", query)],
    )
    .unwrap();
    eventually("the capture", async || {
        let provider = Client::new(sandbox).with_token("sk_test_launcher");
        let found = try_read(&provider, url.as_str()).await?;
        (found["data"][0]["status"] == "succeeded").then_some(())
    })
    .await;
}

/// The inventory refuses plaintext, and only the owner can read the keys.
async fn is_closed(topology: &Topology) {
    use std::os::unix::fs::PermissionsExt;
    let files = topology.inventory_tls.as_ref().unwrap();
    for key in [&files.key, &files.ca.with_extension("key")] {
        assert_eq!(
            std::fs::metadata(key).unwrap().permissions().mode() & 0o777,
            0o600,
            "{}",
            key.display()
        );
    }
    let inventory = Client::new(&topology.http_of(ProcessKind::Inventory)[0]);
    assert!(
        inventory.get("/v1/cluster").try_send().await.is_err(),
        "the inventory answered in plaintext"
    );
}

#[test]
fn ctrl_c_stops_a_topology_that_starts() {
    let named = Named(format!("interrupted-{}", std::process::id()));
    let up = [
        "up",
        "--detach",
        "--topology",
        "one-region",
        "--name",
        named.0.as_str(),
    ];
    let mut up = Command::new(env!("CARGO_BIN_EXE_deploy"))
        .args(up)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut steps = BufReader::new(up.stderr.take().unwrap())
        .lines()
        .map_while(Result::ok);
    assert!(steps.any(|step| step.contains("Starting")));
    kill_process(Pid::from_child(&up), Signal::INT).unwrap();
    assert!(
        steps.any(|step| step.contains("and was stopped")),
        "the topology still starts"
    );
    assert!(!up.wait().unwrap().success());
}

fn a_failed_process_says_why(name: &str, topology: &Topology) {
    let node = topology.process("inventory-eu").unwrap();
    let _taken = std::net::TcpListener::bind(node.admin.as_ref().unwrap()).unwrap();
    let failed = text(&run(name, &["start", "inventory-eu"]));
    assert!(failed.contains("in use"), "{failed}");
    assert!(!failed.contains("delete"), "{failed}");
}

/// A script that tries again must not meet the PostgreSQL or the ports of the failed start.
fn a_failed_start_leaves_no_process(name: &str, up: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let export = folder.path().join("products.csv");
    std::fs::write(&export, "no,export\n").unwrap();
    let import = ["--seed-catalog", export.to_str().unwrap()];
    let failed = text(&run(name, &[up, &import].concat()));
    assert!(failed.contains("cannot import the catalog"), "{failed}");
    let file = deploy::TopologyDir::of(name).unwrap().topology_file();
    let left: Topology = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    for process in left.processes {
        assert_eq!(process.pid, None, "{}", process.name);
        if let (ProcessKind::Postgres, Some(data)) = (process.kind, &process.data_dir) {
            assert_eq!(local_servers::postmaster(data), None);
        }
    }
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn up_kill_start_down_and_up_again_keeps_the_data() {
        let named = Named(format!("launcher-{}", std::process::id()));
        let name = named.0.as_str();
        let up = ["up", "--detach", "--payments", "sandbox"];
        assert_eq!(run(name, &["status"]).status.code(), Some(1));
        let started = run(name, &up);
        let printed = text(&started);
        let open = printed.find("The shop is open: http://localhost:");
        let late = printed.find("Building the services for accounts");
        assert!(
            started.status.success() && open.is_some() && open < late,
            "shoppers wait for services that they do not need: {printed}"
        );
        let first = status(name).unwrap();
        assert_eq!(first.http_of(ProcessKind::Edge).len(), 3);
        let session = Api::of(&first).register().await;
        let stock = in_stock(&first).await;
        is_closed(&first).await;
        let authority = std::fs::read(&first.inventory_tls.as_ref().unwrap().ca).unwrap();
        assert!(
            !run(name, &up).status.success(),
            "a second topology started with the same name"
        );
        assert!(run(name, &["kill", "inventory-eu"]).status.success());
        assert_eq!(run(name, &["status"]).status.code(), Some(3));
        let again = run(name, &["kill", "inventory-eu"]);
        assert!(again.status.success(), "{}", text(&again));
        a_failed_process_says_why(name, &first);
        for told in ["is ready", "already runs"] {
            let started = run(name, &["start", "inventory-eu"]);
            assert!(started.status.success(), "{}", text(&started));
            assert!(text(&started).contains(told), "{}", text(&started));
        }
        assert!(!run(name, &["kill", "nobody"]).status.success());
        assert!(text(&run(name, &["logs", "inventory-eu"])).contains("process starts"));
        for told in ["Its data stays", "does not run"] {
            let stopped = run(name, &["down"]);
            assert!(stopped.status.success(), "{}", text(&stopped));
            assert!(text(&stopped).contains(told), "{}", text(&stopped));
        }
        assert!(status(name).is_none());
        // The next start has the old data, so this mistake must not delete it.
        let typo = text(&run(name, &["up", "--fresh", "--seed-catalog", "typo.csv"]));
        assert!(typo.contains("cannot read typo.csv"), "{typo}");
        a_failed_start_leaves_no_process(name, &up);
        assert!(run(name, &up).status.success());
        let again = status(name).unwrap();
        assert_eq!(
            again.http_of(ProcessKind::Orders),
            first.http_of(ProcessKind::Orders),
            "the ports have changed"
        );
        assert_eq!(
            Api::of(&again)
                .session(&session.token)
                .get("/v1/orders")
                .await
                .status,
            200,
            "the session is lost"
        );
        assert_eq!(
            in_stock(&again).await.locations,
            stock.locations,
            "the stock is lost"
        );
        assert_eq!(again.inventory_tls, first.inventory_tls);
        assert_eq!(
            std::fs::read(&again.inventory_tls.as_ref().unwrap().ca).unwrap(),
            authority,
            "the CA has changed"
        );
        cards_are_declined_and_charged(&again, stock.sku.as_str()).await;
    }
}
