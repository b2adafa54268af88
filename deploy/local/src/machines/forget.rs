//! `region` on a shop's machines. `region forget` also removes the machine from etcd and from the network.

use std::time::Duration;

use anyhow::{Context, ensure};

use super::{
    etcd::Etcd,
    health,
    machine::{self, Machine},
    peers, postgres,
    shared::WireguardKey,
    system, tunnel,
    unit::File,
};
use crate::{
    region::{self, RegionArgs},
    show::{say, step},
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
    let mut remaining = machine.shared.regions.iter().filter(|at| at.name != name);
    ensure!(
        remaining.any(|at| postgres::has_role(at, "primary")),
        "no other machine has PostgreSQL's primary, so {name} may have data that they lack. If it works, evacuate it. If it is lost, wait a minute for the failover, or see {RUNBOOK}"
    );
    region::run(args, Some(machine.topology()))?;
    if dry_run {
        return Ok(0);
    }
    step("Removing", format_args!("the etcd member {name}"));
    system::wait(MEMBERSHIP_LIMIT, || etcd.remove(&lost))?;
    step("Replacing", format_args!("the WireGuard key of {name}"));
    machine.shared.fence(&name, WireguardKey::new()?);
    let is_finished = machine.state.finished == machine.shared.revision;
    machine.shared.revise(&own)?;
    if is_finished {
        machine.state.finished = machine.shared.revision.clone();
    }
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
