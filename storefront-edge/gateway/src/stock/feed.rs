//! Follows the inventory's changes, preferably at a node of this region.
//!
//! A token is valid at every node of a cluster, so the edge can continue at another node. It reads
//! all stock again if no node has the changes after the token, or if the inventory is another
//! cluster. That happens after a restore from a backup.

use std::{
    collections::HashSet,
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::StreamExt;
use inventory_api::{ClientError, InventoryClient, StockChange};
use storefront_edge_traffic::region_address::RegionAddress;
use storefront_service::{background_context, jobs::Job};
use storefront_tls::Tls;
use storefront_types::Region;
use tokio::time::timeout;

use super::{
    LiveStock,
    nodes::{Node, near_node_works, nodes},
    table::Level,
};

/// Pause before the edge tries the next node.
const RETRY: Duration = Duration::from_millis(200);

/// The feed sends a heartbeat every half second.
const MAX_SILENCE: Duration = Duration::from_secs(2);

/// The state of a node without a leader gets older. At this age, the edge tries another node.
const MAX_STANDSTILL: Duration = Duration::from_secs(3);

/// For this time, the edge rejects a list that is older than its changes, because the node may only
/// be behind. After that, an operator must have restored older data.
const REJECT_OLD_LISTS: Duration = Duration::from_secs(60);

/// While the edge follows a node of another region, it tries those of its own region at this
/// interval. It is short, because each fault of the other region would make this region's stock
/// old, too.
const NEAR_INTERVAL: Duration = Duration::from_secs(5);

/// SKUs in one page of the list. A million SKUs have 5,000 pages.
const PAGE: u32 = 200;

/// Why a feed ended.
#[derive(Debug, thiserror::Error)]
enum Ended {
    #[error(transparent)]
    Unavailable(#[from] ClientError),
    #[error("the node sent nothing for {MAX_SILENCE:?}")]
    Silent,
    #[error("the node closed the stream")]
    Closed,
    #[error("the node has deleted the changes after the token; reading all stock again")]
    Compacted,
    #[error("the node's list is older than the changes that this edge has")]
    OldList,
    #[error("the node belongs to another cluster now")]
    Replaced,
    #[error("the node's stock is older than {MAX_STANDSTILL:?}")]
    Standstill,
    #[error("a node of this region works again")]
    NearNodeWorks,
}

/// Never returns.
pub async fn follow(
    stock: Arc<LiveStock>,
    region: Region,
    inventory: Vec<RegionAddress>,
    tls: Option<Tls>,
    job: Job,
) {
    follow_nodes(
        stock,
        nodes(&region, &inventory, tls.as_ref()),
        NEAR_INTERVAL,
        job,
    )
    .await;
}

async fn follow_nodes(stock: Arc<LiveStock>, nodes: Vec<Node>, near_interval: Duration, job: Job) {
    let mut position = Position::default();
    // The edge tries a lost node five times a second. The log needs the first failure.
    let mut was_unavailable = vec![false; nodes.len()];
    loop {
        for (nth, node) in nodes.iter().enumerate() {
            let ended =
                match follow_node(&stock, (node, &nodes), &mut position, near_interval, &job).await
                {
                    Ok(never) => match never {},
                    Err(ended) => ended,
                };
            metrics::counter!("edge_stock_feed_breaks_total").increment(1);
            let is_unavailable = matches!(ended, Ended::Unavailable(_));
            if !(is_unavailable && was_unavailable[nth]) {
                tracing::info!(%ended, node = node.address, "the inventory's feed ended; connecting again");
            }
            was_unavailable[nth] = is_unavailable;
            match ended {
                Ended::Compacted => position.token = None,
                Ended::OldList => {
                    position.token = None;
                    tokio::time::sleep(RETRY).await;
                }
                Ended::NearNodeWorks => break,
                Ended::Unavailable(_)
                | Ended::Silent
                | Ended::Closed
                | Ended::Standstill
                | Ended::Replaced => {
                    job.failed(&ended);
                    job.pause(RETRY).await;
                }
            }
        }
    }
}

/// The last change that this edge has.
#[derive(Default)]
struct Position {
    /// The cluster that issued the tokens.
    cluster: Option<String>,
    /// The edge continues after this token. Without one, it reads all stock.
    token: Option<String>,
    newest: Option<Received>,
}

impl Position {
    /// Forgets the tokens of another cluster.
    fn set_cluster(&mut self, cluster: &str) {
        let before = self.cluster.replace(cluster.to_owned());
        if before.is_some_and(|before| before != cluster) {
            tracing::warn!(
                cluster,
                "the inventory is another cluster; reading all stock again"
            );
            (self.token, self.newest) = (None, None);
        }
    }

    fn advance(&mut self, token: String) {
        self.newest = Some(Received {
            token: token.clone(),
            at: Instant::now(),
        });
        self.token = Some(token);
    }
}

/// The last token from any node.
struct Received {
    token: String,
    at: Instant,
}

async fn follow_node(
    stock: &LiveStock,
    (node, nodes): (&Node, &[Node]),
    position: &mut Position,
    near_interval: Duration,
    job: &Job,
) -> Result<std::convert::Infallible, Ended> {
    let cluster = node.cluster().await?;
    position.set_cluster(&cluster);
    if position.token.is_none() {
        position.token = Some(read_all(stock, &node.client, position.newest.as_ref()).await?);
        metrics::gauge!("edge_stock_skus").set(stock.table.len() as f64);
    }
    let mut changes = node
        .client
        .changes(&background_context(), position.token.as_deref())
        .await?
        .boxed();
    // Another process may have taken over the address since the first question. The stream stays at
    // one process.
    if node.cluster().await? != cluster {
        return Err(Ended::Replaced);
    }
    let mut near_node = std::pin::pin!(near_node_works(nodes, &cluster, near_interval));
    // Each node gets its time, also while none has a leader.
    let mut complete_until = Instant::now();
    loop {
        let next = tokio::select! {
            next = timeout(MAX_SILENCE, changes.next()) => next,
            () = &mut near_node, if !node.is_near => return Err(Ended::NearNodeWorks),
        };
        match next.map_err(|_| Ended::Silent)?.ok_or(Ended::Closed)?? {
            StockChange::Stock {
                token,
                sku,
                version,
                on_hand,
                reserved,
                available,
                ..
            } => {
                let level = Level::new(version, available, on_hand > reserved);
                stock.update(&sku, level, false);
                position.advance(token);
            }
            StockChange::Heartbeat { token, age_ms, .. } => {
                let now = Instant::now();
                if let Some(age) = age_ms.map(Duration::from_millis) {
                    stock.freshness.confirm(age, now);
                    complete_until = now - age.min(now - complete_until);
                }
                if now - complete_until >= MAX_STANDSTILL {
                    return Err(Ended::Standstill);
                }
                if age_ms.is_some() {
                    job.succeeded();
                }
                position.advance(token);
            }
            StockChange::Compacted { .. } => return Err(Ended::Compacted),
        }
    }
}

/// Reads the stock of all SKUs from one node, and removes all others. Returns the token after which
/// the changes continue.
async fn read_all(
    stock: &LiveStock,
    client: &InventoryClient,
    newest: Option<&Received>,
) -> Result<String, Ended> {
    let context = background_context();
    let mut cursor: Option<String> = None;
    let mut first: Option<String> = None;
    let mut listed = HashSet::new();
    loop {
        let page = client.stock_page(&context, PAGE, cursor.as_deref()).await?;
        let token = first.get_or_insert_with(|| page.changes_token.clone());
        // A node that has just restarted may be behind. The edge would lose the changes in between.
        let is_old = newest.is_some_and(|newest| {
            newest.at.elapsed() < REJECT_OLD_LISTS && is_before(&page.changes_token, &newest.token)
        });
        if is_old || is_before(&page.changes_token, token) {
            return Err(Ended::OldList);
        }
        for item in &page.items {
            let is_in_stock = item.on_hand() > item.reserved();
            let level = Level::new(item.version, item.available(), is_in_stock);
            stock.update(&item.sku, level, true);
            listed.insert(stock.table.key(item.sku.as_str()));
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            stock.retain(&listed);
            return Ok(first.unwrap_or(page.changes_token));
        }
    }
}

fn is_before(token: &str, other: &str) -> bool {
    match (token.parse::<u64>(), other.parse::<u64>()) {
        (Ok(token), Ok(other)) => token < other,
        _ => false,
    }
}

#[cfg(test)]
mod tests;
