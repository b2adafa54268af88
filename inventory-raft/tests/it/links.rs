//! A cluster whose nodes reach each other through the fault proxy.

use std::{sync::Arc, time::Duration};

use fault_proxy::{Condition, Fault, Impairment, LinkSpec, Links};
use inventory_api::paths;
use test_support::until;

use crate::cluster::Cluster;

pub(crate) const FAULT: &str = "fault";

/// A link from one node to a port of another.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    pub(crate) from: usize,
    pub(crate) to: usize,
    pub(crate) port: &'static str,
}

impl Link {
    fn all() -> impl Iterator<Item = Self> {
        let pairs = (0..3).flat_map(|from| (0..3).map(move |to| (from, to)));
        let pairs = pairs.filter(|(from, to)| from != to);
        pairs.flat_map(|(from, to)| ["raft", "client"].map(|port| Self { from, to, port }))
    }

    fn name(self) -> String {
        format!("{}>{}:{}", self.from, self.to, self.port)
    }
}

/// The first node is the preferred leader, and leads.
pub(crate) async fn linked(arguments: &[&str]) -> (Cluster, Arc<Links>) {
    distant(Duration::ZERO, arguments).await
}

/// Like [`linked`], with a delay on all links from the start.
pub(crate) async fn distant(one_way: Duration, arguments: &[&str]) -> (Cluster, Arc<Links>) {
    let mut cluster = Cluster::with(&[&["--leader-region", "r1"], arguments].concat(), true).await;
    let spec = |link: Link| {
        let to = &cluster.nodes[link.to];
        let target = if link.port == "raft" {
            &to.raft
        } else {
            &to.client
        };
        LinkSpec {
            name: link.name(),
            from: link.from.to_string(),
            to: link.to.to_string(),
            listen: "127.0.0.1:0".parse().unwrap(),
            target: target.parse().unwrap(),
            base: delay(one_way),
        }
    };
    let links = Links::open(Link::all().map(spec).collect()).unwrap();
    for link in links.views() {
        let via = [
            "--via".to_owned(),
            format!("{}={}", link.target, link.listen),
        ];
        cluster.nodes[link.from.parse::<usize>().unwrap()]
            .arguments
            .extend(via);
    }
    cluster
        .restart_all(async |cluster, at| cluster.kill(at))
        .await;
    cluster.first_election_ends().await;
    until("the first node to lead", async || {
        let leader = &cluster.nodes[cluster.leader().await].http;
        let transfer = leader.post(paths::admin::TRANSFER_LEADER, serde_json::json!({"to": 1}));
        let answer = transfer.try_send().await;
        answer.is_ok_and(|answer| answer.text.contains("unchanged"))
    })
    .await;
    (cluster, links)
}

pub(crate) fn impair(links: &Links, condition: Condition, is_hit: impl Fn(&Link) -> bool) {
    let fault = Fault {
        links: Link::all().filter(is_hit).map(Link::name).collect(),
        condition,
        lease_ms: 120_000,
    };
    links.set(FAULT, fault).unwrap();
}

pub(crate) fn delay(one_way: Duration) -> Condition {
    Condition::both_ways(Impairment {
        latency_us: one_way.as_micros().try_into().unwrap(),
        ..Impairment::default()
    })
}
