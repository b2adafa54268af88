//! Fills the stores of a shop's first machine, from the packaged shop or from a backup.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context, ensure};
use deploy_api::ProcessKind;

use super::{
    certificates::Certificates,
    layout,
    machine::Machine,
    postgres,
    shared::Secrets,
    system::{self, Reader},
};
use crate::{
    config::{
        secrets::TokenKeys,
        settings::{Backups, OffSite},
        topology_dir::{TopologyDir, remove},
        wiring::Port,
    },
    launcher::{build::Programs, node_ids::NodeIds, show::step, stores},
    operate::{
        archive::CERTIFICATES,
        backup::{self, INVENTORYCTL, SNAPSHOT, Source},
        real_shop, restore,
    },
};

/// In the folder of the packaged shop, once its data is stale.
pub(super) const MOVED: &str = "moved";

const UNIT: &str = "storefront.service";

/// A start may have to replay PostgreSQL's log.
const START_LIMIT: Duration = Duration::from_secs(300);

/// The packaged shop, if this machine has one that has not moved.
pub(super) fn packaged_shop() -> Option<TopologyDir> {
    let dir = TopologyDir::packaged();
    (real_shop::is_real(&dir) && !dir.root().join(MOVED).exists()).then_some(dir)
}

/// Checks that the packaged shop can move, and lets its sessions survive that.
pub(super) fn take_over(dir: &TopologyDir, secrets: &mut Secrets) -> anyhow::Result<()> {
    let found = stores::check(dir, true)?;
    ensure!(
        found.is_created,
        "the shop in {} has never opened; start it once, or move that folder away",
        dir.root().display()
    );
    for name in TokenKeys::NAMES {
        let file = dir.data_of(name);
        let key = fs::read_to_string(&file).with_context(|| file.display().to_string())?;
        secrets.files.insert(name.to_owned(), key);
    }
    Ok(())
}

/// The bytes that a folder takes.
pub(super) fn size(folder: &Path) -> anyhow::Result<u64> {
    let mut du = Command::new("du");
    // du ends with 1 if a file vanishes meanwhile.
    let said = backup::run(du.args(["--summarize", "--block-size=1"]).arg(folder), 1)?;
    Ok(said.split_whitespace().next().unwrap_or_default().parse()?)
}

fn moving() -> PathBuf {
    layout::own("moving")
}

/// Closes the packaged shop, and returns a backup of it. Until that exists, a restart opens the shop again.
pub(super) fn close_packaged_shop(programs: &Programs) -> anyhow::Result<PathBuf> {
    if let Some(dir) = packaged_shop() {
        if dir.control().is_err() {
            step("Starting", "the shop of this machine, for its backup");
            system::systemctl(&["start", UNIT])?;
        }
        let control = system::wait(START_LIMIT, || {
            let control = dir.control().ok().filter(|control| control.is_ready());
            control.context("the shop of this machine is not open; see `journalctl -u storefront`")
        })?;
        step(
            "Closing",
            "the shop of this machine. Shoppers get no answer until the edge has started",
        );
        let topology = control.status()?;
        // Afterwards, nothing changes stock or orders, or sends a message that the new shop would repeat.
        let waves: [&[ProcessKind]; 2] =
            [&[ProcessKind::Edge, ProcessKind::Admin], &layout::SERVICES];
        for wave in waves {
            let processes = topology
                .processes
                .iter()
                .filter(|at| wave.contains(&at.kind));
            control.stop(&Vec::from_iter(processes.map(|at| at.name.clone())))?;
        }
        system::make_private_folder(&moving(), Reader::Root)?;
        let backups = Backups {
            folder: moving(),
            keep: 1,
            recipients: Vec::new(),
            off_site: OffSite::Undecided,
        };
        let saved = Source::of(&dir, &topology, programs).and_then(|source| source.save(&backups));
        if saved.is_err() {
            step("Opening", "the shop of this machine again");
            system::systemctl(&["restart", UNIT])?;
        }
        saved?;
        system::put(&dir.root().join(MOVED), b"", Reader::Everybody)?;
    }
    stop_packaged_shop()?;
    Certificates::read(&TopologyDir::packaged().data_of(stores::ACME))?
        .give_to(&layout::data(ProcessKind::Edge))?;
    let saved = backup::list(&moving()).pop().map(|(_, folder)| folder);
    saved.with_context(|| format!("the backup in {} is missing", moving().display()))
}

/// Also stops a demo.
pub(super) fn stop_packaged_shop() -> anyhow::Result<()> {
    system::systemctl(&["disable", "--now", UNIT])
}

/// The first member, as `--peers` wants it.
pub(super) fn peers(machine: &Machine) -> String {
    let own = &machine.own;
    let at = |port| own.at(ProcessKind::Inventory, port);
    format!(
        "{}={}@{}@{}",
        own.node_id,
        own.name,
        at(Port::Main),
        at(Port::Peer)
    )
}

/// Replaces what an earlier attempt has written. No service has run on it.
pub(super) fn restore(
    machine: &Machine,
    programs: &Programs,
    backup: &Path,
    nothing_lost: bool,
) -> anyhow::Result<()> {
    let topology = machine.topology();
    postgres::drop_databases()?;
    postgres::set_roles(machine)?;
    restore::fill_databases(&topology, programs, backup, nothing_lost)?;

    step("Restoring", "images and the inventory");
    restore::unpack_images(backup, &layout::images())?;
    system::give_to_services(&layout::data(ProcessKind::Catalog))?;
    Certificates::read(&backup.join(CERTIFICATES))?.give_to(&layout::data(ProcessKind::Edge))?;
    let unit = layout::unit(ProcessKind::Inventory);
    system::systemctl(&["stop", &unit])?;
    let data = layout::data(ProcessKind::Inventory);
    for name in stores::names_in(&data)? {
        remove(&data.join(name))?;
    }
    let mut snapshot = backup::as_operator(&programs.path(INVENTORYCTL), &topology)?;
    snapshot
        .args(["snapshot", "restore"])
        .arg(backup.join(SNAPSHOT));
    snapshot.arg("--data-dir").arg(&data).args([
        format!("--node-id={}", machine.own.node_id),
        format!("--cluster-id={}", machine.shared.cluster),
        format!("--peers={}", peers(machine)),
    ]);
    backup::run(&mut snapshot, 0)?;
    system::give_to_services(&data)
}

/// Events for the packaged shop's regions would wait for ever, unless a machine has that name.
pub(super) fn forget_old_regions(machine: &Machine, programs: &Programs) -> anyhow::Result<()> {
    let old = NodeIds::read(&TopologyDir::packaged().data_of(""))?;
    for region in old
        .regions()
        .filter(|name| machine.shared.region(name).is_err())
    {
        let mut orders = Command::new(programs.path("orders"));
        orders.env("DATABASE_URL", machine.database_url("orders"));
        orders.args(["outbox", "forget", "--force", "--sink"]);
        backup::run(orders.arg(format!("redis:{region}")), 0)?;
    }
    Ok(())
}

/// The packaged shop's own data stays, as the way back.
pub(super) fn clean_up() -> anyhow::Result<()> {
    remove(&moving())
}
