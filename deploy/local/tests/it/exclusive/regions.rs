//! The commands for regions refuse what would harm the shop.

use serde_json::Value;
use test_support::{Client, eventually};

use crate::running::{Running, program};

async fn health_becomes(edge: &str, code: u16) {
    eventually(&format!("the health {code}"), async || {
        let health = Client::new(edge).get("/health/region").try_send().await;
        (health.ok()?.status == code).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_region_with_the_only_database_is_not_evacuated_and_one_that_works_not_forgotten() {
    let running = Running::exclusive().await;
    let edges = running.edges();
    let said = running
        .deploy(&["region", "evacuate", "eu", "--to", "us"], 1)
        .await;
    assert!(said.contains("no standby"), "{said}");
    let said = running.deploy(&["region", "forget", "ap"], 1).await;
    assert!(said.contains("Evacuate it first"), "{said}");

    let mut status = program("deploy");
    status.args([
        "region",
        "status",
        "--output",
        "json",
        "--name",
        &running.topology().name,
    ]);
    let status: Value = serde_json::from_slice(&status.output().unwrap().stdout).unwrap();
    assert_eq!(status["primary"], "eu", "{status}");
    assert!(status["ca"]["not_after"].as_u64() > status["certificate"]["not_after"].as_u64());
    assert!(
        status["regions"][1]["if_lost"]
            .to_string()
            .contains("SHIPPING STOP"),
        "{status}"
    );
    health_becomes(&edges[2], 200).await;
}
