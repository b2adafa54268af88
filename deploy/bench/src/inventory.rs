//! `cargo deploy bench inventory`: three inventory nodes and the load generator, without other
//! services.

use std::time::Duration;

use uuid::Uuid;

use super::{
    Bench,
    etcd::Etcd,
    nodes::Nodes,
    purchases::{buy, buy_many, buy_one, read, receive},
    shared::Caller,
    wire::Wire,
};

const CALLERS: usize = 256;

/// Number of SKUs for uniform purchases.
const SKUS: usize = 10_000;

/// Commands in a batch, and the number of concurrent batches.
const BATCH_SIZE: usize = 1_000;
const BATCH_CALLERS: usize = 8;

/// A random SKU. The random bits of a UUID are good enough.
fn any_sku() -> usize {
    let (random, _) = Uuid::new_v4().as_u64_pair();
    usize::try_from(random >> 40).unwrap_or_default() % SKUS
}

async fn connect(address: &str, callers: usize) -> anyhow::Result<Vec<Wire>> {
    let mut wires = Vec::with_capacity(callers);
    for _ in 0..callers {
        wires.push(Wire::open(address).await?);
    }
    Ok(wires)
}

pub(super) async fn run(
    nodes: &Nodes,
    etcd: Option<&Etcd>,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let leader = nodes.nodes[nodes.leader().await?].client.clone();
    let mut setup = Wire::open(&leader).await?;
    for from in (0..SKUS).step_by(BATCH_SIZE) {
        receive(&mut setup, from..from + BATCH_SIZE, &["eu-1"]).await?;
    }
    let single =
        |sku: fn() -> usize| move |mut caller: Caller| async move || buy(&mut caller, sku()).await;
    for (name, sku, workload) in [
        (
            "inventory/purchase-single-uniform",
            any_sku as fn() -> usize,
            "put",
        ),
        ("inventory/purchase-single-hot", || 0, "hot"),
        // The etcd equivalent of a purchase: decrement a counter if it is above zero.
        ("inventory/purchase-as-transaction", any_sku, "txn"),
    ] {
        let connected = async || {
            Ok(Caller::open(&leader, CALLERS)
                .await?
                .into_iter()
                .map(single(sku))
                .collect())
        };
        bench
            .measure_against(name, connected, etcd.map(|etcd| (etcd, workload, CALLERS)))
            .await?;
    }
    let alone = |mut wire: Wire| async move || buy_one(&mut wire, any_sku()).await;
    let connected = async || Ok(connect(&leader, 1).await?.into_iter().map(alone).collect());
    bench
        .measure_against(
            "inventory/purchase-one-caller",
            connected,
            etcd.map(|etcd| (etcd, "put", 1)),
        )
        .await?;
    let many = |mut wire: Wire| {
        async move || buy_many(&mut wire, (0..BATCH_SIZE).map(|_| any_sku())).await
    };
    bench
        .measure("inventory/purchase-batch", async || {
            Ok(connect(&leader, BATCH_CALLERS)
                .await?
                .into_iter()
                .map(many)
                .collect())
        })
        .await?;
    let reader = |mut caller: Caller| async move || read(&mut caller, any_sku()).await;
    let connected = async || {
        Ok(Caller::open(&leader, CALLERS)
            .await?
            .into_iter()
            .map(reader)
            .collect())
    };
    bench
        .measure_against(
            "inventory/read-linearizable",
            connected,
            etcd.map(|etcd| (etcd, "read", CALLERS)),
        )
        .await?;
    // Let the nodes finish their background work before the next benchmark.
    tokio::time::sleep(Duration::from_secs(1)).await;
    Ok(())
}
