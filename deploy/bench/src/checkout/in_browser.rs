//! Guests buy goods of the shop and of a seller through the pages, and pay by card.

use std::time::Instant;

use deploy::{Programs, Spec};
use futures_util::future::try_join_all;
use tokio::runtime::Runtime;

use super::processor::{ProcessorTime, until_quiet};
use crate::{Bench, browser::Browser, figures::Figure, lamp_shop};

const NAME: &str = "checkout/browser";

/// Enough to keep two cores busy.
const MAX_CONCURRENCY: usize = 16;

pub(super) fn run(
    programs: &Programs,
    runtime: &Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let shop = lamp_shop::start(Spec::one_store()?.in_plaintext(), programs, runtime)?;
    let topology = shop.supervisor.topology();
    let seconds = bench.args.seconds * u64::from(bench.rounds);
    bench.progress.set_message(NAME);
    runtime.block_on(async {
        let guest = Browser::at(&topology, "eu")?;
        until_quiet(&topology).await;
        let before = ProcessorTime::read(&topology);
        let began = Instant::now();
        let buy = async |_| {
            let mut orders = 0;
            while began.elapsed().as_secs() < seconds {
                guest.clone().buy_in_a_hurry().await?;
                orders += 1;
            }
            anyhow::Ok(orders)
        };
        let orders: Vec<u64> = try_join_all((0..MAX_CONCURRENCY).map(&buy)).await?;
        let orders: u64 = orders.iter().sum();
        let per_s = orders as f64 / began.elapsed().as_secs_f64();
        // Captures, invoices and e-mails count too.
        until_quiet(&topology).await;
        let after = ProcessorTime::read(&topology);
        bench.figures.extend(before.figures(&after, orders, NAME));
        bench
            .figures
            .push(Figure::new(NAME, "checkouts", per_s, "/s"));
        Ok(())
    })
}
