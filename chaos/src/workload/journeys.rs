//! Checks that each region does everything that the shop is for: browse, sign in, buy by card, cancel,
//! ship, refund and import. It goes through the region's edge and dashboard, and repeats no request.

mod shopper;
mod staff;
mod trials;

use std::{fmt, time::Duration};

use anyhow::Context;
use deploy_api::{Process, ProcessKind, Topology};
use futures_util::future::join_all;
use reqwest::Client;
use serde::Serialize;
use serde_json::Value;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

use super::{
    catalogue::Offer,
    shopper::TIMEOUT,
    staff::running,
    test_products::{self, Kind},
};
use shopper::Customer;
use staff::{ApiKey, Dashboard};

/// Longest wait for work in the background, such as an e-mail or a capture.
const BACKGROUND_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The result in one region.
#[derive(Clone, Debug, Serialize)]
pub struct Journey {
    pub region: String,
    /// The steps that worked. A shop without a mailbox or a dashboard has fewer.
    pub passed: Vec<Step>,
    /// The step that failed, and why. The later ones did not run.
    pub failure: Option<String>,
}

#[derive(Clone, Debug, Serialize)]
pub struct Step {
    pub name: &'static str,
    pub took_ms: u64,
}

impl fmt::Display for Journey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(failure) = &self.failure {
            return write!(f, "{} cannot {failure}", self.region);
        }
        let steps = self
            .passed
            .iter()
            .map(|step| format!("{} ({} ms)", step.name, step.took_ms));
        write!(
            f,
            "{} can {}",
            self.region,
            Vec::from_iter(steps).join(", ")
        )
    }
}

/// A test product and an API key. [`Journeys::clean_up`] deletes both.
#[derive(Debug)]
pub struct Journeys {
    http: Client,
    offer: Offer,
    key: ApiKey,
    /// The shop has one import at a time.
    importing: Mutex<()>,
}

async fn eventually<T, F>(what: &str, look: impl Fn() -> F) -> anyhow::Result<T>
where
    F: Future<Output = anyhow::Result<Option<T>>>,
{
    let found = async {
        loop {
            match look().await? {
                Some(found) => return Ok(found),
                None => sleep(POLL_INTERVAL).await,
            }
        }
    };
    let found = timeout(BACKGROUND_TIMEOUT, found).await;
    found.with_context(|| format!("waited {} s for {what}", BACKGROUND_TIMEOUT.as_secs()))?
}

impl Journeys {
    /// Marks the catalog and `orders` of regions that cannot sell as stopped, so that the set-up goes
    /// around them. Their edges stay, and fail their journeys.
    pub async fn without_isolated_services(mut topology: Topology) -> Topology {
        let http = Client::new();
        let asked = running(&topology, ProcessKind::Edge).map(async |edge| {
            let health = health(&http, edge).await;
            let is_isolated = !health.is_ok_and(|health| health != "cannot_sell");
            is_isolated.then(|| edge.region.clone())
        });
        let isolated = join_all(asked).await;
        if isolated.iter().any(Option::is_none) {
            for process in &mut topology.processes {
                let sets_up = matches!(process.kind, ProcessKind::Catalog | ProcessKind::Orders);
                if sets_up && isolated.contains(&Some(process.region.clone())) {
                    process.pid = None;
                }
            }
        }
        topology
    }

    pub async fn prepare(topology: &Topology) -> anyhow::Result<Self> {
        let offer = test_products::create(topology, &[Kind::Plenty])
            .await?
            .pop();
        Ok(Self {
            http: Client::builder().timeout(TIMEOUT).build()?,
            offer: offer.context("cannot create a test product")?,
            key: ApiKey::default(),
            importing: Mutex::default(),
        })
    }

    /// Deletes the products of all runs. A failure is only a warning.
    pub async fn clean_up(topology: &Topology) {
        test_products::clean_up(topology).await;
        if let Err(error) = ApiKey::delete_all(topology).await {
            eprintln!("The API key of a drill may work for four more hours: {error:#}");
        }
    }

    /// Runs in all regions at once, except in those that are drained, `skipped`, or without a running
    /// edge.
    pub async fn run(&self, topology: &Topology, skipped: &[&str]) -> anyhow::Result<Vec<Journey>> {
        if running(topology, ProcessKind::Admin).next().is_some() {
            self.key
                .save(topology)
                .await
                .context("cannot create an API key")?;
        }
        let edges = running(topology, ProcessKind::Edge)
            .filter(|edge| !skipped.contains(&edge.region.as_str()));
        let journeys = join_all(edges.map(|edge| self.at(topology, edge))).await;
        Ok(journeys.into_iter().flatten().collect())
    }

    async fn at(&self, topology: &Topology, edge: &Process) -> Option<Journey> {
        let mut passed = Vec::new();
        let done = match health(&self.http, edge).await {
            Ok(health) if health == "drained" => return None,
            Ok(health) if health != "sells" => Err(anyhow::anyhow!("sell: its health is {health}")),
            Ok(_) => self.steps(topology, edge, &mut passed).await,
            Err(error) => Err(error.context("report its health")),
        };
        Some(Journey {
            region: edge.region.clone(),
            passed,
            failure: done.err().map(|error| format!("{error:#}")),
        })
    }

    async fn steps(
        &self,
        topology: &Topology,
        edge: &Process,
        passed: &mut Vec<Step>,
    ) -> anyhow::Result<()> {
        let has_provider = topology.sandbox().is_some();
        let mut customer = Customer::new(&self.http, &edge.http, has_provider);
        step(passed, "browse", customer.browse(&self.offer)).await?;
        if let Some(mailbox) = running(topology, ProcessKind::Mailbox).next() {
            step(passed, "sign in", customer.sign_in(&mailbox.http)).await?;
        }
        let buy = if has_provider { "buy by card" } else { "buy" };
        let orders = async {
            Ok([
                customer.buy(&self.offer, 1).await?,
                customer.buy(&self.offer, 1).await?,
            ])
        };
        let [unwanted, wanted] = step(passed, buy, orders).await?;
        step(passed, "cancel", customer.cancel(unwanted)).await?;
        let Some(admin) =
            running(topology, ProcessKind::Admin).find(|admin| admin.region == edge.region)
        else {
            return Ok(());
        };
        let dashboard = Dashboard::new(&self.http, &admin.http, &self.key);
        let shipped = async {
            customer.until_shippable(wanted).await?;
            dashboard.ship(wanted, &self.offer, Uuid::new_v4()).await
        };
        step(passed, "ship", shipped).await?;
        step(passed, "refund", dashboard.refund(wanted, &self.offer)).await?;
        let _one = self.importing.lock().await;
        if dashboard.may_import().await.context("import")? {
            step(passed, "import", dashboard.import()).await?;
        }
        Ok(())
    }
}

async fn health(http: &Client, edge: &Process) -> anyhow::Result<String> {
    let response = http
        .get(format!("http://{}/health/region", edge.http))
        .timeout(TIMEOUT)
        .send()
        .await?;
    let health: Value = response.json().await?;
    Ok(health["status"].as_str().unwrap_or_default().to_owned())
}

async fn step<T>(
    passed: &mut Vec<Step>,
    name: &'static str,
    work: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    let done = work.await.context(name)?;
    let took_ms = began.elapsed().as_millis().try_into()?;
    passed.push(Step { name, took_ms });
    Ok(done)
}
