//! Runs the load of a whole run, and then looks up the results.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, ensure};
use audit::OWN_SKUS;
use deploy_api::{Process, ProcessKind, Topology};
use futures_util::future::{join, join3, join5};
use indicatif::ProgressBar;
use inventory_api::InventoryClient;
use storefront_types::Sku;
use time::OffsetDateTime;
use tokio::{
    sync::{Semaphore, watch as signal},
    task::JoinSet,
    time::Instant,
};
use uuid::Uuid;

use super::{
    Meter,
    arrivals::{offer, stopped},
    assistant::Assistant,
    back_office::BackOffice,
    catalogue::Offer,
    client_pool::ClientPool,
    codes::Codes,
    inventory_task::{InventoryTask, receive},
    log_clock::Readings,
    lookup, node_reads,
    sale::Sale,
    shop::Shop,
    shopper::edge_client,
    stockroom::Stockroom,
    test_products,
    visit::visit,
    watch,
};
use crate::{
    history::{Operation, ShopLine, Writer, Written, read_operations, read_shop},
    run::{LeaderTerm, Load, Replicas, Sample},
};

/// Limit for shoppers at the same time. Each needs one or two connections, and on small machines a
/// process may have 8,192 open files.
const MOST_VISITS: usize = 2_000;

/// Limit for direct clients at the same time.
const CLIENTS: u64 = 64;

/// Number of SKUs for the direct clients. It is small, so that clients compete.
const SKUS: usize = 8;

/// Initial units of each of these SKUs.
const UNITS: u32 = 100;

/// The load of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Shoppers a second, over all edges.
    pub rate: f64,
    /// Tasks of direct clients a second.
    pub inventory_rate: f64,
    pub time: Duration,
    pub seed: u64,
    pub history: PathBuf,
    pub shop: PathBuf,
}

/// Additional load, and the signal that stops all load.
#[derive(Clone, Debug)]
pub struct ExtraLoad {
    /// Reads a second that ask each node separately.
    pub node_reads: f64,
    pub sale: Option<Arc<Sale>>,
    /// When this is true, no more clients start.
    stop: signal::Receiver<bool>,
}

impl ExtraLoad {
    /// Returns the sender of the stop signal, too.
    pub fn new(node_reads: f64, sale: Option<Arc<Sale>>) -> (signal::Sender<bool>, Self) {
        let (end, stop) = signal::channel(false);
        (
            end,
            Self {
                node_reads,
                sale,
                stop,
            },
        )
    }
}

/// The results of a run. Both history files are complete.
#[derive(Clone, Debug)]
pub struct LoadResult {
    pub samples: Vec<Sample>,
    pub load: Load,
    pub leader_terms: Vec<LeaderTerm>,
    pub replicas: Vec<Replicas>,
    pub length_ms: u64,
    pub history: Vec<Operation>,
    pub shop: Vec<ShopLine>,
    /// Why some results were not looked up. Then an order can be missing in the histories without
    /// being lost.
    pub unread: Option<String>,
}

/// Runs the load for the planned time or until the stop signal, and then looks up the results. For
/// that, the topology must be healed. Record the times of faults with the clock of `meter`.
pub async fn drive(
    topology: &Topology,
    plan: &Plan,
    extra: ExtraLoad,
    meter: &Arc<Meter>,
    progress: &ProgressBar,
) -> anyhow::Result<LoadResult> {
    let result = async {
        let offers = test_products::assortment(topology, false).await?;
        drive_with(topology, offers, plan, extra, meter, progress).await
    }
    .await;
    test_products::clean_up(topology).await;
    result
}

/// Like [`drive`], with test products that the caller creates and deletes.
pub(crate) async fn drive_with(
    topology: &Topology,
    offers: Vec<Offer>,
    plan: &Plan,
    extra: ExtraLoad,
    meter: &Arc<Meter>,
    progress: &ProgressBar,
) -> anyhow::Result<LoadResult> {
    let (pool, pool_written) = open_pool(topology, plan, meter).await?;
    let (shop, shop_written) = open_shop(topology, plan, offers, extra.sale.clone(), meter).await?;
    let pool = Arc::new(pool);
    let shop = Arc::new(shop);
    let (end, ended) = signal::channel(false);
    let nodes = nodes(topology)?;
    let back_office = BackOffice::open(topology).await?;
    let stockroom = Stockroom::open(&shop, &back_office).await?;
    progress.set_length(plan.time.as_secs());
    let clients = async {
        let mut stops = extra.stop.clone();
        let arrivals = join5(
            stockroom.work(plan.time, extra.stop.clone()),
            back_office.work(&shop, plan.time, plan.seed, extra.stop.clone()),
            visits(&shop, plan, extra.stop.clone(), progress),
            inventory_tasks(&pool, meter, plan, extra.stop.clone()),
            node_reads::read_nodes(
                &pool,
                meter,
                &nodes,
                extra.node_reads,
                &mut stops,
                plan.time,
            ),
        );
        let ((), (), visits, tasks, ()) = arrivals.await;
        // Open requests have their own timeouts.
        join(visits.join_all(), tasks.join_all()).await;
        let _ = end.send(true);
        meter.now() / 1_000_000
    };
    let readings = Readings::take(&pool.client, meter, ended.clone());
    let (length_ms, (leader_terms, replicas), readings) = join3(
        clients,
        watch::inventory(nodes.clone(), meter, ended),
        readings,
    )
    .await;
    progress.set_message("looking up the results");
    let (samples, load) = meter.samples();
    if let Some(assistant) = &shop.assistant
        && let Err(error) = assistant.leave().await
    {
        eprintln!("Assistants are still switched on in the settings of the shop: {error:#}");
    }
    let began_at = shop.began_at;
    drop(shop);
    shop_written.end().await?;
    let lines = read_shop(&plan.shop)?;
    let (writer, shop_written) = Writer::append(&plan.shop)?;
    let orders = lookup::shop(topology, &pool.client, &lines, began_at, &readings, &writer).await;
    drop(writer);
    shop_written.end().await?;
    let ids = finish(pool, pool_written, meter, &plan.history).await?;
    let history = read_operations(&plan.history)?;
    let shop = read_shop(&plan.shop)?;
    let unread = orders
        .and(ids)
        .err()
        .map(|error| format!("cannot look up the results: {error:#}"));
    Ok(LoadResult {
        samples,
        load,
        leader_terms,
        replicas,
        length_ms,
        history,
        shop,
        unread,
    })
}

/// The inner error means that the lookup failed.
async fn finish(
    pool: Arc<ClientPool>,
    written: Written,
    meter: &Meter,
    path: &Path,
) -> anyhow::Result<anyhow::Result<()>> {
    let pool =
        Arc::into_inner(pool).context("a direct client of the inventory is still running")?;
    let pool = pool.write_to(None);
    written.end().await?;
    let (writer, written) = Writer::append(path)?;
    let pool = pool.write_to(Some(writer));
    let result = lookup::inventory(&pool, meter, &read_operations(path)?).await;
    drop(pool);
    written.end().await?;
    Ok(result)
}

async fn open_pool(
    topology: &Topology,
    plan: &Plan,
    meter: &Meter,
) -> anyhow::Result<(ClientPool, Written)> {
    let run = &Uuid::new_v4().simple().to_string()[..8];
    let skus = (0..SKUS)
        .map(|n| Sku::parse(&format!("{OWN_SKUS}{run}-{n}")))
        .collect::<Result<Vec<Sku>, _>>()?;
    let (writer, written) = Writer::create(&plan.history)?;
    let pool = ClientPool::new(topology.inventory()?, skus, writer, CLIENTS);
    for sku in &pool.skus {
        receive(
            &pool,
            meter,
            0,
            sku,
            (Uuid::now_v7(), UNITS),
            Instant::now(),
        )
        .await;
    }
    Ok((pool, written))
}

async fn open_shop(
    topology: &Topology,
    plan: &Plan,
    offers: Vec<Offer>,
    sale: Option<Arc<Sale>>,
    meter: &Arc<Meter>,
) -> anyhow::Result<(Shop, Written)> {
    let edge = |process: &Process| (process.http.clone(), process.region.clone());
    let edges: Vec<(String, String)> = topology
        .processes
        .iter()
        .filter(|p| p.kind == ProcessKind::Edge)
        .map(edge)
        .collect();
    ensure!(
        !edges.is_empty(),
        "the topology has no edge, so shoppers cannot connect"
    );
    let http = edge_client().pool_max_idle_per_host(MOST_VISITS).build()?;
    let assistant = Assistant::admit(topology).await.inspect_err(|error| {
        eprintln!("No shopper comes through a link or an assistant: {error:#}");
    });
    let codes = Codes::default();
    if let Err(error) = codes.create_coupons(topology, &offers).await {
        eprintln!("No shopper uses a coupon: {error:#}");
    }
    let (writer, written) = Writer::create(&plan.shop)?;
    let began_at = OffsetDateTime::now_utc() - Duration::from_nanos(meter.now());
    Ok((
        Shop {
            http,
            edges,
            offers,
            sale,
            assistant: assistant.ok(),
            provider: topology.sandbox(),
            mailbox: topology.http_of(ProcessKind::Mailbox).pop(),
            codes,
            to_ship: Default::default(),
            to_pick: Default::default(),
            writer,
            meter: meter.clone(),
            began_at,
        },
        written,
    ))
}

fn nodes(topology: &Topology) -> anyhow::Result<Vec<(String, String, InventoryClient)>> {
    let of = topology
        .processes
        .iter()
        .filter(|process| process.kind == ProcessKind::Inventory);
    let client = |process: &Process| {
        let alone = Topology {
            processes: vec![process.clone()],
            ..topology.clone()
        };
        Ok((
            process.name.clone(),
            process.http.clone(),
            alone.inventory()?,
        ))
    };
    of.map(client).collect()
}

async fn visits(
    shop: &Arc<Shop>,
    plan: &Plan,
    mut stop: signal::Receiver<bool>,
    progress: &ProgressBar,
) -> JoinSet<()> {
    let mut all = JoinSet::new();
    let places = Arc::new(Semaphore::new(MOST_VISITS));
    let arrivals = offer(plan.rate, plan.time, |nth, due| {
        shop.meter.arrived(due);
        progress.set_position(shop.meter.now() / 1_000_000_000);
        let Ok(place) = places.clone().try_acquire_owned() else {
            let at = usize::try_from(nth).unwrap_or_default() % shop.edges.len();
            return shop.meter.shed(due, &shop.edges[at].1, "checkout");
        };
        let shop = shop.clone();
        let seed = plan.seed;
        all.spawn(async move {
            visit(&shop, nth, due, seed).await;
            drop(place);
        });
    });
    tokio::select! {
        () = arrivals => {}
        () = stopped(&mut stop) => {}
    }
    all
}

async fn inventory_tasks(
    pool: &Arc<ClientPool>,
    meter: &Arc<Meter>,
    plan: &Plan,
    mut stop: signal::Receiver<bool>,
) -> JoinSet<()> {
    let mut all = JoinSet::new();
    let arrivals = offer(plan.inventory_rate, plan.time, |nth, due| {
        meter.arrived(due);
        let Some(client) = pool.acquire() else {
            return meter.shed(due, "all", "inventory");
        };
        let sku = pool.skus[usize::try_from(nth).unwrap_or_default() % pool.skus.len()].clone();
        let task = InventoryTask {
            pool: pool.clone(),
            meter: meter.clone(),
            client,
            sku,
            due,
        };
        let seed = !plan.seed ^ nth;
        all.spawn(task.run(seed));
    });
    tokio::select! {
        () = arrivals => {}
        () = stopped(&mut stop) => {}
    }
    all
}
