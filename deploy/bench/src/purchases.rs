//! The requests of the inventory's workloads.

use anyhow::ensure;
use bytes::Bytes;
use http::{
    Request,
    header::{CONTENT_LENGTH, CONTENT_TYPE},
};
use inventory_api::{BatchRequest, CommandRequest, InventoryClient, OutcomeCode, ReceiveRequest};
use storefront_types::{CallContext, CommandId, Quantity, ReservationId, Sku};
use uuid::Uuid;

use super::{
    shared::Caller,
    wire::{Wire, post},
};

const JSON: &str = "application/json";

/// Enough units for any round.
const INITIAL_STOCK: u32 = 1_000_000_000;

/// A command, or the body of a single purchase.
fn purchase(sku: usize, command: &str) -> String {
    format!(
        r#"{{{command}"id":"{}","lines":[{{"sku":"bench-{sku}","quantity":1}}]}}"#,
        Uuid::now_v7()
    )
}

/// Buys one unit. Returns the number of successful purchases.
pub(super) async fn buy_one(wire: &mut Wire, sku: usize) -> Option<u64> {
    let request = post(
        inventory_api::paths::PURCHASES,
        JSON,
        purchase(sku, "").as_bytes(),
    );
    let (status, _) = wire.exchange(&request).await.ok()?;
    (status == 201).then_some(1)
}

/// Like [`buy_one`], on a shared connection.
pub(super) async fn buy(caller: &mut Caller, sku: usize) -> Option<u64> {
    let body = purchase(sku, "");
    let request = Request::post(inventory_api::paths::PURCHASES)
        .header(CONTENT_TYPE, JSON)
        .header(CONTENT_LENGTH, body.len());
    let status = caller
        .exchange(request.body(()).ok()?, body.into())
        .await
        .ok()?;
    (status == 201).then_some(1)
}

/// Sends many purchases in one batch. Returns the number of successful ones.
pub(super) async fn buy_many(wire: &mut Wire, skus: impl Iterator<Item = usize>) -> Option<u64> {
    batch(
        wire,
        skus.map(|sku| purchase(sku, r#""command":"purchase","#)),
    )
    .await
    .ok()
}

/// Sends many commands in one batch. Returns the number of successful ones.
async fn batch(wire: &mut Wire, commands: impl Iterator<Item = String>) -> anyhow::Result<u64> {
    let body = format!(
        r#"{{"commands":[{}]}}"#,
        commands.collect::<Vec<_>>().join(",")
    );
    let (status, answer) = wire
        .exchange(&post(inventory_api::paths::BATCH, JSON, body.as_bytes()))
        .await?;
    ensure!(
        status == 200,
        "the inventory refused a batch: {}",
        String::from_utf8_lossy(answer)
    );
    // Do not parse the response, because the load generator must leave the processors to the nodes.
    Ok(memchr::memmem::find_iter(answer, br#""outcome":"ok""#).count() as u64)
}

/// Adds stock for a range of SKUs.
pub(super) async fn receive(
    wire: &mut Wire,
    skus: std::ops::Range<usize>,
    locations: &[&str],
) -> anyhow::Result<()> {
    let wanted = (skus.len() * locations.len()) as u64;
    let places = skus.flat_map(|sku| locations.iter().map(move |location| (sku, *location)));
    let command = |(sku, location): (usize, &str)| {
        let id = Uuid::now_v7();
        format!(
            r#"{{"command":"receive","id":"{id}","sku":"bench-{sku}","location":"{location}","quantity":{INITIAL_STOCK}}}"#
        )
    };
    let accepted = batch(wire, places.map(command)).await?;
    ensure!(accepted == wanted, "the inventory did not accept all stock");
    Ok(())
}

/// Holds one unit of each SKU for a day.
pub(super) async fn reserve(wire: &mut Wire, skus: std::ops::Range<usize>) -> anyhow::Result<()> {
    let wanted = skus.len() as u64;
    let held = batch(
        wire,
        skus.map(|sku| purchase(sku, r#""command":"reserve","ttl_ms":86400000,"#)),
    )
    .await?;
    ensure!(held == wanted, "the inventory did not accept all holds");
    Ok(())
}

/// Buys and acknowledges one order for each of the first `skus` SKUs, with two lines and no memo.
pub(super) async fn finish_orders(client: &InventoryClient, skus: usize) -> anyhow::Result<()> {
    let ids: Vec<_> = (0..skus)
        .map(|_| ReservationId::new(Uuid::now_v7()))
        .collect();
    let order = |(nth, id): (usize, &ReservationId)| {
        let [first, second] =
            [nth, (nth + 1) % skus].map(|sku| format!(r#"{{"sku":"bench-{sku}","quantity":1}}"#));
        serde_json::from_str(&format!(
            r#"{{"command":"purchase","id":"{id}","lines":[{first},{second}]}}"#
        ))
    };
    let commands = ids
        .iter()
        .enumerate()
        .map(order)
        .collect::<Result<_, _>>()?;
    let context = CallContext::background(Uuid::new_v4());
    let outcomes = client.batch(&context, &BatchRequest { commands }).await?;
    ensure!(
        outcomes.iter().all(|one| one.outcome == OutcomeCode::Ok),
        "the inventory refused an order"
    );
    client.acknowledge(&context, ids).await?;
    Ok(())
}

pub(super) async fn read(caller: &mut Caller, sku: usize) -> Option<u64> {
    let status = caller
        .exchange(
            Request::get(format!("/v1/stock/bench-{sku}"))
                .body(())
                .ok()?,
            Bytes::new(),
        )
        .await
        .ok()?;
    (status == 200).then_some(1)
}

/// Adds stock for these SKUs. `nodes` need not begin with the leader.
pub(super) async fn receive_skus(nodes: &[String], skus: &[Sku]) -> anyhow::Result<()> {
    receive_with(&InventoryClient::new(nodes.to_vec()), skus).await
}

pub(super) async fn receive_with(client: &InventoryClient, skus: &[Sku]) -> anyhow::Result<()> {
    let location = "eu-1".parse::<storefront_types::LocationId>()?;
    let quantity = Quantity::new(INITIAL_STOCK)?;
    let of = |sku: &Sku| {
        let id = CommandId::new(Uuid::now_v7());
        CommandRequest::Receive(ReceiveRequest {
            id,
            sku: sku.clone(),
            location: location.clone(),
            quantity,
        })
    };
    let commands = skus.iter().map(of).collect();
    client
        .batch(
            &CallContext::background(Uuid::new_v4()),
            &BatchRequest { commands },
        )
        .await?;
    Ok(())
}
