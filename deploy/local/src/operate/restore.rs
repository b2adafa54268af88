//! `restore`: creates the data of a shop from a backup.

use std::{fs, path::Path, process::Command};

use anyhow::{Context, bail, ensure};
use deploy_api::{
    Topology,
    installation::{home, launcher},
};

use crate::{
    config::{
        packaged,
        secrets::write_private,
        settings::{OffSite, Settings},
        topology::Spec,
        topology_dir::{TopologyDir, remove},
    },
    launcher::{
        build::Programs,
        node_ids::NodeIds,
        show::{say, step},
        stores::{self, ACME, Fault, IMAGES, ONLY_DATABASES, RESTORING, UNFINISHED},
        supervisor::{Supervisor, install_servers},
    },
    operate::{
        archive::{CERTIFICATES, Wanted},
        backup::{self, IMAGE_ARCHIVE, INVENTORYCTL, SNAPSHOT, TIME},
        real_shop::{self, MARK},
        resume::GRANTING,
    },
};

/// `orders reconcile` has listed orders that need a look.
const NEEDS_A_LOOK: i32 = 4;

/// What a restore runs beside the stores.
pub(crate) const PROGRAMS: [&str; 4] = ["accounts", "notifications", "orders", INVENTORYCTL];

pub(crate) fn run(
    dir: &TopologyDir,
    settings: &Settings,
    wanted: &Wanted,
    only_databases: bool,
    nothing_lost: bool,
) -> anyhow::Result<u8> {
    // The archive begins when the restored shop has opened.
    let mut closed = settings.clone();
    closed.backups.off_site = OffSite::Undecided;
    let spec = real_shop::spec(closed)?;
    install_servers(&spec)?;
    let opened = wanted.open(&home())?;
    let backup = &opened.folder;
    let programs = Programs::build(&[&["inventory-raft"][..], &PROGRAMS].concat(), false)?;
    real_shop::rename_demo(dir)?;
    dir.make()?;
    let _lock = dir.lock()?;
    // Whoever moves the data away must get all of it.
    stores::leave_var_tmp(dir)?;
    let flag = if only_databases { ONLY_DATABASES } else { "" };
    let interrupted = fs::read_to_string(dir.data_of(RESTORING)).ok();
    let is_repeated = interrupted.as_deref() == Some(flag);
    let is_target = match only_databases {
        true => stores::is_of_postgres,
        false => is_of_shop,
    };
    if only_databases {
        ensure!(
            is_repeated || interrupted.is_none(),
            "a whole restore did not finish; repeat it without {ONLY_DATABASES}"
        );
        check_inventory(dir, &spec, backup, is_repeated)?;
    } else if !is_repeated {
        let data = dir.data_of("");
        ensure!(
            !stores::names_in(&data)?.iter().any(|name| is_target(name)),
            "{} is not empty, and a restore overwrites nothing. Move that folder away first",
            data.display()
        );
    }
    write_private(&dir.data_of(RESTORING), flag.as_bytes())?;
    stores::set_aside(dir, is_target)?;
    real_shop::claim(dir, settings)?;
    let supervisor = Supervisor::planned(dir.clone(), &spec, programs)?;
    let restored = fill(&supervisor, &spec, backup, only_databases, nothing_lost);
    supervisor.stop();
    restored.context("the restore failed; fix the cause, and run it again")?;
    // The mark must not go before the images are on disk.
    rustix::fs::syncfs(fs::File::open(dir.data_of(""))?)?;
    remove(&dir.data_of(RESTORING))?;
    if settings.secret_variable().is_none() {
        step(
            "Warning",
            "the settings have no SHOP_SECRET. If the shop had one, add it before the start, or its order links and gift card codes are missing",
        );
    }
    let start = match packaged::is_home() {
        true => packaged::START.to_owned(),
        false => format!("{} up", launcher()),
    };
    say(format_args!(
        "The shop is restored. Start it with `{start}`"
    ));
    Ok(0)
}

/// False for the files in a data directory that are in no restore's way.
fn is_of_shop(name: &str) -> bool {
    ![RESTORING, MARK, "lost+found"].contains(&name) && !name.starts_with(UNFINISHED)
}

/// Fails unless the shop lacks only its databases, and the backup has them.
fn check_inventory(
    dir: &TopologyDir,
    spec: &Spec,
    backup: &Path,
    is_repeated: bool,
) -> anyhow::Result<()> {
    let mut found = stores::survey(dir)?;
    if is_repeated {
        found.servers.clear();
    }
    if let Some(server) = found.servers.first() {
        bail!(
            "{} has a database, and a restore overwrites nothing. Move that folder away first",
            server.folder.display()
        );
    }
    match found.fault() {
        Some(Fault::NoDatabase) => {}
        Some(fault) => bail!(stores::explain(dir, &fault, true)),
        None => bail!("there is no shop; restore all of it, without {ONLY_DATABASES}"),
    }
    ensure!(
        !backup::is_of_other_shop(backup, backup::id_of(dir).as_deref()),
        "{} is the backup of another shop",
        backup.display()
    );
    stores::check_topology(dir, &found, spec)
}

fn fill(
    supervisor: &Supervisor,
    spec: &Spec,
    backup: &Path,
    only_databases: bool,
    nothing_lost: bool,
) -> anyhow::Result<()> {
    supervisor.start_postgres()?;
    fill_databases(
        &supervisor.topology(),
        supervisor.programs(),
        backup,
        nothing_lost,
    )?;
    if !only_databases {
        fill_other_stores(supervisor, &spec.regions[0].name, backup, nothing_lost)?;
        backup::adopt(backup, supervisor.dir())?;
    }
    supervisor.record_data()
}

pub(crate) fn fill_databases(
    topology: &Topology,
    programs: &Programs,
    backup: &Path,
    nothing_lost: bool,
) -> anyhow::Result<()> {
    for (name, url) in &topology.databases {
        step("Restoring", format_args!("the database {name}"));
        let mut restore = backup::postgres("pg_restore", url)?;
        restore.args(["--exit-on-error", "--no-owner"]);
        backup::run(restore.arg(backup.join(format!("{name}.dump"))), 0)?;
        if GRANTING.contains(&name.as_str()) {
            let mut restored = Command::new(programs.path(name));
            restored.arg("restored").env("DATABASE_URL", url);
            backup::run(restored.args(nothing_lost.then_some("--nothing-lost")), 0)?;
        }
    }
    Ok(())
}

/// Restores the inventory's node in `region`. The other nodes join at the next start.
fn fill_other_stores(
    supervisor: &Supervisor,
    region: &str,
    backup: &Path,
    nothing_lost: bool,
) -> anyhow::Result<()> {
    step("Restoring", "images and the inventory");
    let mut topology = supervisor.topology();
    topology
        .processes
        .retain(|process| process.region == region);
    NodeIds::change(&supervisor.dir().data_of(""), |ids| {
        *ids = NodeIds::founded_by(region)
    })?;
    unpack_images(backup, &supervisor.dir().data_of(IMAGES))?;
    let certificates = backup.join(CERTIFICATES);
    if certificates.exists() {
        let mut copy = Command::new("cp");
        copy.args(["--recursive", "--preserve=mode"])
            .arg(certificates);
        backup::run(copy.arg(supervisor.dir().data_of(ACME)), 0)?;
    }

    let mut services = supervisor.services().into_iter();
    let found = services.find_map(|service| Some((service.name, service.node?)));
    let (name, node) = found.context("the topology has no inventory")?;
    let programs = supervisor.programs();
    let mut restore = backup::as_operator(&programs.path(INVENTORYCTL), &topology)?;
    restore
        .args(["snapshot", "restore"])
        .arg(backup.join(SNAPSHOT));
    restore
        .arg("--data-dir")
        .arg(supervisor.dir().data_of(&name));
    backup::run(restore.args(node.identity()?), 0)?;
    supervisor.start_process(&name)?;
    reconcile(&topology, programs, backup, nothing_lost)
}

pub(crate) fn unpack_images(backup: &Path, folder: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(folder)?;
    let mut tar = Command::new("tar");
    tar.args(["--extract", "--no-same-owner", "--file"]);
    tar.arg(backup.join(IMAGE_ARCHIVE));
    backup::run(tar.arg("--directory").arg(folder), 0).map(drop)
}

/// Lets the restored inventory agree with the restored databases.
pub(crate) fn reconcile(
    topology: &Topology,
    programs: &Programs,
    backup: &Path,
    nothing_lost: bool,
) -> anyhow::Result<()> {
    let since = fs::read_to_string(backup.join(TIME))?;
    let mut reconcile = backup::as_operator(&programs.path("orders"), topology)?;
    reconcile.env("DATABASE_URL", &topology.databases["orders"]);
    reconcile.args(["reconcile", "--since", since.trim()]);
    reconcile.args(nothing_lost.then_some("--nothing-lost"));
    say(backup::run(&mut reconcile, NEEDS_A_LOOK)?.trim_end());
    if !nothing_lost {
        say(format_args!(
            "No store knows what happened after the backup. So sales, gift cards, staff, API keys, subscribers and webhooks are closed. Once the shop runs, `{} resume` says how to open them",
            launcher()
        ));
    }
    Ok(())
}
