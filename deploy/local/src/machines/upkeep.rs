//! What a timer does on each machine: it renews the internal certificates, and saves backups.

use std::{
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

use super::{
    credentials,
    layout::{self, TARGET},
    machine::{self, Machine},
    system::{self, Reader},
    unit::{File, Unit},
};
use crate::{
    backup::{self, INVENTORYCTL, Source},
    build::Programs,
    packaged, real_shop,
    show::step,
};

/// Debian's node exporter serves the metrics in this folder.
const METRICS_FOLDER: &str = "/var/lib/prometheus/node-exporter";

pub(super) fn timer() -> Unit {
    let name = "storefront-upkeep.timer".to_owned();
    let timer = format!(
        "[Unit]\nDescription=The shop's backups and certificates\nPartOf={TARGET}\n[Timer]\nOnActiveSec=10s\nOnUnitInactiveSec=1h\n"
    );
    let service = format!(
        "[Unit]\nDescription=The shop's backups and certificates\n[Service]\nType=oneshot\nUser=root\nExecStart={} upkeep\nNice=10\nTimeoutStartSec=12h\n",
        packaged::PROGRAM
    );
    Unit {
        files: vec![
            File::of_systemd(&name, timer),
            File::of_systemd("storefront-upkeep.service", service),
        ],
        name,
        inputs: String::new(),
        can_reload: false,
    }
}

/// Returns its folder.
pub(crate) fn backup(machine: &Machine) -> anyhow::Result<PathBuf> {
    anyhow::ensure!(
        machine.state.origin.is_none(),
        "the shop has not opened yet; repeat the command that creates it"
    );
    let settings = machine.settings()?;
    real_shop::check_backups(&settings)?;
    let source = Source {
        shop: machine.shared.shop.clone(),
        images: layout::images(),
        scratch: layout::own(""),
        topology: &machine.topology(),
        programs: &Programs::build(&[INVENTORYCTL], false)?,
    };
    let saved = source.save(&settings.backups)?;
    if Path::new(METRICS_FOLDER).exists() {
        let now_s = UNIX_EPOCH.elapsed()?.as_secs();
        let text = format!("storefront_backup_timestamp_seconds {now_s}\n");
        let file = Path::new(METRICS_FOLDER).join("storefront.prom");
        system::put(&file, text.as_bytes(), Reader::Everybody)?;
    }
    Ok(saved)
}

pub(crate) fn run() -> anyhow::Result<u8> {
    // An `apply` that runs renews them itself.
    if let Ok(_lock) = machine::lock() {
        let machine = Machine::required()?;
        if machine.state.secrets == machine.shared.secrets.id {
            credentials::write(&machine)?;
        }
    }
    let machine = Machine::required()?;
    let age = backup::age(
        Some(&machine.shared.shop),
        &machine.settings()?.backups.folder,
    );
    // The two machines with PostgreSQL put the backups on two continents.
    if machine.own.has_database() && age.is_none_or(|age| age >= backup::INTERVAL) {
        step("Saved", backup(&machine)?.display());
    }
    Ok(0)
}
