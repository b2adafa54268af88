//! Collects what the live page shows. It asks every process directly, so it needs no region, no leader
//! and no PostgreSQL.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use audit::OWN_SKUS;
use deploy_api::{ActiveFault, PROBLEMS_FILE, Process, ProcessFault, ProcessKind, Topology};
use fault_proxy::{Condition, FaultView};
use futures_util::future::join_all;
use inventory_api::InventoryClient;
use reqwest::Client;
use serde::{Deserialize, Serialize};
use storefront_failover::{Overview, REPORT_PATH, Report, ShopProblem, Standby, problems};
use storefront_service::background_context;
use storefront_types::MAX_PAGE_LIMIT;
use tokio::{
    sync::Mutex,
    time::{Instant, timeout},
};

use crate::{fault::Injector, run::short_target, workload::leader};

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
    /// Since the start of this process.
    at_ms: u128,
    /// The region of the inventory's leader.
    leader: Option<String>,
    term: u64,
    /// False if timeouts leave open whether there is a leader.
    is_leader_known: bool,
    primary: Option<String>,
    /// `None` while the inventory does not respond.
    waiting_orders: Option<Waiting>,
    regions: Vec<RegionStatus>,
    links: Vec<LinkStatus>,
    faults: BTreeSet<String>,
    problems: Vec<String>,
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
    problems_file: PathBuf,
    started: Instant,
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
        Ok(Self {
            inventory: injector.topology().await?.inventory()?,
            injector,
            http: Client::builder().timeout(TIMEOUT).no_proxy().build()?,
            problems_file: topology_file.with_file_name(PROBLEMS_FILE),
            started: Instant::now(),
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
        let at_ms = self.started.elapsed().as_millis();
        let topology = &self.injector.topology().await?;
        let nodes = Vec::from_iter(of_kind(topology, ProcessKind::Inventory));
        let mut names = Vec::from_iter(nodes.iter().map(|node| node.region.as_str()));
        names.dedup();
        let polls = join_all(
            nodes
                .iter()
                .map(|node| leader::poll(&self.inventory, &node.http, TIMEOUT)),
        );
        let reports =
            join_all(of_kind(topology, ProcessKind::Orders).map(|orders| self.report(orders)));
        let regions = join_all(names.iter().map(|name| self.region(topology, name)));
        let waiting = timeout(TIMEOUT, self.waiting_orders());
        let (polls, reports, mut regions, waiting, faults) =
            tokio::join!(polls, reports, regions, waiting, self.injector.active());
        let reports = Vec::from_iter(reports.into_iter().flatten());
        let overview = Overview::of(&reports);
        let problems = problems(&reports, &[], UNIX_EPOCH.elapsed()?.as_secs());
        let problems = with_published(problems, &self.problems_file).await;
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
        let seen = leader::of(&polls);
        let (term, leader) = seen.unwrap_or_default();
        let leader = nodes.iter().find(|node| leader == Some(&node.http));
        let (of_processes, of_links) = faults?;
        let faults = of_links.iter().map(|fault| link_fault(topology, fault));
        Ok(Status {
            name: topology.name.clone(),
            at_ms,
            leader: leader.map(|node| node.region.clone()),
            term,
            is_leader_known: seen.is_some(),
            primary: overview.primary,
            waiting_orders: waiting.ok().flatten(),
            problems: problems.iter().map(ToString::to_string).collect(),
            regions,
            links: links(topology, &names, &of_links),
            faults: faults
                .chain(of_processes.iter().map(process_fault))
                .collect(),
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

    async fn report(&self, orders: &Process) -> Option<Report> {
        serde_json::from_str(&self.get(orders.report_address(), REPORT_PATH).await?).ok()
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

/// Adds the problems that the launcher has found. The file is missing until its first check.
async fn with_published(mut found: Vec<ShopProblem>, file: &Path) -> Vec<ShopProblem> {
    let json = tokio::fs::read(file).await.unwrap_or_default();
    let mut published: Vec<ShopProblem> = serde_json::from_slice(&json).unwrap_or_default();
    published.retain(|one| found.iter().all(|known| known.code != one.code));
    found.extend(published);
    found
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

fn link_fault(topology: &Topology, fault: &FaultView) -> String {
    let links = topology
        .links
        .iter()
        .filter(|link| fault.links.contains(&link.name));
    let ends = links.map(|link| BTreeSet::from([link.from_region.as_str(), &link.to_region]));
    let shared = Vec::from_iter(ends.reduce(|one, other| &one & &other).unwrap_or_default());
    let what = if fault.condition == Condition::cut() {
        "cut"
    } else {
        "impaired"
    };
    match shared.is_empty() {
        true => format!("links between regions: {what}"),
        false => format!("links of {}: {what}", shared.join(" and ")),
    }
}

fn process_fault(active: &ActiveFault) -> String {
    let what = match active.fault {
        ProcessFault::Down => "killed",
        ProcessFault::Stopped => "stopped",
        ProcessFault::Paused => "paused",
        ProcessFault::Slow { .. } | ProcessFault::SlowStart { .. } => "slow",
        ProcessFault::Clock { .. } => "clock skew",
        ProcessFault::DiskFull => "disk full",
        ProcessFault::SyncFails => "fsync fails",
        ProcessFault::Demoted => "demoted",
    };
    format!("{}: {what}", short_target(&active.processes.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_problems_that_the_launcher_has_found_are_added_once() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(PROBLEMS_FILE);
        let all = ["job:outbox", "etcd"].map(|code| ShopProblem::new(code, "", "", "standby"));
        let reported = all[..1].to_vec();
        assert_eq!(with_published(reported.clone(), &file).await, reported);
        std::fs::write(&file, serde_json::to_vec(&all).unwrap()).unwrap();
        assert_eq!(with_published(reported, &file).await, all);
    }
}
