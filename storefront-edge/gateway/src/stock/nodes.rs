//! The inventory's nodes: their order, their cluster, and whether one of this region works.

use std::time::{Duration, Instant};

use futures_util::StreamExt;
use inventory_api::{ClientError, InventoryClient, StockChange};
use storefront_edge_traffic::region_address::RegionAddress;
use storefront_service::background_context;
use storefront_tls::Tls;
use storefront_types::Region;
use tokio::time::timeout;

/// Timeout of a request to a node.
const TIMEOUT: Duration = Duration::from_secs(3);

/// A node with a leader confirms its stock every half second.
const MAX_STANDSTILL: Duration = Duration::from_secs(3);

pub(super) struct Node {
    pub(super) client: InventoryClient,
    pub(super) address: String,
    /// True if it is in this region.
    pub(super) is_near: bool,
    tls: Option<Tls>,
}

/// Returns the nodes, with those of this region first.
pub(super) fn nodes(region: &Region, inventory: &[RegionAddress], tls: Option<&Tls>) -> Vec<Node> {
    let node = |at: &RegionAddress| Node {
        client: client(&at.address, tls),
        address: at.address.clone(),
        is_near: at.region == *region,
        tls: tls.cloned(),
    };
    let mut nodes: Vec<Node> = inventory.iter().map(node).collect();
    nodes.sort_by_key(|node| !node.is_near);
    nodes
}

fn client(address: &str, tls: Option<&Tls>) -> InventoryClient {
    InventoryClient::new(vec![address.to_owned()])
        .with_tls(tls)
        .with_deadline(TIMEOUT)
}

impl Node {
    /// Asks for the id of the node's cluster. This needs a new client, because a client learns the
    /// other members from the response and then asks them too.
    pub(super) async fn cluster(&self) -> Result<String, ClientError> {
        let view = client(&self.address, self.tls.as_ref())
            .cluster(&background_context())
            .await?;
        Ok(view.cluster_id)
    }

    /// Returns true if the node belongs to this cluster, and soon has all changes from before this call.
    async fn works(&self, cluster: &str) -> bool {
        let began = Instant::now();
        let advances = async {
            let mut changes = self
                .client
                .changes(&background_context(), None)
                .await
                .ok()?
                .boxed();
            loop {
                if let StockChange::Heartbeat {
                    age_ms: Some(age_ms),
                    ..
                } = changes.next().await?.ok()?
                    && Duration::from_millis(age_ms) < began.elapsed()
                {
                    return Some(());
                }
            }
        };
        let same_cluster = async { self.cluster().await.is_ok_and(|known| known == cluster) };
        timeout(MAX_STANDSTILL, advances)
            .await
            .ok()
            .flatten()
            .is_some()
            && same_cluster.await
    }
}

/// Returns when a node of this region works.
pub(super) async fn near_node_works(nodes: &[Node], cluster: &str, interval: Duration) {
    let near: Vec<&Node> = nodes.iter().filter(|node| node.is_near).collect();
    if near.is_empty() {
        std::future::pending::<()>().await;
    }
    loop {
        tokio::time::sleep(interval).await;
        for node in &near {
            if node.works(cluster).await {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_of_this_region_come_first() {
        let inventory: Vec<RegionAddress> = ["us=a", "eu=b", "ap=c"]
            .iter()
            .map(|text| text.parse().unwrap())
            .collect();
        let nodes = nodes(&"eu".parse().unwrap(), &inventory, None);
        let order: Vec<_> = nodes
            .iter()
            .map(|node| (node.address.as_str(), node.is_near))
            .collect();
        assert_eq!(order, [("b", true), ("a", false), ("c", false)]);
    }
}
