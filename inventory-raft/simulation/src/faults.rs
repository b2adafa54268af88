//! Injects faults between the steps of a run: crashes, power cuts, failing disks, cut links, and
//! damaged files.

use std::{collections::BTreeMap, time::Duration};

use turmoil::Sim;

use crate::{
    damage::Damage,
    disk::Disk,
    plan::{Bug, Plan},
    protocol::host,
    rng::Rng,
    world::World,
};

/// Milliseconds between two injections of [`Bug::RefusalDropped`].
const DROP_INTERVAL_MS: u128 = 50;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Crash,
    PowerCut,
    DiskFailure,
    Cut,
    Damage,
}

pub(crate) struct FaultInjector {
    rng: Rng,
    pub(crate) disks: BTreeMap<u64, Disk>,
    /// The time of the next fault of each kind.
    next: BTreeMap<Fault, Duration>,
    /// Nodes whose disks fail, and when they crash.
    failing: BTreeMap<u64, Duration>,
    /// Nodes that are down, and when they restart.
    down: BTreeMap<u64, Duration>,
    /// Links that are cut in one direction, and when they recover.
    cuts: BTreeMap<(u64, u64), Duration>,
    pub(crate) crashes: u64,
}

/// Removes and returns the keys whose time has come.
fn take_due<K: Copy + Ord>(times: &mut BTreeMap<K, Duration>, now: Duration) -> Vec<K> {
    let due: Vec<K> = times
        .iter()
        .filter(|(_, at)| **at <= now)
        .map(|(key, _)| *key)
        .collect();
    due.iter().for_each(|key| _ = times.remove(key));
    due
}

impl FaultInjector {
    pub(crate) fn new(rng: Rng) -> Self {
        let next = BTreeMap::new();
        let failing = BTreeMap::new();
        let down = BTreeMap::new();
        let cuts = BTreeMap::new();
        Self {
            rng,
            disks: BTreeMap::new(),
            next,
            failing,
            down,
            cuts,
            crashes: 0,
        }
    }

    fn mean(plan: &Plan, fault: Fault) -> Option<u64> {
        match fault {
            Fault::Crash => plan.crash_every,
            Fault::PowerCut => plan.power_cut_every,
            Fault::DiskFailure => plan.disk_failure_every,
            Fault::Cut => plan.cut_every,
            Fault::Damage => plan.damage_every,
        }
    }

    /// Injects and ends the faults that are due.
    pub(crate) fn step(&mut self, sim: &mut Sim<'_>, world: &World) {
        let now = sim.elapsed();
        for fault in [
            Fault::Crash,
            Fault::PowerCut,
            Fault::DiskFailure,
            Fault::Cut,
            Fault::Damage,
        ] {
            let Some(mean) = Self::mean(&world.plan, fault) else {
                continue;
            };
            let rng = &mut self.rng;
            let due = *self
                .next
                .entry(fault)
                .or_insert_with(|| now + rng.ms(mean / 4, mean * 2));
            if now < due {
                continue;
            }
            self.next.remove(&fault);
            match fault {
                Fault::Crash => {
                    let node = self.pick_node(world);
                    self.crash(sim, world, node);
                }
                Fault::PowerCut => {
                    (1..=world.plan.hosts()).for_each(|node| self.crash(sim, world, node))
                }
                Fault::DiskFailure => {
                    let node = self.pick_node(world);
                    if !self.down.contains_key(&node) {
                        self.disks.get(&node).into_iter().for_each(Disk::fail);
                        world.note_at(now, &format_args!("the disk of n{node} fails"));
                        self.failing.insert(node, now + self.rng.ms(100, 600));
                    }
                }
                Fault::Cut => self.cut(sim, world),
                Fault::Damage => self.damage(sim, world),
            }
        }
        if world.plan.bug == Some(Bug::RefusalDropped)
            && now.as_millis().is_multiple_of(DROP_INTERVAL_MS)
        {
            let nodes: Vec<_> = world.state().nodes.values().cloned().collect();
            nodes
                .iter()
                .for_each(inventory_raft::simulation::Node::drop_refusals);
        }
        self.recover(sim, world, now);
    }

    /// Often the leader, because its crash changes most.
    fn pick_node(&mut self, world: &World) -> u64 {
        let any = self.rng.between(1, world.plan.hosts());
        if self.rng.percent(40) {
            world.leader().unwrap_or(any)
        } else {
            any
        }
    }

    fn crash(&mut self, sim: &mut Sim<'_>, world: &World, node: u64) {
        if self.down.contains_key(&node) {
            return;
        }
        self.failing.remove(&node);
        let crashed = self.disks[&node].crash(|| {
            sim.crash(host(node));
            world.remove_node(node);
        });
        match crashed {
            Ok(torn) => world.note_at(
                sim.elapsed(),
                &format_args!("n{node} crashes with {torn} torn bytes"),
            ),
            Err(error) => world
                .state()
                .violated(format!("cannot crash node {node}: {error}")),
        }
        self.crashes += 1;
        self.down
            .insert(node, sim.elapsed() + self.rng.ms(10, world.plan.max_away));
    }

    /// Damages the log of a node that crashes, or the snapshot of one that may go on running. Only one
    /// node at a time has damaged files, and only while a spare host can replace it.
    fn damage(&mut self, sim: &mut Sim<'_>, world: &World) {
        let picked = self.pick_node(world);
        let node = {
            let mut state = world.state();
            let replaced = state.refused.len() as u64;
            let node = state.damaged.unwrap_or(picked);
            let is_member = node <= world.plan.nodes + replaced;
            let has_spare = world.plan.nodes + replaced < world.plan.hosts();
            if !(is_member && has_spare && state.nodes.contains_key(&node)) {
                return;
            }
            *state.damaged.insert(node)
        };
        let damage = *self.rng.pick(&Damage::ALL);
        let is_log = self.rng.percent(60);
        if is_log || self.rng.percent(40) {
            self.crash(sim, world, node);
        }
        let file = if is_log { "log" } else { "snapshot" };
        world.note_at(
            sim.elapsed(),
            &format_args!("n{node} has {damage:?} in its {file}"),
        );
        let disk = &self.disks[&node];
        let done = disk.files().and_then(|files| {
            if is_log {
                damage.to_log(&files, disk.protected(sim.elapsed()), &mut self.rng)
            } else {
                damage.to_snapshot(&files, &mut self.rng)
            }
        });
        if let Err(error) = done {
            world
                .state()
                .violated(format!("cannot damage node {node}: {error}"));
        }
    }

    /// Cuts one link or all links of a node, in one direction or both.
    fn cut(&mut self, sim: &mut Sim<'_>, world: &World) {
        let hosts = world.plan.hosts();
        let node = self.rng.between(1, hosts);
        let other = self.rng.between(1, hosts);
        let until = sim.elapsed() + self.rng.ms(30, 2_500);
        let others: Vec<u64> = if self.rng.percent(50) {
            (1..=hosts).collect()
        } else {
            vec![other]
        };
        let (out, back) = *self.rng.pick(&[(true, true), (true, false), (false, true)]);
        for other in others.into_iter().filter(|other| *other != node) {
            for (from, to) in [(node, other), (other, node)] {
                if (from == node && out) || (from == other && back) {
                    sim.partition_oneway(host(from), host(to));
                    self.cuts.insert((from, to), until);
                }
            }
        }
        world.note_at(
            sim.elapsed(),
            &format_args!("n{node} loses links: outgoing {out}, incoming {back}"),
        );
    }

    fn recover(&mut self, sim: &mut Sim<'_>, world: &World, now: Duration) {
        // A node cannot repair its disk, so it restarts.
        take_due(&mut self.failing, now)
            .into_iter()
            .for_each(|node| self.crash(sim, world, node));
        for (from, to) in take_due(&mut self.cuts, now) {
            sim.repair_oneway(host(from), host(to));
            world.note_at(sim.elapsed(), &format_args!("n{from} reaches n{to} again"));
        }
        take_due(&mut self.down, now)
            .into_iter()
            .for_each(|node| sim.bounce(host(node)));
    }

    /// Ends all faults: every link works, every node runs, and messages are fast.
    pub(crate) fn end(&mut self, sim: &mut Sim<'_>, world: &World) {
        take_due(&mut self.failing, Duration::MAX)
            .into_iter()
            .for_each(|node| self.crash(sim, world, node));
        self.recover(sim, world, Duration::MAX);
        sim.set_fail_rate(0.0);
        sim.set_max_message_latency(Duration::from_millis(10));
        for (from, to) in
            (1..=world.plan.hosts()).flat_map(|from| (1..from).map(move |to| (from, to)))
        {
            sim.repair(host(from), host(to));
        }
        world.state().is_calm = true;
        world.note_at(sim.elapsed(), &"the faults are over");
    }
}
