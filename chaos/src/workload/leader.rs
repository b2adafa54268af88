//! Asks the inventory's nodes who leads.

use std::time::Duration;

use inventory_api::{ClusterView, InventoryClient};
use storefront_service::background_context;
use tokio::time::timeout;

pub(crate) struct Poll<'a> {
    pub(super) address: &'a str,
    pub(super) view: Option<ClusterView>,
    /// The node neither responded nor refused the connection.
    timed_out: bool,
}

pub(crate) async fn poll<'a>(
    client: &InventoryClient,
    address: &'a str,
    deadline: Duration,
) -> Poll<'a> {
    let client = client.clone();
    let node = address.to_owned();
    // The task outlives the deadline. A new connection takes three round trips, so each poll of a distant
    // or busy node would otherwise begin a handshake, and abandon it.
    let asked = tokio::spawn(async move { client.view_of(&background_context(), &node).await });
    let view = timeout(deadline, asked).await;
    Poll {
        address,
        timed_out: view.is_err(),
        view: view.ok().and_then(Result::ok).flatten(),
    }
}

/// The highest term, and the address of its leader. A leader that is only slow to respond counts while a
/// follower names it. `None` if timeouts leave it open.
pub(crate) fn of<'a>(polls: &'a [Poll<'_>]) -> Option<(u64, Option<&'a String>)> {
    let views = || polls.iter().filter_map(|poll| poll.view.as_ref());
    let Some(term) = views().map(|view| view.term).max() else {
        return polls
            .iter()
            .all(|poll| !poll.timed_out)
            .then_some((0, None));
    };
    let leader = views().filter(|view| view.term == term).find_map(|view| {
        let named = view.leader.as_ref()?;
        let is_slow = polls
            .iter()
            .any(|poll| poll.timed_out && poll.address == named.address);
        (named.id == view.node_id || is_slow).then_some(&named.address)
    });
    Some((term, leader))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_slow_leader_still_leads_and_a_dead_one_does_not() {
        let view = json!({
            "cluster_id": "c", "node_id": 2, "state": "follower", "term": 7, "members": [],
            "leader": {"id": 1, "address": "one"}, "last_log_index": 0, "applied_index": 0,
        });
        let polls = |timed_out| {
            let follower = Some(serde_json::from_value(view.clone()).unwrap());
            [("one", None, timed_out), ("two", follower, false)].map(
                |(address, view, timed_out)| Poll {
                    address,
                    view,
                    timed_out,
                },
            )
        };
        assert_eq!(of(&polls(true)), Some((7, Some(&"one".to_owned()))));
        assert_eq!(of(&polls(false)), Some((7, None)));
        assert_eq!(of(&polls(true)[..1]), None);
    }
}
