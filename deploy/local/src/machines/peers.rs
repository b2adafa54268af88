//! What `apply` checks with the other machines, before any change.

use std::time::{Duration, SystemTime};

use anyhow::{Context, bail, ensure};
use deploy_api::ProcessKind;
use inventory_api::MemberRole;
use local_servers::readiness;

use super::{
    etcd::{self, Etcd},
    health,
    layout::{self, INTERFACE, WIREGUARD_PORT},
    machine::Machine,
    postgres,
    shared::{Region, Revision},
    system, tunnel,
};
use crate::{config::wiring::Port, operate::region::Shop};

/// WireGuard repeats a lost handshake after 5 s, and etcd may need an election.
const CONNECT_LIMIT: Duration = Duration::from_secs(14);

/// Tokens, holds and stock files compare the times of different machines. HTTP's dates have whole seconds.
const MAX_CLOCK_DIFFERENCE: Duration = Duration::from_secs(3);

/// Waits for a network that is new.
pub(super) fn connect(machine: &Machine) -> anyhow::Result<Etcd> {
    system::wait(CONNECT_LIMIT, || Etcd::find(machine).context("for etcd")).or_else(|_| {
        let met = machine.others().filter(|peer| tunnel::has_met(peer));
        let met = Vec::from_iter(met.map(|peer| peer.name.as_str()));
        if met.is_empty() {
            let peers = machine.others().map(|at| format!("{} at {}", at.name, at.address));
            bail!(
                "WireGuard gets no answer from {}. Open UDP port {WIREGUARD_PORT} on all machines, and check the addresses in MACHINES. If they are right, the join file is stale: pipe a new one",
                Vec::from_iter(peers).join(" or ")
            );
        }
        bail!(
            "WireGuard reaches {}, but no etcd with a quorum answers. Let the firewalls accept all traffic on the interface {INTERFACE}, and start a majority of the machines",
            met.join(" and ")
        )
    })
}

/// Fails unless the shop's settings are one of the `known` revisions.
pub(super) fn check_revision(
    etcd: &Etcd,
    known: &[&Revision],
    what: &str,
    own: &str,
) -> anyhow::Result<()> {
    let Some(current) = etcd.revision()?.filter(|current| !known.contains(&current)) else {
        return Ok(());
    };
    bail!(
        "{what} stale: the shop has serial {}, from a change in {}, and not this {}. On a machine that has them, run: {}",
        current.serial,
        current.by,
        known[0].serial,
        health::join_command(own)
    )
}

/// The regions of the other members. Fails if the settings would drop one.
pub(super) fn other_members<'a>(
    machine: &'a Machine,
    etcd: &Etcd,
) -> anyhow::Result<Vec<&'a Region>> {
    let mut others = Vec::new();
    for member in etcd.members()? {
        let region = machine.shared.regions.iter().find(|at| member.is_of(at));
        let region = region.with_context(|| {
            format!("MACHINES lacks {0}, which is a member. Run `storefront region evacuate {0}` and `storefront region forget {0}` first", member.name)
        })?;
        others.extend(Some(region).filter(|region| **region != machine.own));
    }
    Ok(others)
}

/// Returns false if the peer's etcd, which tells the time, does not answer.
pub(super) fn check_clock(peer: &Region) -> anyhow::Result<bool> {
    let before = SystemTime::now();
    let Ok(response) = readiness::response(&peer.at(ProcessKind::Etcd, Port::Main), "/version")
    else {
        return Ok(false);
    };
    let date = response
        .lines()
        .find_map(|line| line.strip_prefix("Date: "));
    let there = httpdate::parse_http_date(date.context("etcd sends no date")?)?;
    let ahead = there.duration_since(SystemTime::now());
    let difference = ahead
        .or_else(|_| before.duration_since(there))
        .unwrap_or_default();
    ensure!(
        difference <= MAX_CLOCK_DIFFERENCE,
        "the clocks of this machine and of {} differ by {} s. Run `timedatectl set-ntp true` on both",
        peer.name,
        difference.as_secs()
    );
    Ok(true)
}

/// Fails unless a machine without data can become a member.
pub(super) fn check_admission(machine: &Machine, etcd: &Etcd, is_new: bool) -> anyhow::Result<()> {
    let own = &machine.own.name;
    ensure!(
        !is_new || etcd.member_of(&machine.own)?.is_none(),
        "{own} is a member already, but this machine lacks its data. If the earlier machine is lost, run `storefront region forget {own}` on another one, and pipe a new join file"
    );
    check_all_answer(machine, etcd)?;
    if machine.own.has_database() {
        postgres::check_room_for_standby(machine)?;
    }
    Ok(())
}

/// A change of the voters or of their keys needs them all.
pub(super) fn check_all_answer(machine: &Machine, etcd: &Etcd) -> anyhow::Result<()> {
    for peer in other_members(machine, etcd)? {
        // A new network has reached one of them, and may still repeat the handshake with another.
        system::wait(CONNECT_LIMIT, || etcd::is_healthy(peer)).with_context(|| {
            format!("{0} is down or has not finished joining, so this change could cost the quorum. Run `storefront apply` there, or `storefront region forget {0}`", peer.name)
        })?;
    }
    Ok(())
}

/// Fails unless all other voters of this store work, so that it keeps its quorum during a restart.
pub(super) fn check_restart(
    machine: &Machine,
    etcd: Option<&Etcd>,
    store: ProcessKind,
) -> anyhow::Result<()> {
    let etcd = etcd.with_context(|| refusal(store, "no majority of the machines answers"))?;
    let others = if store == ProcessKind::Etcd {
        let members = other_members(machine, etcd)?.into_iter();
        Vec::from_iter(members.map(|peer| (peer.name.clone(), etcd::is_healthy(peer).is_ok())))
    } else {
        let mut nodes = Shop::of(machine.topology())?.state()?.nodes;
        nodes.retain(|node| {
            node.member.role == MemberRole::Voter && node.member.region != machine.own.name
        });
        let voters = nodes.into_iter();
        Vec::from_iter(voters.map(|node| (node.member.region, node.is_healthy)))
    };
    keeps_quorum(store, &others)
}

fn refusal(store: ProcessKind, reason: &str) -> String {
    format!(
        "{} must restart here, and could lose its quorum, because {reason}. Change that first",
        layout::name(store)
    )
}

/// `others` has the region of each other voter, and whether it works.
fn keeps_quorum(store: ProcessKind, others: &[(String, bool)]) -> anyhow::Result<()> {
    let only_two = "the shop has only two machines, and needs both until a third joins";
    ensure!(others.len() != 1, refusal(store, only_two));
    for (region, is_healthy) in others {
        ensure!(
            *is_healthy,
            refusal(store, &format!("the one in {region} is down or lags"))
        );
    }
    Ok(())
}

/// Fails if the services would use commands that some inventory node lacks.
pub(super) fn check_inventory_first(
    machine: &Machine,
    known: Option<&Machine>,
    etcd: Option<&Etcd>,
) -> anyhow::Result<()> {
    let needed = machine.state.services.command_set;
    let own = machine.state.inventory.command_set;
    let mut sets = vec![(machine.own.name.as_str(), own)];
    if let Some(etcd) = etcd {
        for peer in other_members(machine, etcd)? {
            let report = etcd.report_of(peer)?;
            sets.extend(report.map(|report| (peer.name.as_str(), report.inventory.command_set)));
        }
    }
    inventory_first(needed, &sets)?;
    ensure!(
        etcd.is_some() || known.is_none_or(|known| known.state.services.command_set >= needed),
        "this version needs the inventory to go first, and no majority of the machines answers to confirm that. Start them, and try again"
    );
    Ok(())
}

fn inventory_first(needed: u32, sets: &[(&str, u32)]) -> anyhow::Result<()> {
    let older = sets.iter().filter(|(_, set)| *set < needed);
    let older = Vec::from_iter(older.map(|(region, _)| *region));
    ensure!(
        older.is_empty(),
        "this version needs the inventory to go first. Install its package in {}, and run `storefront apply --inventory` there, one machine at a time",
        older.join(" and ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::machine::tests::machine_in, *};

    #[test]
    fn a_voter_restarts_only_alone_or_beside_a_healthy_majority() {
        let check = |others: &[(&str, bool)]| {
            let others = Vec::from_iter(others.iter().map(|(at, is_up)| (at.to_string(), *is_up)));
            keeps_quorum(ProcessKind::Inventory, &others).map_err(|error| error.to_string())
        };
        assert_eq!(check(&[]), Ok(()));
        assert_eq!(check(&[("us", true), ("ap", true)]), Ok(()));
        let refused = check(&[("us", true)]).unwrap_err();
        assert!(refused.contains("only two machines"), "{refused}");
        let refused = check(&[("us", true), ("ap", false)]).unwrap_err();
        assert!(refused.contains("the one in ap is down"), "{refused}");
    }

    #[test]
    fn services_wait_for_each_node_that_is_too_old() {
        let sets = [("eu", 5), ("us", 4), ("ap", 4)];
        assert!(inventory_first(4, &sets).is_ok());
        let refused = inventory_first(5, &sets).unwrap_err().to_string();
        assert!(refused.contains("package in us and ap"), "{refused}");
    }

    #[test]
    fn without_a_quorum_services_get_no_newer_commands() {
        let known = machine_in("eu");
        let check = |machine: &Machine| check_inventory_first(machine, Some(&known), None);
        let mut machine = known.clone();
        machine.state.inventory.command_set += 1;
        assert!(check(&machine).is_ok());
        machine.state.services.command_set += 1;
        let refused = check(&machine).unwrap_err().to_string();
        assert!(refused.contains("no majority"), "{refused}");
        machine.state.inventory = known.state.inventory.clone();
        let refused = check(&machine).unwrap_err().to_string();
        assert!(refused.contains("apply --inventory"), "{refused}");
    }
}
