//! `regions`: each click of a checkout at the edge of each continent, with WAN latency.
//!
//! The floor is the round trip to the inventory's leader plus that to its nearest majority. The payment
//! provider has no distance.

use std::{path::Path, time::Duration};

use deploy::{Programs, Spec};
use deploy_api::Topology;

use super::{
    Bench,
    browser::{self, Click, Floor},
    colleague::Colleague,
    figures::Figure,
    lamp_shop,
    table::median,
};

/// The benchmark's name, the topology, the leader's region, and that of the voter that completes a
/// majority.
const PLACEMENTS: [(&str, &str, &str, &str); 2] = [
    ("regions/wan", "three-regions", "eu", "us"),
    ("regions/global", "global", "us", "us-c"),
];

/// The leader moves to its region after ten seconds, and `orders` trusts it four seconds later.
const SETTLING_TIME: Duration = Duration::from_secs(14);

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    for (name, topology, leader, voter) in PLACEMENTS {
        let spec = Spec::read(Some(Path::new(topology)))?.with_wan();
        let shop = lamp_shop::start(spec.clone(), programs, runtime)?;
        let topology = shop.supervisor.topology();
        std::thread::sleep(SETTLING_TIME);
        for region in ["eu", "us", "ap"] {
            bench.progress.set_message(format!("{name}: {region}"));
            let floor_ms = spec.round_trip_ms(region, leader) + spec.round_trip_ms(leader, voter);
            for click in runtime.block_on(measure(&topology, region, bench.rounds))? {
                let floor_ms = match click.floor {
                    Floor::Local => 0,
                    Floor::Crossing => spec.round_trip_ms(region, leader),
                    Floor::Commit => floor_ms,
                };
                let figure = format!("{region}: {} (floor {floor_ms})", click.name);
                bench
                    .figures
                    .push(Figure::new(name, figure, click.ms, "ms"));
            }
        }
    }
    Ok(())
}

/// The median of each click.
async fn measure(topology: &Topology, region: &str, rounds: u32) -> anyhow::Result<Vec<Click>> {
    let owner = Colleague::sign_in(topology).await?;
    let mut visits = Vec::new();
    for _ in 0..rounds {
        visits.push(browser::visit(topology, region, &owner.session).await?);
    }
    let of_all = |(nth, click): (usize, &Click)| Click {
        ms: median(visits.iter().map(|visit| visit[nth].ms).collect()),
        ..*click
    };
    Ok(visits[0].iter().enumerate().map(of_all).collect())
}
