//! Restarts the servers whose binary or libraries Debian has replaced, one machine at a time. Debian's
//! packages restart only their own units.

use std::{fs, path::Path, time::Duration};

use anyhow::Context;
use deploy_api::ProcessKind::{self, Haproxy, Postgres, Redis};

use super::{etcd::Etcd, health, layout, machine::Machine, postgres, system};
use crate::{
    launcher::show::step,
    operate::{
        findings::{Finding, Seen},
        region::{self, Shop},
    },
};

const SERVERS: [ProcessKind; 4] = [ProcessKind::Etcd, Redis, Haproxy, Postgres];

/// Until the shop has its redundancy again. A former primary may need a rewind.
const RECOVERY_LIMIT: Duration = Duration::from_secs(10 * 60);

/// `maps` is the list of a process's mappings in `/proc`. Shared memory also counts as deleted there.
fn maps_replaced_file(maps: &str) -> bool {
    let is_replaced = |line: &str| line.ends_with(" (deleted)") && line.contains(" /usr/");
    maps.lines().any(is_replaced)
}

fn is_outdated(kind: ProcessKind) -> anyhow::Result<bool> {
    let unit = layout::unit(kind);
    let group = ["show", "--value", "--property=ControlGroup", &unit];
    let group = system::run("systemctl", &group)?;
    // A unit that does not run has none.
    let Some(group) = group.trim().strip_prefix('/') else {
        return Ok(false);
    };
    let list = Path::new("/sys/fs/cgroup").join(group).join("cgroup.procs");
    let pids = fs::read_to_string(&list).with_context(|| list.display().to_string())?;
    // A process can end meanwhile.
    let maps = |pid| fs::read_to_string(format!("/proc/{pid}/maps")).unwrap_or_default();
    Ok(pids.lines().any(|pid| maps_replaced_file(&maps(pid))))
}

fn outdated(machine: &Machine) -> anyhow::Result<Vec<ProcessKind>> {
    let mut found = Vec::new();
    for kind in machine.own.kinds().filter(|kind| SERVERS.contains(kind)) {
        found.extend(is_outdated(kind)?.then_some(kind));
    }
    Ok(found)
}

pub(super) fn check(machine: &Machine) -> Finding<Seen> {
    let names = Vec::from_iter(outdated(machine)?.into_iter().map(layout::name));
    Ok(match names.is_empty() {
        true => Seen::Fine("this machine's servers run the installed versions".to_owned()),
        false => Seen::Warning(format!(
            "Debian has updated {}. This machine restarts that within an hour, if the shop could lose a machine. To do it now, run `systemctl start storefront-upkeep`",
            names.join(" and ")
        )),
    })
}

/// The caller has the lock of this machine.
pub(super) fn restart_outdated(machine: &Machine) -> anyhow::Result<()> {
    let outdated = outdated(machine)?;
    if outdated.is_empty() {
        return Ok(());
    }
    let waits = "Debian's updates wait until the shop could lose a machine";
    let etcd = Etcd::find(machine).context(waits)?;
    let _turn = etcd.lock()?;
    health::check_redundancy(machine, &etcd).context(waits)?;
    let own = &machine.own;
    let recover = || system::wait(RECOVERY_LIMIT, || health::check_redundancy(machine, &etcd));
    for kind in outdated {
        let unit = layout::unit(kind);
        // A restart would cause a failover, after which the primary stays away.
        let is_primary = kind == Postgres && postgres::has_role(own, "primary");
        let shop = Shop::of(machine.topology())?;
        if is_primary {
            let standby = machine.others().find(|at| postgres::has_role(at, "sync"));
            region::move_primary(&shop, &standby.context(waits)?.name)?;
        }
        step("Restarting", format_args!("{unit}, for an update"));
        system::systemctl(&["restart", &unit])?;
        system::wait(RECOVERY_LIMIT, || health::is_ready(own, kind))?;
        recover()?;
        if is_primary {
            system::wait(RECOVERY_LIMIT, || region::move_primary(&shop, &own.name))?;
            recover()?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_replaced_binary_or_library_needs_a_restart() {
        let maps =
            |file: &str| format!("7f1c2a000000-7f1c2a021000 r-xp 00000000 fe:00 42   {file}\n");
        for (file, is_replaced) in [
            ("/usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)", true),
            ("/usr/lib/postgresql/17/bin/postgres (deleted)", true),
            ("/usr/lib/postgresql/17/bin/postgres", false),
            ("/dev/zero (deleted)", false),
            ("/SYSV0004b2d1 (deleted)", false),
        ] {
            assert_eq!(maps_replaced_file(&maps(file)), is_replaced, "{file}");
        }
    }
}
