//! A backup of a shop that sells, the loss of its data, and the restore, with the commands of
//! `docs/operate/backup.md`.

use std::{fs, path::Path, process::Command};

use chaos::workload::{CheckoutResult, Shopper};
use deploy::Spec;
use deploy_api::ProcessKind;
use local_servers::postgres_client;
use reqwest::Url;
use serde_json::Value;
use test_support::{eventually, tools::succeed, until};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use uuid::Uuid;

use crate::{
    orders::a_new_order_causes_an_event,
    running::Running,
    stores::{beside_orders, stores_agree},
};

fn postgres(name: &str) -> Command {
    Command::new(postgres_client(name))
}

fn sql(url: &str, statement: &str) {
    let mut psql = postgres("psql");
    psql.args([url, "--quiet", "--set=ON_ERROR_STOP=1", "--command"]);
    succeed(psql.arg(statement));
}

/// Puts a new PostgreSQL with empty databases in the place of the old one.
async fn replace_postgres(running: &Running) {
    let topology = running.topology();
    let server = topology.process("postgres").unwrap();
    running.control.stop(&["postgres".to_owned()]).unwrap();
    fs::remove_dir_all(server.data_dir.as_ref().unwrap().join("data")).unwrap();
    running.start_process("postgres").await;
    let secrets = running.data("secrets.json");
    let secrets: Value = serde_json::from_slice(&fs::read(secrets).unwrap()).unwrap();
    let password = secrets["postgres"].as_str().unwrap();
    let superuser = format!("postgres://postgres:{password}@{}/postgres", server.http);
    for (name, url) in &topology.databases {
        let url = Url::parse(url).unwrap();
        let password = url.password().unwrap();
        sql(
            &superuser,
            &format!("create role {name} login password '{password}'"),
        );
        sql(&superuser, &format!("create database {name} owner {name}"));
    }
}

/// Buys units of `CALM-1`, and waits until PostgreSQL has the order.
async fn buy(running: &Running, units: u32) -> Uuid {
    let edges = running.edges();
    let register = async || {
        Shopper::register(reqwest::Client::new(), &edges[0])
            .await
            .ok()
    };
    let shopper = eventually("a new shopper", register).await;
    shopper.add(&edges[0], "CALM-1", units).await.unwrap();
    let heard = shopper
        .check_out_until_known(&edges, 0, &Uuid::new_v4().to_string(), 6)
        .await;
    let CheckoutResult::Accepted(order) = heard else {
        panic!("{heard:?}")
    };
    until("the order in PostgreSQL", async || {
        orders(running).await.contains(&order)
    })
    .await;
    order
}

async fn orders(running: &Running) -> Vec<Uuid> {
    audit::orders_of(&running.topology(), "CALM-1")
        .await
        .unwrap()
        .into_keys()
        .collect()
}

/// Makes the data directory of the only inventory node from a snapshot.
fn restore_inventory(running: &Running, snapshot: &Path) {
    let topology = running.topology();
    let node = topology.process("inventory-eu").unwrap();
    let data = node.data_dir.as_ref().unwrap();
    fs::remove_dir_all(data).unwrap();
    let ports: Value =
        serde_json::from_slice(&fs::read(running.data("ports.json")).unwrap()).unwrap();
    let peer = format!(
        "1=eu@{}@127.0.0.1:{}",
        node.http, ports["inventory-raft-eu"]
    );
    let mut restore = beside_orders(running, "inventoryctl");
    restore
        .args(["snapshot", "restore"])
        .arg(snapshot)
        .arg("--data-dir")
        .arg(data);
    succeed(restore.args([
        "--cluster-id",
        &topology.name,
        "--node-id",
        "1",
        "--peers",
        &peer,
    ]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_shop_has_the_same_orders_in_both_stores() {
    let running = Running::of(Spec::read(Some(Path::new("one-region"))).unwrap()).await;
    let folder = tempfile::tempdir().unwrap();
    let snapshot = folder.path().join("inventory");
    // Events have the numbers of their transactions. Those of the new server will be lower.
    sql(
        &running.topology().databases["orders"],
        "do $$ begin for i in 1..20000 loop perform pg_current_xact_id(); commit; end loop; end $$",
    );
    let before = buy(&running, 2).await;
    let since = OffsetDateTime::now_utc().format(&Rfc3339).unwrap();
    succeed(
        beside_orders(&running, "inventoryctl")
            .args(["snapshot", "save"])
            .arg(&snapshot),
    );
    // The shop sells on between the two parts of the backup.
    let between = buy(&running, 4).await;
    let databases = running.topology().databases;
    for (name, url) in &databases {
        succeed(
            postgres("pg_dump")
                .args(["--format=custom", "--file"])
                .arg(folder.path().join(name))
                .arg(url),
        );
    }
    buy(&running, 8).await;

    let is_service = |kind| {
        !matches!(
            kind,
            ProcessKind::Postgres | ProcessKind::Redis | ProcessKind::Mailbox
        )
    };
    let services = running
        .topology()
        .processes
        .into_iter()
        .filter(|process| is_service(process.kind));
    let services: Vec<String> = services.map(|process| process.name).collect();
    running.control.stop(&services).unwrap();
    restore_inventory(&running, &snapshot);
    replace_postgres(&running).await;
    for (name, url) in &databases {
        succeed(
            postgres("pg_restore")
                .args(["--exit-on-error", "--no-owner", "--dbname", url])
                .arg(folder.path().join(name)),
        );
    }
    running.start_process("inventory-eu").await;
    let reconcile = || {
        let mut command = beside_orders(&running, "orders");
        let said = succeed(command.args(["reconcile", "--output", "json", "--since", &since]));
        let report: Value = serde_json::from_str(&said).unwrap();
        (report["sold_again"].as_u64(), report["short"].as_u64())
    };
    assert_eq!(
        reconcile(),
        (Some(1), Some(0)),
        "the second run changes nothing"
    );
    assert_eq!(
        reconcile(),
        (Some(0), Some(0)),
        "the second run changes nothing"
    );
    succeed(beside_orders(&running, "orders").args([
        "resume",
        "--skip-numbers",
        "10",
        "--checked",
        "stock",
    ]));
    // Nobody has told `accounts` of this restore.
    let closed = beside_orders(&running, "accounts")
        .arg("resume")
        .env("DATABASE_URL", &databases["accounts"])
        .output();
    assert_eq!(closed.unwrap().status.code(), Some(4));
    running
        .start_all_of(
            services
                .into_iter()
                .filter(|name| name != "inventory-eu")
                .collect(),
        )
        .await;

    let mut restored = orders(&running).await;
    restored.sort();
    assert_eq!(restored, [before, between]);
    stores_agree(&running).await;
    let totals = audit::read(&running.topology()).await.unwrap();
    assert_eq!(totals.stock["CALM-1"].on_hand, 30 - 2 - 4);
    assert!(succeed(beside_orders(&running, "chaos").arg("audit")).contains("both stores agree"));
    running.settle().await;
    a_new_order_causes_an_event(&running).await;
}
