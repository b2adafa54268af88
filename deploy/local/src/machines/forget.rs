//! `region` on a shop's machines. `region forget` also removes the machine from etcd and from the network.

use std::time::Duration;

use anyhow::{Context, ensure};

use super::{
    etcd::Etcd,
    health,
    machine::{self, Machine},
    peers, postgres,
    shared::{Region, Shared, WireguardKey},
    system, tunnel,
    unit::File,
};
use crate::{
    launcher::show::{say, step},
    operate::region::{self, RegionArgs},
};

/// etcd changes its members only when the others have been connected for some seconds.
const MEMBERSHIP_LIMIT: Duration = Duration::from_secs(60);

const RUNBOOK: &str = "docs/runbooks/machines-lost.md";

pub(crate) fn region(mut machine: Machine, args: RegionArgs) -> anyhow::Result<u8> {
    let Some((name, dry_run)) = args.forgotten() else {
        return region::run(args, Some(machine.topology()));
    };
    let _lock = machine::lock()?;
    let lost = machine.shared.region(&name)?.clone();
    let own = machine.own.name.clone();
    ensure!(
        name != own,
        "this machine is {name}; run the command on another one"
    );
    let etcd = Etcd::find(&machine)
        .with_context(|| format!("no majority of the machines answers. See {RUNBOOK}"))?;
    let _shop_lock = (!dry_run).then(|| etcd.lock()).transpose()?;
    let known = [&machine.shared.revision, &machine.state.published];
    peers::check_revision(&etcd, &known, "this machine's settings are", &own)?;
    check_primary_stays(&machine.shared, &name, |at| {
        postgres::has_role(at, "primary")
    })?;
    region::run(args, Some(machine.topology()))?;
    if dry_run {
        return Ok(0);
    }
    step("Removing", format_args!("the etcd member {name}"));
    system::wait(MEMBERSHIP_LIMIT, || etcd.remove(&lost))?;
    step("Replacing", format_args!("the WireGuard key of {name}"));
    machine.fence(&name, WireguardKey::new()?)?;
    machine.save()?;
    etcd.publish(&mut machine)?;
    let network = tunnel::unit(&machine);
    network.files.iter().try_for_each(File::write)?;
    system::systemctl(&["reload", &network.name])?;
    say(format_args!(
        "To replace the machine, put its address into MACHINES here, and run `storefront apply`. Then, the new machine last:"
    ));
    let remaining = machine.others().filter(|peer| peer.name != name);
    for peer in remaining.chain([&lost]) {
        say(format_args!("  {}", health::join_command(&peer.name)));
    }
    Ok(0)
}

fn check_primary_stays(
    shared: &Shared,
    lost: &str,
    is_primary: impl Fn(&Region) -> bool,
) -> anyhow::Result<()> {
    let mut remaining = shared.regions.iter().filter(|at| at.name != lost);
    ensure!(
        remaining.any(is_primary),
        "no other machine has PostgreSQL's primary, so {lost} may have data that they lack. If it works, evacuate it. If it is lost, wait a minute for the failover, or see {RUNBOOK}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::shared::tests::three_regions, *};

    #[test]
    fn a_machine_is_forgotten_only_if_another_has_the_primary() {
        let shared = three_regions();
        assert!(check_primary_stays(&shared, "eu", |at| at.name == "us").is_ok());
        assert!(check_primary_stays(&shared, "eu", |at| at.name == "eu").is_err());
        assert!(check_primary_stays(&shared, "eu", |_| false).is_err());
    }
}
