//! Receives the first stock of products.

use std::{fs, path::Path};

use anyhow::{Context, ensure};
use futures_util::StreamExt;
use inventory_api::{BatchRequest, CommandRequest, InventoryClient, OutcomeCode, ReceiveRequest};
use serde::Deserialize;
use storefront_types::{CommandId, LocationId, Quantity, Sku};
use uuid::Uuid;

use crate::{
    cluster::{Cluster, context},
    new_locations,
    output::Output,
};

/// Commands in one request. Receipts of one SKU are never split, so a SKU has all of its first
/// stock or none.
const BATCH: usize = 200;

/// One line of the file.
#[derive(Deserialize)]
struct Line {
    sku: Sku,
    quantity: u32,
}

/// Skips SKUs that the inventory already has, so an interrupted command can be repeated.
pub(crate) async fn run(
    cluster: &Cluster,
    output: Output,
    file: &Path,
    locations: &[LocationId],
    only_known_locations: bool,
) -> anyhow::Result<u8> {
    let text =
        fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let parse = |(nth, line): (usize, &str)| {
        serde_json::from_str::<Line>(line)
            .with_context(|| format!("{}, line {}", file.display(), nth + 1))
    };
    let lines: Vec<Line> = text
        .lines()
        .enumerate()
        .map(parse)
        .collect::<anyhow::Result<_>>()?;
    let client = &cluster.client;
    new_locations::report(client, locations.iter(), only_known_locations).await?;
    let mut commands = Vec::new();
    let mut received = 0;
    let mut known = cluster
        .stock_of(lines.iter().map(|line| &line.sku))
        .boxed_local();
    for line in &lines {
        if let Some(stock) = known.next().await
            && stock?.is_some()
        {
            continue;
        }
        received += 1;
        commands.extend(receipts(line, locations)?);
        if commands.len() >= BATCH {
            send(client, std::mem::take(&mut commands)).await?;
        }
    }
    send(client, commands).await?;
    let known = lines.len() - received;
    eprintln!("received {received} SKUs; {known} had stock already");
    if output == Output::Json {
        println!(
            "{}",
            serde_json::json!({"received": received, "unchanged": known})
        );
    }
    Ok(0)
}

/// Spreads the units evenly over the locations.
fn receipts(line: &Line, locations: &[LocationId]) -> anyhow::Result<Vec<CommandRequest>> {
    let count = u32::try_from(locations.len())?;
    let mut receipts = Vec::new();
    for (nth, location) in (0..).zip(locations) {
        let Ok(quantity) =
            Quantity::new(line.quantity / count + u32::from(nth < line.quantity % count))
        else {
            continue;
        };
        // Two commands that run at the same time send the same ids, and the inventory executes each
        // id once.
        let hash = blake3::hash(format!("first stock/{}/{location}", line.sku).as_bytes());
        let id = CommandId::new(Uuid::new_v8(
            *hash
                .as_bytes()
                .first_chunk()
                .context("a hash has 32 bytes")?,
        ));
        receipts.push(CommandRequest::Receive(ReceiveRequest {
            id,
            sku: line.sku.clone(),
            location: location.clone(),
            quantity,
        }));
    }
    Ok(receipts)
}

async fn send(client: &InventoryClient, commands: Vec<CommandRequest>) -> anyhow::Result<()> {
    if commands.is_empty() {
        return Ok(());
    }
    let outcomes = client.batch(&context(), &BatchRequest { commands }).await?;
    let refused = outcomes
        .iter()
        .find(|outcome| outcome.outcome != OutcomeCode::Ok);
    ensure!(
        refused.is_none(),
        "the inventory refused a receipt: {refused:?}"
    );
    Ok(())
}
