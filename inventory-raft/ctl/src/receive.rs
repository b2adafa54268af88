//! Receives units of one SKU, or the first stock of the products in a file.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs, iter,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::Args;
use futures_util::StreamExt;
use inventory_api::{
    BatchRequest, CommandRequest, Consistency, InventoryClient, OutcomeCode, ReceiveRequest,
};
use serde::Deserialize;
use storefront_types::{CommandId, LocationId, Quantity, Sku};
use uuid::Uuid;

use crate::{
    cluster::{Cluster, context},
    count_sheet::slug,
    new_locations,
    output::{Output, WRONG_USAGE},
};

/// Commands in one request. Receipts of one SKU are never split, so a SKU has all of its first
/// stock or none.
const BATCH_SIZE: usize = 200;

/// Gets the first units of an empty inventory, unless the command names a location.
const FIRST_LOCATION: &str = "main";

#[derive(Debug, Args)]
pub(crate) struct Receive {
    /// A SKU if a quantity follows, and otherwise the file
    #[arg(value_name = "SKU|FILE")]
    source: PathBuf,
    /// Units to add
    #[arg(value_parser = quantity)]
    quantity: Option<Quantity>,
    /// Ids of locations, separated by commas. They share the units of each SKU evenly, unless the
    /// file names several locations, or one that is among these or has stock. Default for one SKU:
    /// its only location, or that of the inventory, or `main` in an empty one
    #[arg(
        long,
        visible_alias = "location",
        value_delimiter = ',',
        required_unless_present = "quantity"
    )]
    locations: Vec<LocationId>,
    /// Change nothing if the inventory does not know one of the locations. By default, the command
    /// names it and adds it
    #[arg(long)]
    only_known_locations: bool,
}

fn quantity(text: &str) -> anyhow::Result<Quantity> {
    Ok(Quantity::new(text.parse()?)?)
}

/// One line of the file.
#[derive(Deserialize)]
struct Line {
    sku: Sku,
    quantity: u32,
    /// The parts of the quantity, by the names that the merchant's file has for its locations.
    #[serde(default)]
    locations: BTreeMap<String, u32>,
}

pub(crate) async fn run(cluster: &Cluster, output: Output, wanted: Receive) -> anyhow::Result<u8> {
    let Receive {
        source,
        quantity,
        mut locations,
        only_known_locations,
    } = wanted;
    let Some(quantity) = quantity else {
        return first_stock(cluster, output, &source, &locations, only_known_locations).await;
    };
    let sku = match Sku::parse(&source.to_string_lossy()) {
        Ok(sku) => sku,
        Err(error) => {
            eprintln!("error: {} is no SKU: {error}", source.display());
            return Ok(WRONG_USAGE);
        }
    };
    let client = &cluster.client;
    if locations.is_empty() {
        locations = usual_locations(client, &sku).await?;
        if locations.len() > 1 {
            let names = Vec::from_iter(locations.iter().map(LocationId::as_str));
            eprintln!("error: choose with --location: {}", names.join(", "));
            return Ok(WRONG_USAGE);
        }
    }
    new_locations::report(client, locations.iter(), only_known_locations).await?;
    let line = Line {
        sku,
        quantity: quantity.get(),
        locations: BTreeMap::new(),
    };
    let named = BTreeMap::new();
    let shares = shares(&line, &named, &locations)?;
    let delivery = Uuid::new_v4().to_string();
    send(client, receipts(&delivery, &line.sku, shares)?)
        .await
        .context("before you repeat the command, look with `ledger` whether the units arrived")?;
    let names = Vec::from_iter(locations.iter().map(LocationId::as_str));
    eprintln!(
        "received {} x {} at {}",
        line.quantity,
        line.sku,
        names.join(", ")
    );
    if output == Output::Json {
        println!("{}", serde_json::json!({"received": 1, "unchanged": 0}));
    }
    Ok(0)
}

/// The locations of the SKU, or those of the inventory if the SKU is new. Never empty.
async fn usual_locations(client: &InventoryClient, sku: &Sku) -> anyhow::Result<Vec<LocationId>> {
    let stock = client
        .stock(&context(), sku, Consistency::Linearizable)
        .await?;
    let own = stock.into_iter().flat_map(|stock| stock.locations);
    let mut locations = Vec::from_iter(own.map(|at| at.location));
    if locations.is_empty() {
        locations.extend(new_locations::known(client, iter::empty()).await?);
    }
    if locations.is_empty() {
        locations.push(FIRST_LOCATION.parse()?);
    }
    Ok(locations)
}

/// Skips SKUs that the inventory already has, so an interrupted command can be repeated.
async fn first_stock(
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
        let shares = shares(line, &named, locations)?;
        commands.extend(receipts("first stock", &line.sku, shares)?);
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

fn receipts(
    delivery: &str,
    sku: &Sku,
    shares: BTreeMap<&LocationId, u32>,
) -> anyhow::Result<Vec<CommandRequest>> {
    let mut receipts = Vec::new();
    for (location, units) in shares {
        let Ok(quantity) = Quantity::new(units) else {
            continue;
        };
        // Two commands for the same delivery send the same ids, and the inventory executes each id
        // once.
        let hash = blake3::hash(format!("{delivery}/{sku}/{location}").as_bytes());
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
