//! A running shop of any size, for benchmarks.
//!
//! Its products and their stock come from an import. Its orders, customers and all the rest are
//! written straight into PostgreSQL, because two million checkouts would take an hour. The inventory
//! does not know these orders, so `chaos audit` finds differences.

mod copies;
mod samples;

use std::{
    fs,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy::{Programs, Spec, target_directory};
use deploy_api::{ProcessKind, Topology};

use super::{
    Bench,
    bench_topology::{BenchTopology, folder},
    figures::Figure,
};
use copies::Copies;
pub(crate) use copies::{copy_products, prepare_session};

const PAUSE: Duration = Duration::from_millis(200);

/// They would work on half-filled tables, and without indexes.
const SERVICES: [ProcessKind; 4] = [
    ProcessKind::Catalog,
    ProcessKind::Orders,
    ProcessKind::Accounts,
    ProcessKind::Notifications,
];

/// Starts a shop with one region and the size that the arguments name. `kind` names its figures.
pub(super) fn start(
    kind: &'static str,
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<BenchTopology> {
    let products = bench.args.products;
    let orders = bench.args.orders;
    let imported = bench.args.imported.unwrap_or(products).min(products);
    ensure!(orders >= 1_000, "{kind} needs at least 1,000 orders");
    bench.figures.extend([
        Figure::new(kind, "size", f64::from(products), "products"),
        Figure::new(kind, "size", f64::from(imported), "imported products"),
        Figure::new(kind, "size", orders as f64, "orders"),
    ]);
    let name = match bench.args.keep {
        true => format!("large-{imported}-{products}-{orders}"),
        false => format!("bench-{kind}-{}", std::process::id()),
    };
    let is_filled = folder(&name).join("filled");
    if !is_filled.exists() {
        // An earlier run may have ended halfway.
        let _ = fs::remove_dir_all(folder(&name));
    }
    let shop = BenchTopology::open(name, bench.args.keep, &Spec::one_region()?, programs)?;
    if is_filled.exists() {
        return Ok(shop);
    }

    let began = Instant::now();
    bench
        .progress
        .set_message(format!("importing {imported} products"));
    import(&shop, imported, programs)?;
    let topology = shop.supervisor.topology();
    runtime.block_on(wait_for_index(&topology, imported))?;
    let seconds = began.elapsed().as_secs_f64();
    let figure = Figure::new(kind, "time to import and index", seconds, "s");
    bench.figures.push(figure);

    let copies = runtime.block_on(Copies::plan(&topology, products, orders))?;
    let services = services(&topology);
    shop.supervisor.kill_all(&services)?;
    for (part, time) in runtime.block_on(copies.write(&bench.progress))? {
        let figure = Figure::new(kind, format!("time to add {part}"), time.as_secs_f64(), "s");
        bench.figures.push(figure);
    }
    fs::write(is_filled, "")?;
    shop.supervisor.start_all_of(&services)?;
    Ok(shop)
}

/// The names of the processes that use PostgreSQL.
pub(super) fn services(topology: &Topology) -> Vec<String> {
    let processes = topology.processes.iter();
    let services = processes.filter(|process| SERVICES.contains(&process.kind));
    services.map(|process| process.name.clone()).collect()
}

fn import(shop: &BenchTopology, products: u32, programs: &Programs) -> anyhow::Result<()> {
    let folder = tempfile::tempdir_in(target_directory())?;
    let file = folder.path().join("products.csv");
    let generated = Command::new(programs.path("catalog"))
        .args(["generate", "--products", &products.to_string(), "--out"])
        .arg(&file)
        .status()?;
    ensure!(generated.success(), "cannot generate the products");
    shop.import(&[file])
}

/// The catalog would take a processor from the benchmark until its search index is complete.
async fn wait_for_index(topology: &Topology, products: u32) -> anyhow::Result<()> {
    let mut processes = topology.processes.iter();
    let catalog = processes.find(|process| process.kind == ProcessKind::Catalog);
    let admin = catalog.and_then(|catalog| catalog.admin.as_ref());
    let url = format!("http://{}/metrics", admin.context("no catalog")?);
    let complete = format!("catalog_products {products}");
    loop {
        let metrics = reqwest::get(&url).await?.text().await?;
        if metrics.lines().any(|line| line == complete) {
            return Ok(());
        }
        tokio::time::sleep(PAUSE).await;
    }
}
