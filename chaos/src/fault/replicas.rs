//! Checks whether the inventory nodes are in sync.

use std::time::Duration;

use deploy_api::ProcessKind;
use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use super::injector::Injector;

/// Every node must apply the leader's entries within this time, which is several heartbeats.
const APPLY_TIMEOUT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Injector {
    /// Waits up to a second until every inventory node has applied the leader's log. The error
    /// names a node that has not.
    pub async fn replicas_in_sync(&self) -> Result<(), String> {
        let began = Instant::now();
        let topology = self
            .topology()
            .await
            .map_err(|error| format!("{error:#}"))?;
        let view = self
            .admin()
            .view()
            .await
            .map_err(|error| error.to_string())?;
        if view.leader.is_none() {
            return Err("the inventory has no leader".to_owned());
        }
        let nodes = topology.http_of(ProcessKind::Inventory);
        loop {
            let views = join_all(nodes.iter().map(|node| self.admin().view_of(node))).await;
            let behind = nodes
                .iter()
                .zip(&views)
                .find_map(|(node, found)| match found {
                    Ok(found) if found.applied_index >= view.last_log_index => None,
                    Ok(found) => Some(format!(
                        "{node} has applied {} of {} entries",
                        found.applied_index, view.last_log_index
                    )),
                    Err(error) => Some(error.to_string()),
                });
            match behind {
                None => return Ok(()),
                Some(who) if began.elapsed() > APPLY_TIMEOUT => return Err(who),
                Some(_) => sleep(POLL_INTERVAL).await,
            }
        }
    }
}
