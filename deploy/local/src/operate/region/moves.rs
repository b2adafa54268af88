//! Evacuates a region, brings it back, or forgets it.

use std::{
    fmt::Display,
    io,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use deploy_api::{Control, installation::tool};
use inventory_api::{MemberRequest, PlacementChange, TransferLeaderRequest, paths::admin};
use storefront_types::Region;

use super::{How, Shop, state::State};
use crate::launcher::{
    etcd_members::retire_etcd,
    inventory_node::retire,
    show::{say, step},
};

/// Longest wait for the result of one step. A switchover takes some seconds.
const LIMIT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A new leader has the reports of all instances after this time, also of those on another continent.
const REPORTS_ARRIVE: Duration = Duration::from_secs(3);

pub(super) struct Mover<'a> {
    pub(super) shop: &'a Shop,
    pub(super) how: How,
}

impl Mover<'_> {
    pub(super) fn evacuate(
        &self,
        region: &Region,
        to: &Region,
        drain_for: Duration,
    ) -> anyhow::Result<()> {
        let (from, to) = (region.as_str(), to.as_str());
        ensure!(from != to, "--to must name another region");
        let switchover = self.checked(|state| {
            state.check_known(from)?;
            state.check_known(to)?;
            ensure!(!state.is_drained(to), "{to} is drained. Return it first, or choose another region");
            state.check_quorum_without(from)?;
            state.check_etcd_without(from)?;
            state.check_works(to, true)?;
            ensure!(
                state.overview.primary.is_some(),
                "the region of PostgreSQL's primary is unknown. Check that it runs, and set its parameter storefront.region"
            );
            state.has_primary_in(from).then(|| self.switchover(state, to)).transpose()
        })?;
        self.act(
            "Draining",
            format_args!("{from}: its /health/region answers 503"),
            || {
                self.shop
                    .post(admin::PLACEMENT, &PlacementChange::Drain(region.clone()))
            },
        )?;
        if !drain_for.is_zero() {
            let time = humantime::format_duration(drain_for);
            self.act(
                "Waiting",
                format_args!("{time} for shoppers to go elsewhere"),
                || {
                    thread::sleep(drain_for);
                    Ok(())
                },
            )?;
        }
        let moves_primary = switchover.is_some();
        if let Some(command) = switchover {
            self.move_primary(command, to)?;
        }
        if moves_primary
            || self
                .shop
                .state()?
                .leader
                .is_none_or(|leader| leader == from)
        {
            self.move_leader(to)?;
        }
        self.audit()?;
        self.finish(format_args!(
            "{from} is evacuated, and can be switched off. `region return {from}` brings it back"
        ));
        Ok(())
    }

    pub(super) fn bring_back(&self, region: &Region, with_primary: bool) -> anyhow::Result<()> {
        let name = region.as_str();
        let switchover = self.checked(|state| {
            state.check_known(name)?;
            state.check_works(name, self.shop.has_storefront_in(name))?;
            let moves = with_primary && !state.has_primary_in(name);
            moves.then(|| self.switchover(state, name)).transpose()
        })?;
        self.act(
            "Returning",
            format_args!("{name}: its /health/region answers 200"),
            || {
                self.shop
                    .post(admin::PLACEMENT, &PlacementChange::Undrain(region.clone()))
            },
        )?;
        if let Some(command) = switchover {
            self.move_primary(command, name)?;
        }
        if with_primary {
            self.move_leader(name)?;
        }
        self.audit()?;
        self.finish(format_args!("{name} takes shoppers again"));
        Ok(())
    }

    pub(super) fn switch_to(&self, to: &str) -> anyhow::Result<()> {
        let switchover = self.checked(|state| {
            let moves = !state.has_primary_in(to);
            moves.then(|| self.switchover(state, to)).transpose()
        })?;
        switchover.map_or(Ok(()), |command| self.move_primary(command, to))
    }

    pub(super) fn forget(&self, region: &Region, control: Option<&Control>) -> anyhow::Result<()> {
        let name = region.as_str();
        let topology = self.shop.topology.as_ref();
        let etcd = control.zip(topology).and_then(|(control, topology)| {
            Some((
                control,
                topology,
                topology.process(&format!("etcd-{name}"))?,
            ))
        });
        let state = self.checked(|state| {
            ensure!(
                !state.has_primary_in(name),
                "{name} has PostgreSQL's primary. Evacuate it first"
            );
            let works =
                state.healthy_voter_in(name).is_some() || state.overview.regions.contains_key(name);
            ensure!(
                !works || state.is_drained(name),
                "{name} still works. Evacuate it first"
            );
            state.check_quorum_without(name)?;
            if etcd.is_some() {
                state.check_etcd_without(name)?;
            }
            Ok(state.clone())
        })?;
        if let Some((control, topology, member)) = etcd {
            self.act(
                "Removing",
                format_args!("{} from etcd", member.name),
                || retire_etcd(control, topology, member),
            )?;
        }
        for node in state.nodes.iter().filter(|node| node.member.region == name) {
            let id = node.member.id;
            self.act("Removing", format_args!("inventory node {id}"), || {
                self.shop.post(admin::REMOVE, &MemberRequest { id })?;
                let own = topology.and_then(|of| of.process(&format!("inventory-{name}")));
                control
                    .zip(own)
                    .map_or(Ok(()), |(control, own)| retire(control, own).map(drop))
            })?;
        }
        let sink = format!("redis:{name}");
        match self.shop.tool("orders")? {
            Some(mut orders) => self.act(
                "Removing",
                format_args!("the sink {sink} from the outbox"),
                || run(orders.args(["outbox", "forget", "--sink", &sink, "--force"])),
            )?,
            None => step(
                "Skipping",
                format_args!(
                    "the outbox. Run `orders outbox forget --sink {sink}` where `orders` runs"
                ),
            ),
        }
        self.act("Removing", format_args!("the settings of {name}"), || {
            if state.placement.pinned_leader.as_deref() == Some(name) {
                self.shop
                    .post(admin::PLACEMENT, &PlacementChange::PinLeader(None))?;
            }
            // Otherwise DNS would send shoppers there again.
            if state.overview.regions.contains_key(name) {
                step(
                    "Keeping",
                    format_args!(
                        "the drain, because {name} still runs. Stop it, and repeat the command"
                    ),
                );
                return Ok(());
            }
            self.shop
                .post(admin::PLACEMENT, &PlacementChange::Undrain(region.clone()))
        })?;
        self.finish(format_args!(
            "{name} is forgotten. Remove it from DNS and, unless you replace it, from the settings of the other regions. \
             An inventory with fewer than three voters survives no further loss"
        ));
        Ok(())
    }

    /// A refusal may come from a new leader that lacks reports, so only a second one counts.
    fn checked<T>(&self, check: impl Fn(&State) -> anyhow::Result<T>) -> anyhow::Result<T> {
        step("Checking", "the quorum and the standby");
        let attempt = || {
            let state = self.shop.state_with_failover()?;
            ensure!(
                state.leader.is_some(),
                "the inventory has no leader. See docs/runbooks/no-leader.md"
            );
            check(&state)
        };
        attempt().or_else(|_| {
            thread::sleep(REPORTS_ARRIVE);
            attempt().context("nothing was changed")
        })
    }

    fn act(
        &self,
        verb: &str,
        what: impl Display,
        work: impl FnOnce() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        step(verb, what);
        if self.how.dry_run {
            return Ok(());
        }
        work().context("the command stopped at this step; you can repeat it")
    }

    fn finish(&self, result: impl Display) {
        match self.how.dry_run {
            true => say("This was a dry run. All checks passed, and nothing was changed"),
            false => say(result),
        }
    }

    fn switchover(&self, state: &State, to: &str) -> anyhow::Result<Command> {
        let standby = state.check_standby(to)?;
        let Some(script) = &self.how.switchover_command else {
            let command = self.shop.patronictl(to);
            let command =
                command.context("the primary has to move, so name a --switchover-command")?;
            ensure!(
                standby.is_synchronous,
                "Patroni promotes only a synchronous standby, and {} is none yet. Try again when `region status` shows that it is",
                standby.name
            );
            return Ok(command);
        };
        let mut command = Command::new("sh");
        command.args(["-c", script]).env("TO", to);
        Ok(command)
    }

    fn move_primary(&self, mut command: Command, to: &str) -> anyhow::Result<()> {
        self.act(
            "Moving",
            format_args!("PostgreSQL's primary to {to}"),
            || {
                switch_over(&mut command)?;
                self.wait("the primary has not moved", |state| {
                    Ok(state.has_primary_in(to))
                })
            },
        )
    }

    fn move_leader(&self, to: &str) -> anyhow::Result<()> {
        self.act(
            "Moving",
            format_args!("the inventory's leader to {to}"),
            || {
                self.wait("the leader has not moved", |state| {
                    let has_moved = state.leader.as_deref() == Some(to);
                    if let Some(voter) = state.healthy_voter_in(to).filter(|_| !has_moved) {
                        self.shop.post(
                            admin::TRANSFER_LEADER,
                            &TransferLeaderRequest { to: voter.id },
                        )?;
                    }
                    Ok(has_moved)
                })
            },
        )
    }

    fn wait(
        &self,
        failure: &str,
        is_done: impl Fn(&State) -> anyhow::Result<bool>,
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        while !is_done(&self.shop.state()?)? {
            if began.elapsed() > LIMIT {
                bail!("{failure} after {} s", LIMIT.as_secs());
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    fn audit(&self) -> anyhow::Result<()> {
        let Some(mut chaos) = self.shop.tool("chaos")? else {
            step(
                "Skipping",
                format_args!(
                    "the audit. Run `{} audit` where it reaches both stores",
                    tool("chaos")
                ),
            );
            return Ok(());
        };
        chaos.arg("audit");
        // On a shop's machines, `chaos` finds the site file.
        if let Some(topology) = self.shop.topology.as_ref().filter(|of| of.site.is_none()) {
            chaos.args(["--name", &topology.name]);
        }
        self.act("Auditing", "the inventory and PostgreSQL", || {
            run(&mut chaos)
        })
    }
}

/// Its output is progress, so it goes to stderr.
fn run(command: &mut Command) -> anyhow::Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    let status = command.stdout(io::stderr()).status();
    let status = status.with_context(|| format!("cannot run {name}"))?;
    ensure!(status.success(), "{name} failed ({status})");
    Ok(())
}

/// `patronictl` also exits with 0 when Patroni refuses the switchover.
fn switch_over(command: &mut Command) -> anyhow::Result<()> {
    let output = command
        .stdin(Stdio::inherit())
        .stderr(Stdio::inherit())
        .output();
    let output = output.context("cannot run the switchover command")?;
    let printed = String::from_utf8_lossy(&output.stdout);
    eprint!("{printed}");
    ensure!(
        output.status.success(),
        "the switchover command failed ({})",
        output.status
    );
    ensure!(
        !printed.contains("Switchover failed, details: 4"),
        "Patroni refused the switchover. A standby that has just returned needs some seconds to become synchronous"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_switchover_fails_and_a_slow_one_is_awaited() {
        let after = |printed| switch_over(Command::new("echo").arg(printed));
        assert!(
            after(
                "Switchover failed, details: 412, candidate name does not match with sync_standby"
            )
            .is_err()
        );
        assert!(after("Switchover failed, details: 503, Switchover status unknown").is_ok());
    }
}
