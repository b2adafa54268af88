//! `regions`: each click of a checkout at the edge of each continent, with WAN latency.
//!
//! The payment provider has no distance.

use std::{path::Path, time::Duration};

use deploy::{Programs, Spec};
use deploy_api::Topology;
use inventory_api::{Accepted, PlacementChange, paths::admin};

use super::{
    Bench,
    browser::{self, Click, Floor},
    colleague::Colleague,
    figures::Figure,
    lamp_shop,
    table::median,
};

struct Placement {
    name: &'static str,
    topology: &'static str,
    primary: &'static str,
    leader: &'static str,
    /// The voter that completes the leader's majority.
    voter: &'static str,
    /// With three voters, each region's own node commits early.
    commits_early: bool,
}

const CENTRAL: Placement = Placement {
    name: "regions/central",
    topology: "central",
    primary: "us",
    leader: "us",
    voter: "eu",
    commits_early: true,
};

const PLACEMENTS: [Placement; 3] = [
    CENTRAL,
    Placement {
        name: "regions/central-led-from-eu",
        leader: "eu",
        voter: "us",
        ..CENTRAL
    },
    Placement {
        name: "regions/global",
        topology: "global",
        voter: "us-c",
        commits_early: false,
        ..CENTRAL
    },
];

/// The leader moves to its region after ten seconds, and `orders` trusts it four seconds later.
const SETTLING_TIME: Duration = Duration::from_secs(14);

impl Placement {
    fn floor_ms(&self, spec: &Spec, region: &str, floor: Floor) -> u64 {
        let to_leader = spec.round_trip_ms(region, self.leader);
        let to_majority = spec.round_trip_ms(self.leader, self.voter);
        match floor {
            Floor::Local => 0,
            Floor::Crossing => spec.round_trip_ms(region, self.primary),
            Floor::Commit if self.commits_early => to_leader.max(to_majority),
            Floor::Commit => to_leader + to_majority,
        }
    }

    async fn move_leader(&self, topology: &Topology) -> anyhow::Result<()> {
        if self.leader != self.primary {
            let pin = PlacementChange::PinLeader(Some(self.leader.parse()?));
            let inventory = topology.inventory_admin()?;
            let _: Accepted = inventory.post_to_leader(admin::PLACEMENT, &pin).await?;
        }
        tokio::time::sleep(SETTLING_TIME).await;
        Ok(())
    }
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    for placements in PLACEMENTS.chunk_by(|one, next| one.topology == next.topology) {
        let spec = Spec::read(Some(Path::new(placements[0].topology)))?.with_wan();
        let shop = lamp_shop::start(spec.clone(), programs, runtime)?;
        let topology = shop.supervisor.topology();
        for placement in placements {
            let name = placement.name;
            runtime.block_on(placement.move_leader(&topology))?;
            for region in ["eu", "us", "ap"] {
                bench.progress.set_message(format!("{name}: {region}"));
                for click in runtime.block_on(measure(&topology, region, bench.rounds))? {
                    let floor_ms = placement.floor_ms(&spec, region, click.floor);
                    let figure = format!("{region}: {} (floor {floor_ms})", click.name);
                    bench
                        .figures
                        .push(Figure::new(name, figure, click.ms, "ms"));
                }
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
