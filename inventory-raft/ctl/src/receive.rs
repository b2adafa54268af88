//! Receives the first stock of products.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use anyhow::{Context, ensure};
use futures_util::StreamExt;
use inventory_api::{BatchRequest, CommandRequest, InventoryClient, OutcomeCode, ReceiveRequest};
use serde::Deserialize;
use storefront_types::{CommandId, LocationId, Quantity, Sku};
use uuid::Uuid;

use crate::{
    cluster::{Cluster, context},
    count_sheet::slug,
    new_locations,
    output::Output,
};

/// Commands in one request. Receipts of one SKU are never split, so a SKU has all of its first
/// stock or none.
const BATCH_SIZE: usize = 200;

/// One line of the file.
#[derive(Deserialize)]
struct Line {
    sku: Sku,
    quantity: u32,
    /// The parts of the quantity, by the names that the merchant's file has for its locations.
    #[serde(default)]
    locations: BTreeMap<String, u32>,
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
    let named = named_locations(client, &lines, locations).await?;
    let wanted = locations.iter().chain(named.values());
    new_locations::report(client, wanted, only_known_locations).await?;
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
        commands.extend(receipts(&line.sku, shares(line, &named, locations)?)?);
        if commands.len() >= BATCH_SIZE {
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

/// The id for each location that the file names. A single unknown name is what the old shop called
/// its only warehouse, so its units go to the chosen locations.
async fn named_locations<'a>(
    client: &InventoryClient,
    lines: &'a [Line],
    chosen: &[LocationId],
) -> anyhow::Result<BTreeMap<&'a str, LocationId>> {
    let names = lines.iter().flat_map(|line| line.locations.keys());
    let names: BTreeSet<&str> = names.map(String::as_str).collect();
    let is_single = names.len() == 1;
    let mut ids = BTreeMap::new();
    for name in names.into_iter().filter(|name| !name.is_empty()) {
        match slug(name).parse::<LocationId>() {
            Ok(id) => {
                ids.insert(name, id);
            }
            Err(_) => ensure!(
                is_single,
                "the location {name:?} needs a name of letters from A to Z and digits; rename it in the file"
            ),
        }
    }
    if is_single {
        let known = new_locations::known(client, ids.values()).await?;
        ids.retain(|_, id| chosen.contains(id) || known.contains(id));
    }
    Ok(ids)
}

/// The units of a line at each location. Those without one are spread evenly over the chosen ones.
fn shares<'a>(
    line: &Line,
    named: &'a BTreeMap<&str, LocationId>,
    chosen: &'a [LocationId],
) -> anyhow::Result<BTreeMap<&'a LocationId, u32>> {
    let mut shares = BTreeMap::new();
    let mut rest = line.quantity;
    for (name, units) in &line.locations {
        if let Some(location) = named.get(name.as_str()) {
            rest = rest.checked_sub(*units).with_context(|| {
                format!("the locations of {} have more than its quantity", line.sku)
            })?;
            *shares.entry(location).or_default() += units;
        }
    }
    let count = u32::try_from(chosen.len())?;
    for (nth, location) in (0..).zip(chosen) {
        *shares.entry(location).or_default() += rest / count + u32::from(nth < rest % count);
    }
    Ok(shares)
}

fn receipts(sku: &Sku, shares: BTreeMap<&LocationId, u32>) -> anyhow::Result<Vec<CommandRequest>> {
    let mut receipts = Vec::new();
    for (location, units) in shares {
        let Ok(quantity) = Quantity::new(units) else {
            continue;
        };
        // Two commands that run at the same time send the same ids, and the inventory executes each
        // id once.
        let hash = blake3::hash(format!("first stock/{sku}/{location}").as_bytes());
        let id = CommandId::new(Uuid::new_v8(
            *hash
                .as_bytes()
                .first_chunk()
                .context("a hash has 32 bytes")?,
        ));
        receipts.push(CommandRequest::Receive(ReceiveRequest {
            id,
            sku: sku.clone(),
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
