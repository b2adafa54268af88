//! Brings the units of this machine to their configuration, one at a time.
//!
//! Each step first looks whether it is needed, and the state records only what has finished. So
//! `apply` can be interrupted anywhere, and repeated.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use deploy_api::ProcessKind::{self, Catalog, Edge, Haproxy, Inventory, Postgres, Redis};
use inventory_api::{AddLearnerRequest, MemberRequest, paths::admin};
use local_servers::readiness;

use super::{
    archive, credentials,
    etcd::Etcd,
    files::Files,
    first_data, health,
    layout::{self, BUILDS_FOLDER, SECOND_EDGE_PORTS, TARGET},
    machine::{Machine, Origin},
    peers, postgres, servers,
    services::Services,
    shared::Region,
    site,
    system::{self, Reader},
    tunnel,
    unit::{File, Unit},
    upkeep,
};
use crate::{
    config::{packaged, settings::Settings, topology_dir::remove, wiring::Port},
    launcher::{build::Programs, show::step, stores::names_in},
    operate::{region::Shop, restore},
};

/// A service may have to migrate its database from another continent.
const READY_LIMIT: Duration = Duration::from_secs(300);

/// A new standby copies the database, and a new node the inventory.
const COPY_LIMIT: Duration = Duration::from_secs(2 * 60 * 60);

/// etcd changes its members only when all have been connected for some seconds.
const MEMBERSHIP_LIMIT: Duration = Duration::from_secs(60);

/// A unit that has failed this often will not start.
const MAX_RESTARTS: u32 = 5;

/// Each look at a unit starts two processes, on a machine that is busy with its start. systemd restarts
/// it no more often.
const UNIT_POLL_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Starting,
    Restarting,
    Reloading,
}

pub(super) struct Converge<'a> {
    pub(super) machine: &'a mut Machine,
    pub(super) settings: &'a Settings,
    pub(super) files: &'a Files,
    /// The backup of a restore.
    pub(super) backup: Option<&'a Path>,
}

impl Converge<'_> {
    fn services(&self) -> Services<'_> {
        Services {
            machine: self.machine,
            settings: self.settings,
            files: self.files,
        }
    }

    fn unit(&self, kind: ProcessKind) -> anyhow::Result<Unit> {
        Ok(match kind {
            ProcessKind::Etcd => servers::etcd(self.machine),
            Postgres => {
                let archive = archive::configuration(self.machine, self.settings);
                servers::postgres(self.machine, &postgres::programs(self.machine)?, archive)
            }
            Haproxy => servers::haproxy(self.machine),
            Redis => servers::redis(self.machine),
            _ => self.services().unit(kind)?,
        })
    }

    fn archives(&self) -> bool {
        self.machine.own.has_database() && self.settings.backups.off_site.bucket().is_some()
    }

    /// With new secrets, this machine has no peers until a second one has them too. So nothing can
    /// become ready.
    pub(super) fn has_new_secrets(&self) -> bool {
        self.machine.state.secrets != self.machine.shared.secrets.id
    }

    fn change_of(&self, unit: &Unit) -> Option<Change> {
        let is_current = self.machine.state.started.get(&unit.name) == Some(&unit.fingerprint())
            && unit.files.iter().all(File::is_written);
        match (system::is_active(&unit.name), is_current) {
            (false, _) => Some(Change::Starting),
            (true, true) => None,
            (true, false) if unit.can_reload => Some(Change::Reloading),
            (true, false) => Some(Change::Restarting),
        }
    }

    /// Fails if a restart could cost a quorum. Otherwise returns the steps, for a dry run.
    pub(super) fn plan(&self, etcd: Option<&Etcd>) -> anyhow::Result<Vec<(String, String)>> {
        let network = tunnel::unit(self.machine);
        let mut changes = Vec::from_iter(
            self.change_of(&network)
                .map(|change| (change, network.name)),
        );
        for kind in self.machine.own.kinds() {
            let unit = self.unit(kind)?;
            let change = self.change_of(&unit);
            let is_voter = self.machine.has_joined(kind) && !self.has_new_secrets();
            // One that does not work takes nothing away.
            if change == Some(Change::Restarting)
                && is_voter
                && health::is_ready(&self.machine.own, kind).is_ok()
            {
                peers::check_restart(self.machine, etcd, kind)?;
            }
            changes.extend(change.map(|change| (change, unit.name)));
        }
        let steps = changes.into_iter();
        Ok(steps
            .map(|(change, unit)| (format!("{change:?}"), unit))
            .collect())
    }

    /// Writes what restarts nothing, and connects the machine.
    pub(super) fn prepare(&mut self) -> anyhow::Result<()> {
        let machine = &*self.machine;
        if self.has_new_secrets() && postgres::has_role(&machine.own, "primary") {
            step("Changing", "the passwords of PostgreSQL");
            postgres::set_roles(machine)?;
        }
        for build in [&machine.state.services, &machine.state.inventory] {
            let program = layout::program(&build.id);
            let is_installed = || system::fingerprint(fs::File::open(packaged::PROGRAM)?);
            ensure!(
                program.exists() || is_installed()? == build.id,
                "{} is missing. `storefront apply --inventory` and `storefront apply` use the installed version instead",
                program.display()
            );
            system::keep_program(Path::new(packaged::PROGRAM), &program)?;
        }
        for kind in [ProcessKind::Etcd, Redis, Inventory, Catalog, Edge] {
            system::make_private_folder(&layout::data(kind), Reader::Services)?;
        }
        if machine.own.has_database() {
            system::make_private_folder(&layout::data(Postgres), Reader::Postgres)?;
        } else {
            servers::patroni_configuration(machine, &postgres::programs(machine)?, false)
                .write()?;
        }
        credentials::write(machine)?;
        site::files(machine, self.settings)?
            .iter()
            .try_for_each(File::write)?;
        let target = "[Unit]\nDescription=This machine's part of the shop\n[Install]\nWantedBy=multi-user.target\n";
        let target = File::of_systemd(TARGET, target.to_owned());
        if machine.state.started.is_empty() {
            // An earlier shop may have left units, with the addresses of another region.
            remove(&Path::new(layout::UNITS_FOLDER).join(format!("{TARGET}.wants")))?;
        }
        if machine.state.started.is_empty() || !target.is_written() {
            target.write()?;
            system::systemctl(&["daemon-reload"])?;
        }
        system::systemctl(&["enable", "--now", TARGET])?;
        if machine.state.origin != Some(Origin::Packaged) {
            first_data::stop_packaged_shop()?;
        }
        tunnel::remove_stray();
        self.ensure(&tunnel::unit(machine), READY_LIMIT, || Ok(()))?;
        tunnel::restore(self.machine)
    }

    fn ensure(
        &mut self,
        unit: &Unit,
        limit: Duration,
        is_ready: impl Fn() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let Some(change) = self.change_of(unit) else {
            return Ok(());
        };
        step(&format!("{change:?}"), &unit.name);
        // An interrupted change of the files must not count as applied.
        self.machine.state.started.remove(&unit.name);
        self.machine.save()?;
        unit.files.iter().try_for_each(File::write)?;
        // From now on, it also starts with the machine.
        system::systemctl(&["add-wants", "--no-reload", TARGET, &unit.name])?;
        system::systemctl(&["daemon-reload"])?;
        start(&unit.name, change == Change::Reloading)?;
        if !self.has_new_secrets() {
            wait_for(&unit.name, limit, is_ready)?;
        }
        let started = &mut self.machine.state.started;
        started.insert(unit.name.clone(), unit.fingerprint());
        self.machine.save()
    }

    fn retire(&mut self, unit: &Unit) -> anyhow::Result<()> {
        let link = Path::new(layout::UNITS_FOLDER).join(format!("{TARGET}.wants/{}", unit.name));
        if link.is_symlink() {
            step("Stopping", &unit.name);
            system::systemctl(&["stop", &unit.name])?;
            fs::remove_file(link)?;
        }
        self.machine.state.started.remove(&unit.name);
        Ok(())
    }

    fn ensure_ready(&mut self, kind: ProcessKind, limit: Duration) -> anyhow::Result<()> {
        let own = self.machine.own.clone();
        self.ensure(&self.unit(kind)?, limit, || health::is_ready(&own, kind))
    }

    /// Lets a store create its data, until it is a voter.
    fn join(
        &mut self,
        store: ProcessKind,
        variables: &[(&str, String)],
        admit: impl FnOnce(&Machine) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        File::of_variables(layout::first_start(store), variables).write()?;
        let own = self.machine.own.clone();
        self.ensure(&self.unit(store)?, READY_LIMIT, || {
            let (port, path) = match store {
                Inventory => (Port::Admin, "/livez"),
                _ => (Port::Main, "/version"),
            };
            readiness::ask(&own.at(store, port), path).map_err(anyhow::Error::msg)
        })?;
        admit(self.machine)?;
        wait_for(&layout::unit(store), READY_LIMIT, || {
            health::is_ready(&own, store)
        })?;
        remove(&layout::first_start(store))?;
        self.machine.state.joined.insert(layout::name(store));
        self.machine.save()
    }

    /// `peers` is `None` on the first machine, before it has a member.
    pub(super) fn etcd(&mut self, peers: Option<&Etcd>) -> anyhow::Result<()> {
        if self.machine.has_joined(ProcessKind::Etcd) {
            return self.ensure_ready(ProcessKind::Etcd, READY_LIMIT);
        }
        let own = self.machine.own.clone();
        let peers = peers.filter(|_| self.machine.state.origin.is_none());
        let mut members = vec![&own];
        if let Some(etcd) = peers {
            step("Joining", "etcd");
            system::wait(MEMBERSHIP_LIMIT, || etcd.add_learner(&own))?;
            members.extend(peers::other_members(self.machine, etcd)?);
        }
        let member = |at: &&Region| format!("{}={}", at.name, servers::etcd_peer_url(at));
        let variables = [
            (
                "ETCD_INITIAL_CLUSTER",
                Vec::from_iter(members.iter().map(member)).join(","),
            ),
            (
                "ETCD_INITIAL_CLUSTER_STATE",
                peers.map_or("new", |_| "existing").to_owned(),
            ),
        ];
        self.join(ProcessKind::Etcd, &variables, |_| {
            peers.map_or(Ok(()), |etcd| {
                system::wait(MEMBERSHIP_LIMIT, || etcd.promote(&own))
            })
        })
    }

    pub(super) fn other_stores(&mut self) -> anyhow::Result<()> {
        if self.machine.own.has_database() {
            self.ensure_ready(Postgres, COPY_LIMIT)?;
            if !self.has_new_secrets() {
                postgres::set_archive_mode(self.machine, self.archives(), READY_LIMIT)?;
            }
        }
        self.ensure_ready(Haproxy, READY_LIMIT)?;
        self.ensure_ready(Redis, READY_LIMIT)?;
        if let Some(origin) = self.machine.state.origin {
            return self.fill(origin);
        }
        if self.machine.has_joined(Inventory) {
            return self.ensure_ready(Inventory, READY_LIMIT);
        }
        self.join(Inventory, &[], |machine| {
            step("Joining", "the inventory");
            let own = &machine.own;
            let mut topology = machine.topology();
            topology.processes.retain(|at| at.region != own.name);
            let shop = Shop::of(topology)?;
            let learner = AddLearnerRequest {
                id: own.node_id,
                region: own.name.clone(),
                client: own.at(Inventory, Port::Main),
                raft: own.at(Inventory, Port::Peer),
            };
            system::wait(MEMBERSHIP_LIMIT, || shop.post(admin::MEMBERS, &learner))?;
            let member = MemberRequest { id: own.node_id };
            system::wait(COPY_LIMIT, || shop.post(admin::PROMOTE, &member))
        })
    }

    fn fill(&mut self, origin: Origin) -> anyhow::Result<()> {
        // Patroni reports the role a moment before PostgreSQL accepts writes.
        system::wait(READY_LIMIT, || postgres::set_roles(self.machine))?;
        let programs = Programs::build(&restore::PROGRAMS, false)?;
        let backup = match (origin, self.backup) {
            (Origin::Empty, _) => None,
            (Origin::Packaged, _) => Some(first_data::close_packaged_shop(&programs)?),
            (Origin::Backup, Some(backup)) => Some(backup.to_owned()),
            (Origin::Backup, None) => {
                bail!("a restore did not finish; run `storefront restore` again")
            }
        };
        let mut variables = Vec::new();
        match &backup {
            Some(backup) => {
                first_data::restore(self.machine, &programs, backup, origin == Origin::Packaged)?
            }
            None => variables.extend([
                ("BOOTSTRAP", "true".to_owned()),
                ("PEERS", first_data::peers(self.machine)),
            ]),
        }
        self.join(Inventory, &variables, |machine| {
            let Some(backup) = &backup else { return Ok(()) };
            let mut topology = machine.topology();
            topology
                .processes
                .retain(|at| at.region == machine.own.name);
            let shop = Shop::of(topology.clone())?;
            system::wait(READY_LIMIT, || {
                shop.state()?.leader.context("the inventory has no leader")
            })?;
            restore::reconcile(&topology, &programs, backup, origin == Origin::Packaged)
        })?;
        if origin == Origin::Packaged {
            first_data::forget_old_regions(self.machine, &programs)?;
        }
        rustix::fs::syncfs(fs::File::open(layout::own("data"))?)?;
        self.machine.state.origin = None;
        self.machine.save()?;
        first_data::clean_up()
    }

    pub(super) fn all_services(&mut self) -> anyhow::Result<()> {
        let second = self.services().second_edge()?;
        for kind in layout::SERVICES {
            let is_serving = kind == Edge
                && !self.has_new_secrets()
                && health::is_ready(&self.machine.own, Edge).is_ok();
            if is_serving && self.change_of(&self.unit(Edge)?) == Some(Change::Restarting) {
                self.start_second_edge(&second)?;
            }
            self.ensure_ready(kind, READY_LIMIT)?;
        }
        if system::is_active(&second.name) {
            system::systemctl(&["stop", &second.name])?;
        }
        let keeper = archive::unit(self.machine);
        match self.archives() {
            true => self.ensure(&keeper, READY_LIMIT, || Ok(()))?,
            false => self.retire(&keeper)?,
        }
        for timer in upkeep::timers() {
            self.ensure(&timer, READY_LIMIT, || Ok(()))?;
        }
        self.machine.state.secrets = self.machine.shared.secrets.id.clone();
        self.machine.state.finished = self.machine.shared.revision.clone();
        self.machine.save()?;
        self.remove_unused_builds()
    }

    /// If the new configuration is wrong, the second edge fails while the first still serves.
    fn start_second_edge(&self, second: &Unit) -> anyhow::Result<()> {
        step("Starting", "a second edge, which serves during the restart");
        second.files.iter().try_for_each(File::write)?;
        system::systemctl(&["daemon-reload"])?;
        start(&second.name, false)?;
        let admin = format!("{}:{}", self.machine.own.private(), SECOND_EDGE_PORTS.0);
        let ready = wait_for(&second.name, READY_LIMIT, || {
            readiness::ask(&admin, "/readyz").map_err(anyhow::Error::msg)
        });
        if ready.is_err() {
            system::systemctl(&["stop", &second.name])?;
        }
        ready
    }

    fn remove_unused_builds(&self) -> anyhow::Result<()> {
        let state = &self.machine.state;
        let folder = Path::new(BUILDS_FOLDER);
        let is_build =
            |name: &String| name.len() == state.services.id.len() && layout::program(name).exists();
        let is_used = |name: &String| *name == state.services.id || *name == state.inventory.id;
        let mut unused = names_in(folder)?
            .into_iter()
            .filter(|name| is_build(name) && !is_used(name));
        unused.try_for_each(|name| remove(&folder.join(name)))
    }
}

fn failure(unit: &str) -> String {
    let lines = ["--unit", unit, "--lines=12", "--output=cat", "--no-pager"];
    let log = system::run("journalctl", &lines).unwrap_or_default();
    format!(
        "{unit} does not start. Fix the cause, and run `storefront apply` again. The end of its log:\n{}\n",
        log.trim()
    )
}

fn start(unit: &str, is_reload: bool) -> anyhow::Result<()> {
    let verb = if is_reload { "reload" } else { "restart" };
    system::systemctl(&[verb, unit]).with_context(|| failure(unit))
}

fn wait_for(
    unit: &str,
    limit: Duration,
    is_ready: impl Fn() -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let property =
        |name: &str| system::run("systemctl", &["show", "--value", "--property", name, unit]);
    let restarts = || {
        anyhow::Ok(
            property("NRestarts")?
                .trim()
                .parse::<u32>()
                .unwrap_or_default(),
        )
    };
    let earlier = restarts()?;
    let mut looked = Instant::now();
    let mut has_failed = || -> anyhow::Result<bool> {
        if looked.elapsed() < UNIT_POLL_INTERVAL {
            return Ok(false);
        }
        looked = Instant::now();
        Ok(property("ActiveState")?.trim() == "failed" || restarts()? >= earlier + MAX_RESTARTS)
    };
    let outcome = system::wait(limit, || match is_ready() {
        Ok(()) => Ok(Ok(())),
        Err(error) if has_failed()? => Ok(Err(error)),
        Err(error) => Err(error.context(format!("for {unit}"))),
    });
    outcome
        .and_then(|ready| ready)
        .with_context(|| failure(unit))
}
