//! `apply`: decides what this machine should run, checks it, and reports the result.

use std::{
    fs::File,
    io::{self, IsTerminal},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use clap::Args;
use deploy_api::{ProcessKind, installation::FOLDER_OF_MACHINE};
use local_servers::{Patroni, PostgresPrograms};

use super::{
    certificates::Certificates,
    checks,
    converge::Converge,
    etcd::Etcd,
    files::{Files, JoinFile},
    first_data, health,
    layout::{self, TARGET},
    machine::{self, Build, COMMAND_SET, Machine, Origin, State},
    peers, postgres,
    shared::{self, FORMAT, Revision, Secrets, Shared, WireguardKey},
    system::{self, Reader},
    tunnel::{self, Trial},
};
use crate::{
    config::{
        packaged,
        settings::{Platform, Settings},
        topology::raft_timing,
    },
    launcher::{
        build::Programs,
        parallel::ask_all,
        show::{self, say, step},
    },
    operate::{
        archive::{self, Wanted},
        backup, disk, real_shop,
    },
};

/// Between Europe and Asia. The first machine cannot measure the distance between the other two.
const USUAL_LONGEST_ROUND_TRIP_MS: u64 = 220;

/// From a region that is farther from the first one, a checkout takes more than 200 ms.
const CENTRAL_ROUND_TRIP_MS: u64 = 180;

/// A move or a restore needs room for a backup, the restored databases, and their log.
const COPIES_OF_THE_DATA: u64 = 3;

/// For a new standby to become synchronous.
const REDUNDANCY_LIMIT: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Apply {
    /// The region of this machine in MACHINES. Only the first run needs it
    #[arg(long)]
    region: Option<String>,
    /// Create the shop here, in the first region of MACHINES. A shop that the package runs on this
    /// machine moves into it
    #[arg(long, conflicts_with = "join")]
    first: bool,
    /// Take settings and secrets from the output of `storefront join-file`; - is the standard input
    #[arg(long, value_name = "FILE")]
    join: Option<PathBuf>,
    /// Upgrade the inventory node to the installed package, instead of the services. This cannot be
    /// rolled back
    #[arg(long)]
    inventory: bool,
    /// Replace all keys and passwords. Checkouts pause until a second machine has the join file, and
    /// all sessions end
    #[arg(long, conflicts_with_all = ["join", "first"])]
    new_secrets: bool,
    /// Check and print the steps, and change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Creates a shop's first machine from a backup.
pub(crate) fn restore(wanted: &Wanted, dry_run: bool) -> anyhow::Result<u8> {
    checks::system()?;
    let settings = Settings::read(Path::new(packaged::SETTINGS), Platform::Launcher)?;
    if let Some(known) = Machine::load()? {
        check_restore_continues(&known.state)?;
    }
    let backup = &wanted.source;
    ensure!(
        wanted.is_in_bucket() || backup.join(backup::TIME).exists(),
        "{} is no backup",
        backup.display()
    );
    let region = settings.machines.first().map(|first| first.region.clone());
    // A download can take long.
    checks::address(&settings.machines, region.as_deref().unwrap_or_default())?;
    let needed = COPIES_OF_THE_DATA * first_data::size(backup)?;
    disk::check(Path::new(FOLDER_OF_MACHINE), needed)?;
    // A dry run fetches and decrypts nothing.
    let opened = (!dry_run).then(|| {
        checks::install_packages()?;
        wanted.open(Path::new("/var/lib"))
    });
    let opened = opened.transpose()?;
    let apply = Apply {
        region,
        first: true,
        dry_run,
        ..Apply::default()
    };
    apply.with_backup(Some(
        opened.as_ref().map_or(backup, |opened| &opened.folder),
    ))
}

/// On a machine that is set up, a restore may only continue an interrupted one.
fn check_restore_continues(state: &State) -> anyhow::Result<()> {
    if state.origin == Some(Origin::Backup) {
        return Ok(());
    }
    ensure!(
        state.finished.serial > 0,
        "this machine has its data already, but has not started all units. Run `storefront apply`"
    );
    bail!(
        "this machine has a shop, and a restore overwrites nothing. To replace one machine, let it join the others. If the whole shop must go back, {} on each machine",
        layout::reset()
    )
}

impl Apply {
    pub(crate) fn run(&self) -> anyhow::Result<u8> {
        self.with_backup(None)
    }

    fn with_backup(&self, backup: Option<&Path>) -> anyhow::Result<u8> {
        checks::system()?;
        let join_file = self.join.as_deref().map(read_join_file).transpose()?;
        let _lock = machine::lock()?;
        let known = Machine::load()?;
        let present = Files::read()?;
        let mut certificates = Certificates::default();
        let (incoming, files, settings) = match join_file {
            Some((mut file, files)) => {
                certificates = std::mem::take(&mut file.certificates);
                let settings = files.settings()?;
                (Some(file), files, settings)
            }
            None => {
                let settings = Settings::read(Path::new(packaged::SETTINGS), Platform::Launcher)?;
                (None, Files::read()?, settings)
            }
        };
        let region = self.region(known.as_ref(), &settings)?;
        step("Checking", format_args!("this machine, as {region}"));
        checks::address(&settings.machines, &region)?;
        checks::named_files(&settings, &files)?;
        disk::check(Path::new(FOLDER_OF_MACHINE), 0)?;
        let missing = checks::missing_packages();
        if self.dry_run && !missing.is_empty() {
            step("Installing", missing.join(", "));
            say(
                "This was a dry run, and nothing was changed. The other checks need these packages",
            );
            return Ok(0);
        }
        checks::install_packages()?;
        if !self.dry_run {
            archive::check_settings(&settings)?;
        }
        let mut machine = match (&known, incoming) {
            (Some(known), None) => self.edited(known, &settings, &files)?,
            (Some(known), Some(file)) => updated(known, file)?,
            (None, Some(file)) => joining(&region, file, &settings)?,
            (None, None) => founding(&region, &settings, &files, backup)?,
        };
        checks::versions(&machine)?;
        self.choose_builds(&mut machine.state, installed_build()?, known.is_none())?;
        if known.is_some() && !self.dry_run {
            // After a reboot in the middle of a join, the others may need this machine for their quorum.
            let _ = system::systemctl(&["start", TARGET]);
        }

        let (etcd, trial) = self.connect(&machine, known.as_ref())?;
        // A trial of the interface ends before the unit's begins, and would take the lock with it.
        let is_connected = system::is_active(&tunnel::unit_name());
        let locked = etcd.as_ref().filter(|_| is_connected && !self.dry_run);
        let mut lock = locked.map(Etcd::lock).transpose()?;
        self.check_peers(&machine, known.as_ref(), etcd.as_ref())?;
        let mut converge = Converge {
            machine: &mut machine,
            settings: &settings,
            files: &files,
            backup,
        };
        let plan = converge.plan(etcd.as_ref())?;
        if self.dry_run {
            print_plan(converge.machine, &plan);
            return Ok(0);
        }

        if self.join.is_some() {
            install(
                &files,
                &present,
                known.as_ref(),
                &converge.machine.shared.revision,
            )?;
            converge.machine.state.published = converge.machine.shared.revision.clone();
        }
        // The files that they name are here now.
        real_shop::check_backups(&converge.machine.settings()?)?;
        converge.machine.save()?;
        if let Some(etcd) = &etcd {
            etcd.publish(converge.machine)?;
        }
        trial.into_iter().for_each(Trial::hand_over);
        let has_new_secrets = converge.has_new_secrets();
        if has_new_secrets {
            // Afterwards, this machine may not reach etcd for a while.
            etcd.iter()
                .try_for_each(|etcd| etcd.report(converge.machine))?;
            lock = None;
        }
        converge.prepare()?;
        certificates.give_to(&layout::data(ProcessKind::Edge))?;
        if let Some(etcd) = etcd.as_ref().filter(|_| !is_connected && !has_new_secrets) {
            peers::connect(converge.machine)?;
            lock = Some(etcd.lock()?);
            self.check_peers(converge.machine, Some(converge.machine), Some(etcd))?;
        }
        converge.etcd(etcd.as_ref())?;
        let is_first = converge.machine.state.origin.is_some();
        if is_first {
            peers::connect(converge.machine)?.publish(converge.machine)?;
        }
        converge.other_stores()?;
        converge.all_services()?;
        drop(lock);
        report(
            &machine,
            &settings,
            is_first || self.first,
            !plan.is_empty(),
        )
    }

    fn region(&self, known: Option<&Machine>, settings: &Settings) -> anyhow::Result<String> {
        if settings.machines.is_empty() {
            let what = "needs the region and the address of each machine, such as eu=203.0.113.1,us=198.51.100.2,ap=192.0.2.3";
            return Err(settings.mistake("MACHINES", what).into());
        }
        let Some(known) = known else {
            ensure!(
                self.first || self.join.is_some(),
                "this machine belongs to no shop yet. Create one with --first, or pipe `storefront join-file` of another machine into --join -"
            );
            return self
                .region
                .clone()
                .context("name this machine's region with --region");
        };
        let own = &known.own.name;
        ensure!(
            self.region.as_ref().is_none_or(|region| region == own),
            "this machine is {own}, and cannot change its region"
        );
        Ok(own.clone())
    }

    /// The machine with the changes of its own files.
    fn edited(
        &self,
        known: &Machine,
        settings: &Settings,
        files: &Files,
    ) -> anyhow::Result<Machine> {
        let mut shared = known.shared.clone();
        shared.set_machines(&settings.machines, WireguardKey::new)?;
        shared.files = files.fingerprint();
        // A repeated command goes on with the secrets of the interrupted one.
        if self.new_secrets && known.state.secrets == shared.secrets.id {
            ensure!(
                postgres::has_role(&known.own, "primary"),
                "--new-secrets changes PostgreSQL's passwords, so run it on the machine of the primary. `storefront status` shows which that is"
            );
            shared.replace_secrets()?;
        }
        if shared != known.shared {
            shared.revise(&known.own.name)?;
        }
        Machine::new(known.state.clone(), shared)
    }

    fn choose_builds(
        &self,
        state: &mut State,
        installed: Build,
        is_new: bool,
    ) -> anyhow::Result<()> {
        if is_new || self.inventory {
            ensure!(
                installed.command_set >= state.inventory.command_set
                    && !checks::is_older(&installed.version, &state.inventory.version),
                "the installed package is older than the inventory, which cannot be rolled back"
            );
            state.inventory = installed.clone();
        }
        if is_new || !self.inventory {
            state.services = installed;
        }
        Ok(())
    }

    /// Finds etcd, through the network of the new settings if necessary. `None` on a first machine,
    /// and on a member that has no quorum and no new settings.
    fn connect(
        &self,
        machine: &Machine,
        known: Option<&Machine>,
    ) -> anyhow::Result<(Option<Etcd>, Option<Trial>)> {
        let is_member = machine.has_joined(ProcessKind::Etcd);
        if machine.state.origin.is_some() && !is_member {
            return Ok((None, None));
        }
        step("Checking", "the other machines");
        let is_connected = system::is_active(&tunnel::unit_name());
        if let Some(etcd) = known.filter(|_| is_connected).and_then(Etcd::find) {
            return Ok((Some(etcd), None));
        }
        let trial = Trial::begin(machine)?;
        match peers::connect(machine) {
            Ok(etcd) => Ok((Some(etcd), Some(trial))),
            Err(error) if is_member && machine.shared.revision == machine.state.published => {
                step("Warning", format_args!("{error:#}"));
                Ok((None, None))
            }
            Err(error) => Err(error.context("nothing was changed")),
        }
    }

    fn check_peers(
        &self,
        machine: &Machine,
        known: Option<&Machine>,
        etcd: Option<&Etcd>,
    ) -> anyhow::Result<()> {
        peers::check_inventory_first(machine, known, etcd)?;
        let Some(etcd) = etcd else { return Ok(()) };
        let own = &machine.own.name;
        match known.filter(|_| self.join.is_none()) {
            Some(known) => {
                let revisions = [&known.shared.revision, &known.state.published];
                peers::check_revision(etcd, &revisions, "this machine's settings are", own)?;
            }
            None => {
                peers::check_revision(etcd, &[&machine.shared.revision], "the join file is", own)?
            }
        }
        if !machine.has_joined(ProcessKind::Etcd) {
            peers::check_admission(machine, etcd, known.is_none())?;
        } else if self.begins_rotation(machine, known) {
            peers::check_all_answer(machine, etcd)?;
        }
        // Last, because it skips a machine that the network has not reached yet.
        let mut others = peers::other_members(machine, etcd)?.into_iter();
        others.try_for_each(|peer| peers::check_clock(peer).map(drop))
    }

    /// A repeated command and the machines that follow cannot reach those with the other keys.
    fn begins_rotation(&self, machine: &Machine, known: Option<&Machine>) -> bool {
        self.new_secrets
            && known.is_some_and(|known| known.shared.secrets != machine.shared.secrets)
    }
}

fn installed_build() -> anyhow::Result<Build> {
    Ok(Build {
        id: system::fingerprint(File::open(packaged::PROGRAM)?)?,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        command_set: COMMAND_SET,
    })
}

fn read_join_file(path: &Path) -> anyhow::Result<(JoinFile, Files)> {
    if path != Path::new("-") {
        let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
        return JoinFile::read(file);
    }
    ensure!(
        !io::stdin().is_terminal(),
        "--join - reads a pipe. On a machine of the shop, run: {}",
        health::join_command("REGION")
    );
    JoinFile::read(io::stdin().lock())
}

/// A member with the settings of another machine.
fn updated(known: &Machine, file: JoinFile) -> anyhow::Result<Machine> {
    let own = &known.own.name;
    ensure!(
        file.shared.cluster == known.shared.cluster,
        "this machine belongs to another shop than the join file, or to the shop before its restore. To give up its data, {}",
        layout::reset()
    );
    let given = file.shared.revision.serial;
    let present = known.state.published.serial;
    ensure!(
        given >= present,
        "the join file is stale: it has serial {given}, and this machine has {present}. Pipe one from the machine with the newest settings"
    );
    let machine = Machine::new(known.state.clone(), file.shared)?;
    ensure!(
        machine.own.node_id == known.state.node_id,
        "the shop has forgotten this machine. To let it join as a new {own}, {}",
        layout::reset()
    );
    Ok(machine)
}

fn new_machine(
    region: &str,
    shared: Shared,
    origin: Option<Origin>,
    probes: checks::Probes,
) -> anyhow::Result<Machine> {
    let (heartbeat_ms, _) = raft_timing(shared.longest_round_trip_ms);
    for (peer, time_ms) in probes
        .round_trips_ms
        .iter()
        .filter(|(_, time_ms)| **time_ms > heartbeat_ms)
    {
        let what = "so elections can be more frequent";
        step(
            "Warning",
            format_args!(
                "the round trip to {peer} takes {time_ms} ms, more than the heartbeat of {heartbeat_ms} ms, {what}"
            ),
        );
    }
    let state = State {
        region: region.to_owned(),
        node_id: shared.region(region)?.node_id,
        origin,
        secrets: shared.secrets.id.clone(),
        round_trips_ms: probes.round_trips_ms,
        ..State::default()
    };
    Machine::new(state, shared)
}

fn joining(region: &str, file: JoinFile, settings: &Settings) -> anyhow::Result<Machine> {
    let version = env!("CARGO_PKG_VERSION");
    ensure!(
        !checks::is_older(version, &file.version),
        "this machine has version {version}, but the shop has {}. Install that package",
        file.version
    );
    if let Some(dir) = first_data::packaged_shop() {
        bail!(
            "this machine has a shop of its own in {}. Grow that with --first, or stop it and move the folder away",
            dir.root().display()
        );
    }
    tunnel::remove_stray();
    checks::is_free(settings, None)?;
    let probes = checks::probe(settings);
    if let Some(other) = probes.serving.iter().find(|at| at.region == region) {
        bail!(
            "another machine serves HTTPS at {}, the address of {region}. Check --region and MACHINES",
            other.address
        );
    }
    new_machine(region, file.shared, None, probes)
}

fn founding(
    region: &str,
    settings: &Settings,
    files: &Files,
    backup: Option<&Path>,
) -> anyhow::Result<Machine> {
    let first = &settings.machines[0].region;
    ensure!(
        region == first,
        "--first is only for {first}, the first region in MACHINES, or there would be two shops. On that machine, run: {}",
        health::join_command(region)
    );
    let mut secrets = Secrets::new()?;
    let (origin, shop) = match (backup, first_data::packaged_shop()) {
        (Some(_), Some(dir)) => bail!(
            "this machine has a shop in {}, and a restore overwrites nothing. Stop it, and move that folder away",
            dir.root().display()
        ),
        (Some(backup), None) => (
            Origin::Backup,
            std::fs::read_to_string(backup.join(backup::SHOP)).ok(),
        ),
        (None, Some(dir)) => {
            first_data::take_over(&dir, &mut secrets)?;
            disk::check(
                Path::new(FOLDER_OF_MACHINE),
                COPIES_OF_THE_DATA * first_data::size(&dir.data_of(""))?,
            )?;
            (Origin::Packaged, backup::id_of(&dir))
        }
        (None, None) => {
            let folder = &settings.backups.folder;
            ensure!(
                backup::list(folder).is_empty(),
                "{} has backups of a shop, but this machine lacks its data. Let it join the other machines, or run `storefront restore`. For an empty shop, choose another BACKUP_DIR",
                folder.display()
            );
            (Origin::Empty, None)
        }
    };
    tunnel::remove_stray();
    checks::is_free(settings, Some(origin))?;
    let probes = checks::probe(settings);
    let is_own_shop = |name: &str| origin == Origin::Packaged && name == region;
    if let Some(other) = probes.serving.iter().find(|at| !is_own_shop(&at.region)) {
        bail!(
            "{} serves HTTPS at {} already, and a second shop would sell the same stock again. If that is this shop, run there: {}. Otherwise stop that server, or correct MACHINES",
            other.region,
            other.address,
            health::join_command(region)
        );
    }
    let farthest = probes.round_trips_ms.iter().max_by_key(|(_, ms)| **ms);
    if let Some((peer, ms)) = farthest.filter(|(_, ms)| **ms > CENTRAL_ROUND_TRIP_MS) {
        step(
            "Warning",
            format_args!(
                "the round trip to {peer} takes {ms} ms, and so will each checkout there. If another region is more central, put it first or second in MACHINES"
            ),
        );
    }
    let longest = farthest.map(|(_, ms)| *ms);
    let mut shared = Shared {
        format: FORMAT,
        cluster: format!("shop-{}", shared::short_id()?),
        shop: shop.map_or_else(shared::short_id, Ok)?,
        revision: Revision::default(),
        files: files.fingerprint(),
        regions: Vec::new(),
        last_node_id: 0,
        postgres_version: PostgresPrograms::newest()
            .context("PostgreSQL is not installed")?
            .version,
        etcd_api: Patroni::preferred_etcd_api().to_owned(),
        longest_round_trip_ms: longest.unwrap_or_default().max(USUAL_LONGEST_ROUND_TRIP_MS),
        secrets,
    };
    shared.set_machines(&settings.machines, WireguardKey::new)?;
    shared.revise(region)?;
    new_machine(region, shared, Some(origin), probes)
}

/// Puts the files of a join file in place, and keeps those that somebody has edited here.
fn install(
    files: &Files,
    present: &Files,
    known: Option<&Machine>,
    revision: &Revision,
) -> anyhow::Result<()> {
    let is_edited = known.map_or(!present.is_empty(), |known| known.has_own_changes(present));
    if is_edited && present != files {
        let aside = layout::own(&format!("settings-before-{}", revision.serial));
        present.write_to(&aside, Reader::Root)?;
        step(
            "Keeping",
            format_args!("this machine's own changes in {}", aside.display()),
        );
    }
    files.install(present)
}

fn print_plan(machine: &Machine, plan: &[(String, String)]) {
    match machine.state.origin {
        Some(Origin::Empty) => step("Creating", "an empty shop"),
        Some(Origin::Packaged) => {
            step("Moving", "the shop of this machine, which closes meanwhile")
        }
        Some(Origin::Backup) => step("Restoring", "the backup"),
        None if !machine.has_joined(ProcessKind::Inventory) => {
            step("Joining", "etcd and the inventory")
        }
        None => {}
    }
    plan.iter().for_each(|(verb, unit)| step(verb, unit));
    say("This was a dry run. All checks passed, and nothing was changed");
}

fn report(
    machine: &Machine,
    settings: &Settings,
    is_first: bool,
    has_changed: bool,
) -> anyhow::Result<u8> {
    let own = &machine.own.name;
    let serial = machine.shared.revision.serial;
    let unchanged = if has_changed {
        ""
    } else {
        ", and nothing had to restart"
    };
    say(format_args!(
        "{own} runs the settings with serial {serial}{unchanged}"
    ));
    if is_first {
        let programs = Programs::build(&["accounts"], false)?;
        show::print_dashboard(&machine.topology(), &programs, &settings.admin.url);
    }
    let Ok(etcd) = peers::connect(machine) else {
        say("The shop sells again when a majority of the machines runs these settings. Next, run:");
        machine
            .others()
            .for_each(|peer| say(format_args!("  {}", health::join_command(&peer.name))));
        return Ok(0);
    };
    etcd.report(machine)?;
    let peers = Vec::from_iter(machine.others());
    for carries in ask_all(&peers, |peer| tunnel::check_large_transfer(machine, peer)) {
        if let Err(error) = carries {
            step("Warning", format_args!("{error:#}"));
        }
    }
    let is_whole = health::absent(machine, &etcd)?.is_empty();
    let limit = if is_whole && has_changed {
        REDUNDANCY_LIMIT
    } else {
        Duration::ZERO
    };
    match system::wait(limit, || health::check_redundancy(machine, &etcd)) {
        Ok(()) => say("The shop survives the loss of any one machine"),
        Err(error) => say(format_args!(
            "The shop cannot survive the loss of a machine yet: {error:#}"
        )),
    }
    for difference in health::differences(machine, &etcd)? {
        say(difference);
    }
    Ok(0)
}

#[cfg(test)]
mod tests {
    use super::{super::machine::tests::machine_in, *};

    #[test]
    fn a_restore_continues_only_an_interrupted_one() {
        let mut state = State {
            origin: Some(Origin::Backup),
            ..State::default()
        };
        assert!(check_restore_continues(&state).is_ok());

        state.origin = None;
        let refused = check_restore_continues(&state).unwrap_err().to_string();
        assert!(refused.contains("Run `storefront apply`"), "{refused}");

        state.finished.serial = 1;
        let refused = check_restore_continues(&state).unwrap_err().to_string();
        assert!(refused.contains("overwrites nothing"), "{refused}");
    }

    #[test]
    fn only_the_services_can_be_rolled_back() {
        let build = |version: &str, command_set| Build {
            id: String::new(),
            version: version.to_owned(),
            command_set,
        };
        let running = build("0.2.0", 5);
        let mut state = State {
            services: running.clone(),
            inventory: running.clone(),
            ..State::default()
        };
        let inventory = Apply {
            inventory: true,
            ..Apply::default()
        };
        for older in [build("0.1.0", 5), build("0.2.0", 4)] {
            let refused = inventory.choose_builds(&mut state, older.clone(), false);
            let refused = refused.unwrap_err().to_string();
            assert!(refused.contains("cannot be rolled back"), "{refused}");

            let chosen = Apply::default().choose_builds(&mut state, older.clone(), false);
            assert!(chosen.is_ok());
            assert_eq!(state.services, older);
            assert_eq!(state.inventory, running);
        }
    }

    #[test]
    fn a_member_refuses_a_foreign_or_stale_join_file_and_one_that_has_forgotten_it() {
        let mut known = machine_in("us");
        let stale = known.shared.clone();
        known.shared.revise("eu").unwrap();
        known.state.published = known.shared.revision.clone();
        known.state.node_id = known.own.node_id;
        let join = |shared: Shared| updated(&known, JoinFile::new(shared, &Files::default()));
        assert!(join(known.shared.clone()).is_ok());

        let mut foreign = known.shared.clone();
        foreign.cluster = "shop-2".to_owned();
        let mut fenced = known.shared.clone();
        fenced.fence("us", WireguardKey::default());
        for (shared, reason) in [
            (foreign, "belongs to another shop"),
            (stale, "the join file is stale"),
            (fenced, "has forgotten this machine"),
        ] {
            let refused = join(shared).err().unwrap().to_string();
            assert!(refused.contains(reason), "{refused}");
        }
    }

    #[test]
    fn only_the_first_step_of_a_rotation_needs_all_machines() {
        let known = machine_in("eu");
        let mut rotated = known.clone();
        rotated.shared.secrets.id = "newer".to_owned();
        let rotate = Apply {
            new_secrets: true,
            ..Apply::default()
        };
        assert!(rotate.begins_rotation(&rotated, Some(&known)));
        assert!(!rotate.begins_rotation(&rotated, Some(&rotated)));
        assert!(!Apply::default().begins_rotation(&rotated, Some(&known)));
    }
}
