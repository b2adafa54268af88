//! Collects what the live page shows. It asks every process directly, so it needs no region, no leader
//! and no PostgreSQL.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime},
};

use audit::OWN_SKUS;
use deploy_api::{Process, ProcessKind, Topology};
use fault_proxy::FaultView;
use futures_util::future::join_all;
use inventory_api::InventoryClient;
use reqwest::Client;
use serde::{Deserialize, Serialize};
use storefront_failover::{Overview, ShopProblem, Standby};
use storefront_service::background_context;
use storefront_types::MAX_PAGE_LIMIT;
use tokio::{
    sync::Mutex,
    time::{Instant, timeout},
};

use super::timeline::{History, find_leader, follow, note, unix_ms};
use crate::fault::{Injector, health};

/// A silent process must not delay the next update, which is due after a second.
const TIMEOUT: Duration = Duration::from_millis(900);

/// Pages that ask within this time share one status.
const FRESH_FOR: Duration = Duration::from_millis(500);

/// A younger order is on its usual way to PostgreSQL.
const RECORDED_AFTER_MS: u64 = 2_000;

/// The waiting orders are counted up to a thousand.
const MAX_PAGES: usize = 5;

#[derive(Serialize)]
pub(super) struct Status {
    name: String,
    /// Since 1970.
    at_ms: u128,
    /// The region of the inventory's leader.
    leader: Option<String>,
    /// False if timeouts leave open whether there is a leader.
    is_leader_known: bool,
    pub(super) primary: Option<String>,
    /// `None` while the inventory does not respond.
    waiting_orders: Option<Waiting>,
    regions: Vec<RegionStatus>,
    links: Vec<LinkStatus>,
    /// Each with its text.
    problems: Vec<(String, ShopProblem)>,
    #[serde(flatten)]
    history: History,
}

/// Accepted orders that PostgreSQL lacks.
#[derive(Default, Serialize)]
struct Waiting {
    count: usize,
    has_more: bool,
}

#[derive(Serialize)]
struct RegionStatus {
    name: String,
    health: Health,
    standby: Option<Standby>,
    /// To the primary.
    round_trip_ms: Option<u64>,
    /// By HTTP status, since the start of its edge.
    checkouts: Option<BTreeMap<u16, u64>>,
    stopped: Vec<String>,
}

/// The first three are the responses of `/health/region`.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
enum Health {
    Sells,
    Drained,
    CannotSell,
    Silent,
    Down,
    /// The region has no edge.
    VoterOnly,
}

#[derive(Deserialize)]
struct HealthResponse {
    status: Health,
}

/// All connections between two regions.
#[derive(Serialize)]
struct LinkStatus {
    regions: [String; 2],
    round_trip_ms: u64,
    has_fault: bool,
}

pub(super) struct Monitor {
    injector: Injector,
    inventory: InventoryClient,
    http: Client,
    topology_file: PathBuf,
    history: Arc<Mutex<History>>,
    last: Mutex<Option<(Instant, Arc<Status>)>>,
}

fn of_kind(topology: &Topology, kind: ProcessKind) -> impl Iterator<Item = &Process> {
    topology
        .processes
        .iter()
        .filter(move |process| process.kind == kind)
}

impl Monitor {
    pub(super) async fn new(injector: Injector, topology_file: &Path) -> anyhow::Result<Self> {
        let inventory = injector.topology().await?.inventory()?;
        let history = Arc::<Mutex<History>>::default();
        let sources = (injector.clone(), inventory.clone());
        tokio::spawn(follow(history.clone(), sources, topology_file.to_owned()));
        Ok(Self {
            inventory,
            injector,
            http: Client::builder().timeout(TIMEOUT).no_proxy().build()?,
            topology_file: topology_file.to_owned(),
            history,
            last: Mutex::default(),
        })
    }

    /// Fails if the launcher has stopped.
    pub(super) async fn status(&self) -> anyhow::Result<Arc<Status>> {
        let asked = Instant::now();
        let mut last = self.last.lock().await;
        if let Some((_, status)) = last.as_ref().filter(|(until, _)| asked < *until) {
            return Ok(status.clone());
        }
        let status = Arc::new(self.collect().await?);
        *last = Some((Instant::now().max(asked + FRESH_FOR), status.clone()));
        Ok(status)
    }

    async fn collect(&self) -> anyhow::Result<Status> {
        let topology = &self.injector.topology().await?;
        let at_ms = unix_ms(SystemTime::now());
        let nodes = of_kind(topology, ProcessKind::Inventory);
        let mut names = Vec::from_iter(nodes.map(|node| node.region.as_str()));
        names.dedup();
        let seen = find_leader(&self.inventory, topology, TIMEOUT);
        let reports = health::reports(&self.http, topology);
        let regions = join_all(names.iter().map(|name| self.region(topology, name)));
        let waiting = timeout(TIMEOUT, self.waiting_orders());
        let (seen, reports, mut regions, waiting, faults) =
            tokio::join!(seen, reports, regions, waiting, self.injector.active());
        let overview = Overview::of(&reports);
        let problems = health::shop_problems(&reports, &self.topology_file);
        for region in &mut regions {
            let server = format!("postgres-{}", region.name);
            region.standby = overview
                .standbys
                .iter()
                .find(|standby| standby.name == server)
                .cloned();
            region.round_trip_ms = overview
                .regions
                .get(&region.name)
                .and_then(|of| of.round_trip_ms);
        }
        let (_, of_links) = faults?;
        let mut history = self.history.lock().await;
        if let Some(primary) = &overview.primary {
            note(&mut history.primaries, primary);
        }
        Ok(Status {
            name: topology.name.clone(),
            at_ms,
            leader: seen.flatten().map(|node| node.region.clone()),
            is_leader_known: seen.is_some(),
            primary: overview.primary,
            waiting_orders: waiting.ok().flatten(),
            problems: Vec::from_iter(problems.into_iter().map(|one| (one.to_string(), one))),
            regions,
            links: links(topology, &names, &of_links),
            history: history.clone(),
        })
    }

    async fn get(&self, address: &str, path: &str) -> Option<String> {
        let response = self
            .http
            .get(format!("http://{address}{path}"))
            .send()
            .await;
        response.ok()?.text().await.ok()
    }

    async fn region(&self, topology: &Topology, name: &str) -> RegionStatus {
        let own = Vec::from_iter(
            topology
                .processes
                .iter()
                .filter(|process| process.region == name),
        );
        let stopped = own.iter().filter(|process| process.pid.is_none());
        let stopped = Vec::from_iter(stopped.map(|process| process.name.clone()));
        let edge = own.iter().find(|process| process.kind == ProcessKind::Edge);
        let (response, metrics) = tokio::join!(
            async { self.get(&edge?.http, "/health/region").await },
            async { self.get(edge?.admin.as_ref()?, "/metrics").await },
        );
        let health = match response.and_then(|text| serde_json::from_str(&text).ok()) {
            Some(HealthResponse { status }) => status,
            None if stopped.len() == own.len() => Health::Down,
            None if edge.is_none() => Health::VoterOnly,
            None => Health::Silent,
        };
        RegionStatus {
            name: name.to_owned(),
            health,
            standby: None,
            round_trip_ms: None,
            checkouts: metrics.map(|text| text.lines().filter_map(checkout_counter).collect()),
            stopped,
        }
    }

    async fn waiting_orders(&self) -> Option<Waiting> {
        let context = background_context();
        let mut waiting = Waiting::default();
        let mut cursor = None;
        for _ in 0..MAX_PAGES {
            let page = self.inventory.unacknowledged(
                &context,
                RECORDED_AFTER_MS,
                MAX_PAGE_LIMIT,
                cursor.as_deref(),
            );
            let page = page.await.ok()?;
            let first_lines = page.items.iter().filter_map(|sale| sale.lines.first());
            waiting.count += first_lines
                .filter(|line| !line.sku.as_str().starts_with(OWN_SKUS))
                .count();
            cursor = page.next_cursor;
            waiting.has_more = cursor.is_some();
            if !waiting.has_more {
                break;
            }
        }
        // The sales of a long run's direct clients can fill all pages.
        (waiting.count > 0 || !waiting.has_more).then_some(waiting)
    }
}

fn checkout_counter(line: &str) -> Option<(u16, u64)> {
    let (status, count) = line
        .strip_prefix("edge_checkouts_total{status=\"")?
        .split_once("\"} ")?;
    Some((status.parse().ok()?, count.parse().ok()?))
}

fn links(topology: &Topology, regions: &[&str], faults: &[FaultView]) -> Vec<LinkStatus> {
    let faulty: BTreeSet<&String> = faults.iter().flat_map(|fault| &fault.links).collect();
    let mut pairs = Vec::new();
    for (nth, one) in regions.iter().enumerate() {
        for other in &regions[nth + 1..] {
            let mut between = topology.links.iter().filter(|link| {
                let ends = [link.from_region.as_str(), &link.to_region];
                ends.contains(one) && ends.contains(other)
            });
            pairs.push(LinkStatus {
                regions: [*one, *other].map(str::to_owned),
                round_trip_ms: between
                    .clone()
                    .map(|link| link.round_trip_ms)
                    .max()
                    .unwrap_or(0),
                has_fault: between.any(|link| faulty.contains(&link.name)),
            });
        }
    }
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_problems_that_the_launcher_has_found_are_added_once() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(deploy_api::PROBLEMS_FILE);
        let codes = || {
            let found = health::shop_problems(&[], &folder.path().join("topology.json"));
            Vec::from_iter(found.into_iter().map(|problem| problem.code))
        };
        assert_eq!(codes(), ["no_orders"]);
        let all = ["no_orders", "etcd"].map(|code| ShopProblem::new(code, "", "", "standby"));
        std::fs::write(&file, serde_json::to_vec(&all).unwrap()).unwrap();
        assert_eq!(codes(), ["no_orders", "etcd"]);
    }
}
