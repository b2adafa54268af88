//! `retention`: the memory and the start of an inventory node that retains finished orders.

use std::time::Duration;

use deploy::{Programs, target_directory};
use storefront_types::Sku;

use super::{
    Bench,
    figures::Figure,
    nodes::{MIB, Nodes},
    purchases::{finish_orders, receive_with},
};

const NAME: &str = "retention";

/// Also the number of SKUs.
const BATCH_SIZE: usize = 1_000;

/// The allocator returns free memory within this time.
const SETTLING_TIME: Duration = Duration::from_secs(5);

pub(super) async fn run(programs: &Programs, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let name = format!("deploy/bench-retention-{}", std::process::id());
    let mut nodes = Nodes::start(programs, &target_directory().join(name)).await?;
    let leader = nodes.leader().await?;
    let follower = (leader + 1) % 3;
    let client = nodes.client().with_deadline(Duration::from_secs(60));
    let skus = (0..BATCH_SIZE).map(|nth| Sku::parse(&format!("bench-{nth}")));
    receive_with(&client, &skus.collect::<Result<Vec<_>, _>>()?).await?;
    let empty = nodes.resident(follower)?;
    let mut orders = 0;
    while orders < bench.args.orders {
        bench.progress.set_message(format!("{orders} orders"));
        finish_orders(&client, BATCH_SIZE).await?;
        orders += BATCH_SIZE as u64;
    }
    for (when, cleanly) in [
        ("while running", None),
        ("after SIGTERM", Some(true)),
        ("after SIGKILL", Some(false)),
    ] {
        let figure = |what, value, unit| Figure::new(NAME, format!("{what} {when}"), value, unit);
        if let Some(cleanly) = cleanly {
            let took = nodes.restart(follower, cleanly).await?;
            bench.figures.push(figure("start", took.as_secs_f64(), "s"));
        }
        tokio::time::sleep(SETTLING_TIME).await;
        let bytes = nodes.resident(follower)?;
        let each = bytes.saturating_sub(empty) / orders;
        bench.figures.extend([
            figure("memory of a node", bytes as f64 / MIB, "MiB"),
            figure("memory of an order", each as f64, "bytes"),
        ]);
    }
    Ok(())
}
