//! An operator adds a region, replaces a node, and evacuates and forgets a region.

use std::fs;

use deploy::{Programs, Spec, Supervisor, TopologyDir};
use test_support::eventually;
use tokio::task::spawn_blocking;

use crate::running::{Running, new_tag};

async fn voters_become(running: &Running, expected: &[(u64, &str)]) {
    let inventory = running.topology().inventory_admin().unwrap();
    eventually(&format!("the voters {expected:?}"), async || {
        let view = inventory.view().await.ok()?;
        let voters = view.voters().map(|voter| (voter.id, voter.region.as_str()));
        voters.eq(expected.iter().copied()).then_some(())
    })
    .await;
}

/// Only `eu` has a storefront.
fn spec(regions: &[&str]) -> Spec {
    let mut text = "[inventory]\nheartbeat = \"100ms\"\nelection = \"400ms\"\n".to_owned();
    for name in regions {
        let storefront = *name == "eu";
        text += &format!(
            "[[region]]\nname = \"{name}\"\nlocation = \"{name}-1\"\nstorefront = {storefront}\n"
        );
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, text).unwrap();
    Spec::read(Some(file.path())).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_gets_a_new_region_replaces_a_lost_node_and_forgets_a_region() {
    let name = format!("test-{}", new_tag());
    let dir = TopologyDir::of(&name).unwrap().with_any_ports();
    let first_start = move || {
        Supervisor::start(dir, &spec(&["eu", "us", "ap"]), Programs::built(false))
            .unwrap()
            .stop()
    };
    spawn_blocking(first_start).await.unwrap();
    let running = Running::start_as(&name, spec(&["eu", "sa", "us", "ap"])).await;
    voters_become(&running, &[(1, "eu"), (2, "us"), (3, "ap"), (4, "sa")]).await;

    running.kill("inventory-us").await;
    let lost = running
        .topology()
        .process("inventory-us")
        .unwrap()
        .data_dir
        .clone();
    fs::remove_dir_all(lost.unwrap()).unwrap();
    let said = running.deploy(&["replace", "inventory-ap"], 1).await;
    assert!(said.contains("would lose its quorum"), "{said}");
    running.deploy(&["replace", "inventory-us"], 0).await;
    voters_become(&running, &[(1, "eu"), (3, "ap"), (4, "sa"), (5, "us")]).await;

    running
        .deploy(&["region", "evacuate", "ap", "--to", "eu"], 0)
        .await;
    for _ in 0..2 {
        running.deploy(&["region", "forget", "ap"], 0).await;
    }
    voters_become(&running, &[(1, "eu"), (4, "sa"), (5, "us")]).await;
    running.deploy(&["region", "status"], 0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_starts_without_a_damaged_node_and_replaces_it() {
    let name = format!("test-{}", new_tag());
    let regions = ["eu", "us", "ap"];
    let start_and_stop = || {
        let dir = TopologyDir::of(&name).unwrap().with_any_ports();
        spawn_blocking(move || {
            let shop = Supervisor::start(dir, &spec(&regions), Programs::built(false)).unwrap();
            shop.stop();
            shop.topology()
        })
    };
    let stopped = start_and_stop().await.unwrap();
    let data = stopped.process("inventory-us").unwrap().data_dir.as_ref();
    let mark = data.unwrap().join("shop-id");
    fs::write(&mark, [0xff]).unwrap();
    start_and_stop().await.unwrap();
    fs::remove_file(mark).unwrap();

    let identity = data.unwrap().join("identity.json");
    let text = fs::read_to_string(&identity).unwrap();
    fs::write(identity, text.replace("test-", "tesu-")).unwrap();
    for file in fs::read_dir(data.unwrap().join("log")).unwrap() {
        fs::write(file.unwrap().path(), "").unwrap();
    }
    let running = Running::start_as(&name, spec(&regions)).await;
    let said = running.deploy(&["start", "inventory-us"], 1).await;
    assert!(said.contains("docs/runbooks/damaged-node.md"), "{said}");
    running.deploy(&["replace", "inventory-us"], 0).await;
    voters_become(&running, &[(1, "eu"), (3, "ap"), (4, "us")]).await;
}
