//! Shows stock, reservations and stock changes.

use std::time::{Duration, Instant};

use futures_util::StreamExt;
use inventory_api::{Consistency, Reservation, ReservationState, Stock, StockChange};
use storefront_types::{MAX_PAGE_LIMIT, ReservationId, Sku};

use crate::{
    cluster::{Cluster, context},
    output::{FAILED, Output, name, print, timestamp},
};

/// Any node lists the stock, also one that has not heard of the others for hours.
async fn warn_without_leader(cluster: &Cluster) {
    let view = cluster.admin.view().await;
    if view.is_ok_and(|view| view.leader.is_none()) {
        eprintln!("the inventory has no leader, so these numbers may be old");
    }
}

pub(crate) async fn stock(
    cluster: &Cluster,
    output: Output,
    sku: Option<Sku>,
    limit: u32,
) -> anyhow::Result<u8> {
    let client = &cluster.client;
    let found = match sku {
        Some(sku) => {
            let found = client
                .stock(&context(), &sku, Consistency::Linearizable)
                .await?;
            let Some(found) = found else {
                eprintln!("the inventory does not know {sku}");
                return Ok(FAILED);
            };
            vec![found]
        }
        None => {
            warn_without_leader(cluster).await;
            let mut found = Vec::new();
            let mut cursor = None;
            loop {
                let left = limit.saturating_sub(u32::try_from(found.len())?);
                let page = client
                    .stock_page(&context(), left.min(MAX_PAGE_LIMIT), cursor.as_deref())
                    .await?;
                found.extend(page.items);
                cursor = page.next_cursor;
                if cursor.is_none() || found.len() >= limit as usize {
                    break found;
                }
            }
        }
    };
    let rows = found.iter().flat_map(|stock: &Stock| {
        let row = |at: &str, on_hand: String, reserved: String, available: u64| {
            [
                stock.sku.to_string(),
                at.to_owned(),
                on_hand,
                reserved,
                available.to_string(),
                stock.version.to_string(),
            ]
        };
        let locations = stock.locations.iter().map(move |at| {
            let on_hand = i128::from(at.on_hand) - i128::from(at.missing);
            row(
                at.location.as_str(),
                on_hand.to_string(),
                at.reserved.to_string(),
                at.available,
            )
        });
        let in_advance = stock.in_advance.map(|of| {
            let units = of.units.to_string();
            row("(in advance)", units, String::new(), of.available)
        });
        locations.chain(in_advance)
    });
    print(
        output,
        &found,
        [
            "sku",
            "location",
            "on hand",
            "reserved",
            "available",
            "version",
        ],
        rows,
    )?;
    Ok(0)
}

/// Prints the stock of all SKUs as a sheet that `import` reads.
pub(crate) async fn sheet(cluster: &Cluster) -> anyhow::Result<u8> {
    warn_without_leader(cluster).await;
    println!("SKU,Location,On hand (current),On hand (new)");
    let mut cursor = None;
    loop {
        let page = cluster
            .client
            .stock_page(&context(), MAX_PAGE_LIMIT, cursor.as_deref())
            .await?;
        for stock in &page.items {
            let sku = stock.sku.as_str().replace('"', "\"\"");
            for at in &stock.locations {
                println!("\"{sku}\",{},{},", at.location, at.on_hand);
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(0);
        }
    }
}

pub(crate) fn state(text: &str) -> Result<ReservationState, &'static str> {
    serde_json::from_value(text.into())
        .map_err(|_| "it must be reserved, confirmed, acknowledged, released or expired")
}

pub(crate) async fn reservations(
    cluster: &Cluster,
    output: Output,
    id: Option<ReservationId>,
    state: ReservationState,
    limit: u32,
) -> anyhow::Result<u8> {
    let client = &cluster.client;
    let found = match id {
        Some(id) => {
            let Some(found) = client.reservation(&context(), id).await? else {
                eprintln!("there is no reservation {id}, or it ended more than 48 hours ago");
                return Ok(FAILED);
            };
            vec![found]
        }
        None => {
            let mut found = Vec::new();
            let mut cursor = None;
            loop {
                let page = client
                    .reservations(&context(), state, limit, cursor.as_deref())
                    .await?;
                found.extend(page.items);
                cursor = page.next_cursor;
                if cursor.is_none() || found.len() >= limit as usize {
                    break;
                }
            }
            found.truncate(limit as usize);
            found
        }
    };
    let rows = found.iter().map(|of: &Reservation| {
        let lines = of
            .lines
            .iter()
            .map(|line| format!("{} x {}", line.quantity, line.sku))
            .collect::<Vec<_>>();
        let last = of
            .changes
            .last()
            .map(|change| timestamp(change.at))
            .unwrap_or_default();
        [of.id.to_string(), name(&of.state), lines.join(", "), last]
    });
    print(output, &found, ["id", "state", "lines", "changed"], rows)?;
    Ok(0)
}

/// Failed attempts before the command gives up. It tries each node several times.
const MAX_BROKEN: u32 = 20;

/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(500);

/// Time without a leader after which the command says so. An election takes less.
const MAX_STANDSTILL: Duration = Duration::from_secs(10);

/// Parses the token of a change.
pub(crate) fn token(text: &str) -> Result<u64, String> {
    text.parse()
        .map_err(|_| "it must be a `token` from `watch --output json`".to_owned())
}

/// Returns true if the token is from another history, because the log ends before it.
fn is_ahead(token: Option<&str>, end: &str) -> bool {
    let index = |token: &str| token.parse::<u64>().ok();
    token.and_then(index) > index(end)
}

pub(crate) async fn watch(
    cluster: &Cluster,
    output: Output,
    after: Option<u64>,
    count: Option<usize>,
) -> anyhow::Result<u8> {
    let client = &cluster.client;
    let mut token = after.map(|after| after.to_string());
    // Fails without a leader, because then there are no changes.
    let now = client
        .stock_page_of(&context(), 1, None, Consistency::Linearizable)
        .await?
        .changes_token;
    let lost = |oldest: &str| {
        anyhow::anyhow!(
            "the token is too old, or from before a restore. Read the stock again, and watch with --after {oldest}"
        )
    };
    if is_ahead(token.as_deref(), &now) {
        return Err(lost(&now));
    }
    let mut seen = 0;
    let mut broken = 0;
    let mut advanced = Instant::now();
    loop {
        // If a node does not respond, or no longer has the changes, the next attempt uses another
        // node.
        let mut changes = match client.changes(&context(), token.as_deref()).await {
            Ok(changes) => Box::pin(changes),
            Err(error) if broken >= MAX_BROKEN => return Err(error.into()),
            Err(_) => {
                broken += 1;
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        while let Some(Ok(change)) = changes.next().await {
            match &change {
                StockChange::Compacted { oldest } => {
                    if broken >= MAX_BROKEN || is_ahead(token.as_deref(), oldest) {
                        return Err(lost(oldest));
                    }
                    break;
                }
                StockChange::Heartbeat {
                    token: now, age_ms, ..
                } => {
                    (token, broken) = (Some(now.clone()), 0);
                    if let Some(age) = age_ms.map(Duration::from_millis)
                        && age < advanced.elapsed()
                    {
                        advanced = Instant::now() - age;
                    } else if advanced.elapsed() > MAX_STANDSTILL {
                        eprintln!(
                            "the node has had no leader for {MAX_STANDSTILL:?}. Asking another one"
                        );
                        advanced = Instant::now();
                        break;
                    }
                    continue;
                }
                StockChange::Stock {
                    token: now,
                    sku,
                    version,
                    on_hand,
                    reserved,
                    available,
                    ..
                } => {
                    (token, broken) = (Some(now.clone()), 0);
                    match output {
                        Output::Json => println!("{}", serde_json::to_string(&change)?),
                        Output::Table => {
                            println!(
                                "{sku}  version {version}  on hand {on_hand}  reserved {reserved}  available {available}"
                            );
                        }
                    }
                }
            }
            seen += 1;
            if count.is_some_and(|count| seen >= count) {
                return Ok(0);
            }
        }
        // Continue with another node.
        broken += 1;
        client.ask_another();
        tokio::time::sleep(PAUSE).await;
    }
}
