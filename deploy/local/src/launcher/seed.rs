//! Imports a catalog and receives its stock at the first start. Each step can run twice without an
//! effect.

use std::{
    fs,
    io::{BufRead, BufReader, Read},
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use inventory_api::{BatchRequest, CommandRequest, Consistency, OutcomeCode, ReceiveRequest};
use serde::Deserialize;
use storefront_types::{CallContext, CommandId, LocationId, Quantity, Sku};
use uuid::Uuid;

use crate::{
    config::topology_dir::TopologyDir,
    launcher::{
        show::{say, step},
        supervisor::{Outage, Supervisor},
    },
};

/// Commands in one request.
const BATCH_SIZE: usize = 500;

/// Time limit for one request with its repetitions. A busy machine needs longer than a shopper would
/// wait, and a failure would end the start.
const DEADLINE: Duration = Duration::from_secs(60);

/// Exit codes of `catalog`: it cannot reach PostgreSQL, or it has refused some rows and listed them.
const NO_DATABASE: i32 = 3;
const ROWS_REFUSED: i32 = 4;

/// This file exists after an import. It contains [`DEMO`] unless the shop got a catalog of its own.
const SEEDED: &str = "seeded";
const DEMO: &str = "demo";

/// Every demo has this file.
pub(crate) const DEMO_EXPORT: &str = "demo.csv";

/// Size of the demo catalog.
const DEMO_PRODUCTS: &str = "300";

/// Name and pages of the demo shop.
pub(crate) const DEMO_SHOP: &str = include_str!("../../assets/demo-shop.json");

#[derive(Deserialize)]
struct Planned {
    sku: Sku,
    quantity: u32,
}

/// Fails if a product export cannot be read, before the launcher changes anything.
pub(crate) fn check_files(files: &[PathBuf]) -> anyhow::Result<()> {
    for file in files {
        let mut first = [0];
        fs::File::open(file)
            .and_then(|mut opened| opened.read(&mut first))
            .with_context(|| format!("cannot read {}", file.display()))?;
    }
    Ok(())
}

pub(crate) fn is_demo(supervisor: &Supervisor) -> bool {
    fs::read_to_string(supervisor.dir().data_of(SEEDED)).is_ok_and(|text| text == DEMO)
}

/// Keeps the demo catalog out of this shop.
pub(crate) fn never(dir: &TopologyDir) -> anyhow::Result<()> {
    Ok(fs::write(dir.data_of(SEEDED), "")?)
}

/// Does nothing if an earlier start has done it. Without files, the shop gets the demo products,
/// and the name and pages in `profile`.
pub fn seed(supervisor: &Supervisor, files: &[PathBuf], profile: &str) -> anyhow::Result<()> {
    let done = supervisor.dir().data_of(SEEDED);
    if done.exists() && files.is_empty() {
        return Ok(());
    }
    let stock = supervisor.dir().data_of("stock.jsonl");
    if files.is_empty() {
        step(
            "Importing",
            format!("a demo catalog of {DEMO_PRODUCTS} products"),
        );
        let demo = supervisor.dir().data_of(DEMO_EXPORT);
        let mut generate = Command::new(supervisor.programs().path("catalog"));
        generate
            .args(["generate", "--products", DEMO_PRODUCTS, "--out"])
            .arg(&demo);
        ensure!(
            generate.status()?.success(),
            "cannot create the demo catalog"
        );
        import(supervisor, &[demo], &stock)?;
        let shop = supervisor.dir().data_of("demo-shop.json");
        fs::write(&shop, profile)?;
        let mut command = catalog(supervisor)?;
        command.arg("set-shop").arg(&shop);
        run(
            supervisor,
            &mut command,
            "cannot store the pages of the demo shop",
        )?;
    } else {
        step(
            "Importing",
            files
                .iter()
                .map(|file| file.to_string_lossy())
                .collect::<Vec<_>>()
                .join(", "),
        );
        import(supervisor, files, &stock)?;
    }
    receive(supervisor, &stock, done.exists())?;
    fs::write(done, if files.is_empty() { DEMO } else { "" })?;
    Ok(())
}

/// The program `catalog`, connected to its database.
fn catalog(supervisor: &Supervisor) -> anyhow::Result<Command> {
    let url = supervisor
        .topology()
        .databases
        .get("catalog")
        .cloned()
        .context("the topology has no database for the catalog")?;
    let mut command = Command::new(supervisor.programs().path("catalog"));
    // A backtrace would bury the reason of a failure.
    command
        .env("DATABASE_URL", url)
        .env("RUST_LIB_BACKTRACE", "0");
    Ok(command)
}

/// Runs a command of `catalog`, which prints its own errors, and repeats it during an outage.
fn run(supervisor: &Supervisor, command: &mut Command, failure: &str) -> anyhow::Result<Output> {
    supervisor.despite_outage(|| {
        let output = command.spawn()?.wait_with_output()?;
        match output.status.code() {
            Some(0 | ROWS_REFUSED) => Ok(output),
            Some(NO_DATABASE) => bail!(Outage::of(format_args!(
                "{failure}, because PostgreSQL does not answer"
            ))),
            _ => bail!("{failure} ({})", output.status),
        }
    })
}

fn import(supervisor: &Supervisor, files: &[PathBuf], stock: &Path) -> anyhow::Result<()> {
    let mut command = catalog(supervisor)?;
    command
        .arg("import")
        .args(files)
        .arg("--stock-out")
        .arg(stock)
        .stdout(Stdio::piped());
    let output = run(supervisor, &mut command, "cannot import the catalog")?;
    if output.status.code() == Some(ROWS_REFUSED) {
        say(format_args!("{}", String::from_utf8_lossy(&output.stdout)));
    }
    Ok(())
}

/// Receives the stock of the export, distributed over the locations. `again`: an earlier start has
/// received it. Then known SKUs keep their current stock.
fn receive(supervisor: &Supervisor, stock: &Path, again: bool) -> anyhow::Result<()> {
    let lines: Vec<String> = BufReader::new(fs::File::open(stock)?)
        .lines()
        .collect::<Result<_, _>>()?;
    step("Receiving", format!("stock of {} SKUs", lines.len()));
    let client = supervisor.topology().inventory()?.with_deadline(DEADLINE);
    let context = CallContext::background(Uuid::new_v4());
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let mut commands = Vec::new();
    for line in &lines {
        let planned: Planned = serde_json::from_str(line).context("the stock plan is damaged")?;
        if again
            && runtime
                .block_on(client.stock(&context, &planned.sku, Consistency::Linearizable))?
                .is_some()
        {
            continue;
        }
        commands.extend(receipts(supervisor, &planned)?);
    }
    for batch in commands.chunks(BATCH_SIZE) {
        let request = BatchRequest {
            commands: batch.to_vec(),
        };
        let outcomes = runtime
            .block_on(client.batch(&context, &request))
            .context("the inventory does not accept the stock")?;
        if let Some(refused) = outcomes
            .iter()
            .find(|outcome| outcome.outcome != OutcomeCode::Ok)
        {
            bail!(
                "the inventory refused a receipt: {:?} for {}",
                refused.outcome,
                refused.id
            );
        }
    }
    Ok(())
}

fn receipts(supervisor: &Supervisor, planned: &Planned) -> anyhow::Result<Vec<CommandRequest>> {
    let locations = supervisor.locations();
    let count = u32::try_from(locations.len())?;
    let mut receipts = Vec::new();
    for (nth, location) in (0_u32..).zip(locations) {
        let units = planned.quantity / count + u32::from(nth < planned.quantity % count);
        let Ok(quantity) = Quantity::new(units) else {
            continue;
        };
        let location: LocationId = location.parse()?;
        let id = CommandId::new(receipt_id(
            &supervisor.secrets().topology_id,
            &planned.sku,
            &location,
            units,
        ));
        receipts.push(CommandRequest::Receive(ReceiveRequest {
            id,
            sku: planned.sku.clone(),
            location,
            quantity,
        }));
    }
    Ok(receipts)
}

/// Always the same UUIDv8 for the same receipt, so a repeated command has no effect.
fn receipt_id(topology: &str, sku: &Sku, location: &LocationId, units: u32) -> Uuid {
    let name = format!("{topology}/{sku}/{location}/{units}");
    let mut halves = [0xcbf2_9ce4_8422_2325_u64, 0x9e37_79b9_7f4a_7c15];
    for (at, byte) in name.bytes().enumerate() {
        let half = &mut halves[at % 2];
        *half = (*half ^ u64::from(byte))
            .wrapping_mul(0x100_0000_01b3)
            .rotate_left(5);
    }
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&halves[0].to_be_bytes());
    bytes[8..].copy_from_slice(&halves[1].to_be_bytes());
    Uuid::new_v8(bytes)
}
