//! The commands for regions name what is wrong, and refuse what would harm the shop.

use fault_proxy::Condition;
use serde_json::Value;
use test_support::{Client, eventually, saw, until};

use crate::{
    faults::{impair, link_proxy},
    running::{Running, program, text},
};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_status_commands_name_a_voter_that_responds_and_does_not_advance() {
    let running = Running::exclusive().await;
    let topology = running.topology();
    let run = |command: &str| {
        let mut deploy = program("deploy");
        deploy
            .args(command.split(' '))
            .args(["--name", &topology.name]);
        deploy.output().unwrap()
    };
    let leader = running.leader().await;
    let stuck = if leader == "inventory-ap" { "us" } else { "ap" };
    let links = topology.links.iter();
    let links = links.filter(|link| link.from == leader && link.to == format!("inventory-{stuck}"));
    let links = links.map(|link| link.name.clone()).collect();
    let proxy = link_proxy(&running);
    impair(&proxy, "stuck", links, Condition::cut()).await;
    for (command, code) in [("inventoryctl status", 4), ("region status", 3)] {
        until(command, async || {
            let output = run(command);
            let said = saw(text(&output));
            said.contains(&format!("in {stuck} does not answer the leader"))
                && output.status.code() == Some(code)
        })
        .await;
    }
    proxy.heal("stuck").await.unwrap();
    until("healthy nodes", async || {
        saw(run("inventoryctl status")).status.success()
    })
    .await;
}
