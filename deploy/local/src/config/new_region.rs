//! What a running topology takes from a file with one more region.

use anyhow::{Context, ensure};

use crate::config::topology::Spec;

/// Takes the region and its round trips. Other settings stay, because flags of `up` may have set
/// them. `running` may already have the region.
pub(crate) fn extend(running: &Spec, region: &str, file: Spec) -> anyhow::Result<Spec> {
    let names: Vec<&str> = file.regions.iter().map(|at| at.name.as_str()).collect();
    ensure!(
        names.contains(&region),
        "the topology file has no region {region:?}. Its regions: {}",
        names.join(", ")
    );
    for old in &running.regions {
        let name = &old.name;
        let new = file.regions.iter().find(|new| new.name == *name);
        let new = new.with_context(|| format!("the topology file lacks the region {name:?}"))?;
        ensure!(
            new.location == old.location && new.storefront == old.storefront,
            "the topology file changes the region {name:?}, which needs `down` and `up`"
        );
    }
    let runs = |name: &str| running.regions.iter().any(|old| old.name == name);
    for name in &names {
        ensure!(
            *name == region || runs(name),
            "the region {name:?} is new too; add one region at a time"
        );
    }
    let first = &running.regions[0].name;
    ensure!(names[0] == first, "{first:?} must stay the first region");
    let servers = |spec: &Spec| spec.postgres.clone().map(|postgres| postgres.regions);
    ensure!(
        servers(&file) == servers(running),
        "the topology file changes the regions of PostgreSQL, which needs `down` and `up`"
    );

    let mut spec = running.clone();
    if runs(region) {
        return Ok(spec);
    }
    for name in names {
        for pair in [format!("{region}-{name}"), format!("{name}-{region}")] {
            spec.wan
                .extend(file.wan.get(&pair).map(|time| (pair, *time)));
        }
    }
    ensure!(
        spec.has_links() == running.has_links(),
        "the shop runs without the fault proxy, so it cannot have round trips"
    );
    // The file's timeouts allow for the new round trips.
    let timing = &mut spec.inventory;
    timing.heartbeat.0 = timing.heartbeat.0.max(file.inventory.heartbeat.0);
    timing.election.0 = timing.election.0.max(file.inventory.election.0);
    spec.regions = file.regions;
    Ok(spec)
}
