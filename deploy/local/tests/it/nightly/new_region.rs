//! `region add` while shoppers buy.

use std::fs;

use deploy::TopologyDir;
use deploy_api::Topology;
use fault_proxy::ProxyClient;
use inventory_api::{BatchRequest, CommandRequest, ReceiveRequest};
use serde_json::json;
use storefront_types::{CallContext, CommandId, Quantity};
use test_support::{Client, eventually, saw, until};
use tokio::task::spawn_blocking;
use uuid::Uuid;

use crate::{
    launcher::{Named, run, status},
    running::text,
    shop::{Api, if_success, try_read},
};

const THREE: &str = include_str!("../../../topologies/three-regions.toml");
const HA: &str = include_str!("../../../topologies/ha.toml");
const SA: &str = "[[region]]\nname = \"sa\"\nlocation = \"sa-1\"\n";

fn deploy(name: &str, arguments: &[&str], code: i32) -> String {
    let output = run(name, arguments);
    assert_eq!(output.status.code(), Some(code), "{}", text(&output));
    text(&output)
}

/// A SKU that does not sell out.
async fn stocked(topology: &Topology) -> String {
    let api = Api::of(topology);
    let get = async |path: &str| try_read(&api.at(0), path).await;
    let sku = eventually("a product", async || {
        let list = get("/v1/products?available=true").await?;
        let handle = list["items"][0]["handle"].as_str()?;
        let product = get(&format!("/v1/products/{handle}")).await?;
        let mut variants = product["variants"].as_array()?.iter();
        let variant = variants.find(|variant| variant["stock"]["available"].as_u64() > Some(0))?;
        variant["sku"].as_str().map(str::to_owned)
    })
    .await;
    let commands = vec![CommandRequest::Receive(ReceiveRequest {
        id: CommandId::new(Uuid::new_v4()),
        sku: sku.parse().unwrap(),
        location: "eu-1".parse().unwrap(),
        quantity: Quantity::new(10_000).unwrap(),
    })];
    let context = CallContext::background(Uuid::new_v4());
    let inventory = topology.inventory().unwrap();
    inventory
        .batch(&context, &BatchRequest { commands })
        .await
        .unwrap();
    sku
}

/// Fills a cart at the edge `home`, and buys it at `edge`. No request is repeated.
async fn buy(api: &Api, sku: &str, home: usize, edge: usize) {
    let shopper = api.register_at(home).await;
    shopper.add(sku, 1).await.expect(200);
    let checkout = shopper.at(&api.edges[edge]).checkout(json!({}));
    checkout.new_key().await.expect_success();
}

async fn voters(topology: &Topology) -> Vec<u64> {
    let view = topology.inventory_admin().unwrap().view().await.unwrap();
    view.voters().map(|voter| voter.id).collect()
}

fn mistakes_change_nothing(name: &str, file: &str, four: &str) {
    let add = ["region", "add", "sa", "--topology", file];
    let before = status(name);
    let said = deploy(name, &add, 1);
    assert!(said.contains("cannot read"), "{said}");
    let servers = "[postgres]\nregions = [\"eu\", \"sa\"]\nlease = \"5s\"\n";
    for (content, reason) in [
        ("regions".to_owned(), "invalid topology"),
        (THREE.to_owned(), "has no region \"sa\""),
        (four.replace("\"ap\"", "\"af\""), "lacks the region \"ap\""),
        (four.replace("us-1", "us-2"), "changes the region \"us\""),
        (
            four.to_owned() + &SA.replace("sa", "af"),
            "one region at a time",
        ),
        (format!("{SA}{THREE}"), "must stay the first"),
        (format!("{THREE}{SA}{servers}"), "regions of PostgreSQL"),
    ] {
        fs::write(file, content).unwrap();
        let said = deploy(name, &add, 1);
        assert!(said.contains(reason), "{said}");
    }
    assert_eq!(status(name), before);
}

async fn links_are_used(topology: &Topology) {
    let control = TopologyDir::of(&topology.name).unwrap().control().unwrap();
    let proxy = ProxyClient::new(&topology.links[0].control, control.token()).unwrap();
    let links = proxy.links().await.unwrap();
    let link = links
        .iter()
        .find(|link| link.name == "edge-eu>orders-sa")
        .unwrap();
    assert_eq!(link.base.forward.latency_us, 5_000);
    assert!(link.forward_bytes > 0);
}

async fn grows(built_in: &str, three: &str) {
    let named = Named(format!("grows-{built_in}-{}", std::process::id()));
    let name = named.0.as_str();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("four.toml");
    let file = file.to_str().unwrap();
    let four = format!("{three}{SA}[wan]\neu-sa = \"10ms\"\n");
    deploy(name, &["up", "--detach", "--topology", built_in], 0);
    let before = status(name).unwrap();
    let sku = stocked(&before).await;
    mistakes_change_nothing(name, file, &four);

    fs::write(file, four).unwrap();
    let add = ["region", "add", "sa", "--topology", file];
    deploy(name, &["stop", "inventory-ap"], 0);
    let said = deploy(name, &add, 1);
    assert!(said.contains("nothing was changed"), "{said}");
    deploy(name, &["start", "inventory-ap"], 0);

    let adding = spawn_blocking({
        let name = name.to_owned();
        let add = add.map(str::to_owned);
        move || deploy(&name, &add.each_ref().map(String::as_str), 0)
    });
    let old = Api::of(&before);
    let mut purchases = 0;
    while !adding.is_finished() {
        buy(&old, &sku, purchases % 3, purchases % 3).await;
        purchases += 1;
    }
    println!("{}{purchases} purchases meanwhile", adding.await.unwrap());
    let after = status(name).unwrap();
    let new = Api::of(&after);
    assert_eq!(voters(&after).await, [1, 2, 3, 4]);
    buy(&new, &sku, 3, 3).await;
    buy(&new, &sku, 3, 0).await;
    links_are_used(&after).await;

    deploy(name, &add, 0);
    assert_eq!(status(name).unwrap(), after, "a process has restarted");

    // `orders-eu` has not restarted, and must find a leader that none of its flags names.
    let node = &after.process("inventory-sa").unwrap().http;
    let inventory = after.inventory_admin().unwrap();
    inventory.transfer_leader(node).await.unwrap();
    eventually("the new node to lead", async || {
        (inventory.view().await.ok()?.leader?.id == 4).then_some(())
    })
    .await;
    buy(&new, &sku, 0, 0).await;

    deploy(name, &["down"], 0);
    deploy(name, &["up", "--detach", "--topology", file], 0);
    let again = status(name).unwrap();
    assert_eq!(voters(&again).await, [1, 2, 3, 4]);
    buy(&Api::of(&again), &sku, 3, 3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_sells_while_it_gets_a_region() {
    grows("three-regions", THREE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_with_a_standby_sells_while_it_gets_a_region() {
    grows("ha", HA).await;
}

/// Waits until etcd has started members in exactly these regions.
async fn etcd_has(name: &str, regions: &[&str]) {
    let etcd = Client::new(&status(name).unwrap().process("etcd-us").unwrap().http);
    until("the members of etcd", async || {
        let list = etcd.post("/v3/cluster/member/list", json!({})).await;
        let list = saw(list.json());
        let members = list["members"].as_array().unwrap();
        let has = |region: &&str| {
            let name = format!("etcd-{region}");
            members.iter().any(|member| member["name"] == name)
        };
        members.len() == regions.len() && regions.iter().all(has)
    })
    .await;
}

fn kill_region(name: &str, region: &str) {
    let processes = status(name).unwrap().processes.into_iter();
    let own = processes.filter(|process| process.region == region);
    let control = TopologyDir::of(name).unwrap().control().unwrap();
    let names = Vec::from_iter(own.map(|process| process.name));
    control.kill(&names).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn postgresql_fails_over_after_an_etcd_member_and_a_region_were_replaced() {
    let named = Named(format!("etcd-{}", std::process::id()));
    let name = named.0.as_str();
    deploy(name, &["up", "--detach", "--topology", "ha"], 0);
    let topology = status(name).unwrap();

    deploy(name, &["stop", "etcd-eu"], 0);
    let data = &topology.process("etcd-eu").unwrap().data_dir;
    fs::remove_dir_all(data.as_ref().unwrap()).unwrap();
    deploy(name, &["start", "etcd-eu"], 0);
    etcd_has(name, &["eu", "us", "ap"]).await;

    kill_region(name, "ap");
    until("ap to be forgotten", async || {
        let output = run(name, &["region", "forget", "ap"]);
        saw(text(&output));
        output.status.success()
    })
    .await;
    etcd_has(name, &["eu", "us"]).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("four.toml");
    fs::write(&file, format!("{HA}{SA}")).unwrap();
    let file = file.to_str().unwrap();
    deploy(name, &["region", "add", "sa", "--topology", file], 0);
    etcd_has(name, &["eu", "us", "sa"]).await;

    let standby = topology.process("postgres-us").unwrap();
    let patroni = Client::new(standby.admin.as_ref().unwrap());
    eventually("a standby", async || if_success(patroni.get("/sync")).await).await;
    kill_region(name, "eu");
    eventually("a failover", async || {
        if_success(patroni.get("/primary")).await
    })
    .await;

    // A region that is still in the file joins again.
    deploy(name, &["down"], 0);
    deploy(name, &["up", "--detach", "--topology", file], 0);
    etcd_has(name, &["eu", "us", "ap", "sa"]).await;
}
