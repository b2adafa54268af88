//! `links`: measures how much throughput the fault proxy costs while it has no faults.
//!
//! Two topologies run at the same time, one with links. Rounds of whole checkouts alternate between
//! them, so that other load on the machine affects both. The result includes the proxy's processor
//! time.

use std::{rc::Rc, time::Duration};

use deploy::{Programs, Spec};
use deploy_api::ProcessKind;

use super::{
    Bench,
    bench_topology::BenchTopology,
    checkout::{MAX_CONCURRENCY, SESSIONS, shoppers::Shoppers},
    drive::{Round, round},
    figures::Figure,
    purchases::receive_skus,
    table::{Measured, median},
};

const NAME: &str = "links/checkouts";

/// Limit for the lost throughput, in percent.
const MOST_LOST: f64 = 5.0;

/// Sessions for the shoppers of one round, with some spare ones.
const IDLE_SESSIONS: usize = SESSIONS / 4;

async fn shoppers(of: &BenchTopology) -> anyhow::Result<Rc<Shoppers>> {
    let topology = of.supervisor.topology();
    let shoppers = Rc::new(
        Shoppers::make(
            &topology.http_of(ProcessKind::Edge).swap_remove(0),
            IDLE_SESSIONS,
        )
        .await?,
    );
    receive_skus(&topology.http_of(ProcessKind::Inventory), shoppers.skus()).await?;
    Ok(shoppers)
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let spec = Spec::one_store()?.in_plaintext();
    let direct = BenchTopology::start("direct", &spec, programs)?;
    let linked = BenchTopology::start("links", &spec.with_links(), programs)?;
    runtime.block_on(async {
        let shops = [shoppers(&direct).await?, shoppers(&linked).await?];
        let mut rounds: [Vec<Round>; 2] = Default::default();
        for nth in 0..bench.rounds {
            bench
                .progress
                .set_message(format!("{NAME}, round {} of {}", nth + 1, bench.rounds));
            // Alternate which topology begins.
            for at in if nth % 2 == 0 { [0, 1] } else { [1, 0] } {
                let buyers = (0..MAX_CONCURRENCY).map(|_| {
                    let shoppers = shops[at].clone();
                    async move || shoppers.buy().await.ok().map(|_| 1)
                });
                rounds[at]
                    .push(round(buyers.collect(), Duration::from_secs(bench.args.seconds)).await?);
            }
        }
        let [direct, linked] = &rounds;
        let lost = lost_percent(direct, linked);
        bench.measured.push(Measured::of(NAME, "direct", direct)?);
        bench.measured.push(Measured::of(NAME, "links", linked)?);
        bench.figures.push(
            Figure::new(
                NAME,
                "throughput lost with the fault proxy, median of the rounds",
                lost,
                "%",
            )
            .at_most(MOST_LOST),
        );
        Ok(())
    })
}

/// The median over pairs of consecutive rounds.
fn lost_percent(direct: &[Round], linked: &[Round]) -> f64 {
    let lost = |(direct, linked): (&Round, &Round)| {
        100.0 * (1.0 - linked.ops_per_s / direct.ops_per_s.max(f64::MIN_POSITIVE))
    };
    median(direct.iter().zip(linked).map(lost).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lost_throughput_is_the_median_over_pairs() {
        let rounds = |speeds: [f64; 3]| {
            speeds.map(|ops_per_s| Round {
                ops_per_s,
                p50_us: 1,
                p99_us: 1,
                errors: 0,
            })
        };
        let lost = lost_percent(&rounds([100.0, 50.0, 200.0]), &rounds([90.0, 48.0, 20.0]));
        assert!((lost - 10.0).abs() < 1e-9, "{lost}");
    }
}
