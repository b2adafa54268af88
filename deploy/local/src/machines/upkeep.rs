//! What timers do on each machine: they renew the internal certificates, save backups, restart updated
//! servers, and watch the shop.

use std::{
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

use super::{
    credentials,
    doctor::is_first,
    layout::{self, TARGET},
    machine::{self, Machine},
    system::{self, Reader},
    unit::{File, Unit},
    updates,
};
use crate::{
    config::packaged,
    launcher::{build::Programs, show::step},
    operate::{
        backup::{self, INVENTORYCTL, Source},
        doctor::monitor,
        real_shop,
    },
};

/// Debian's node exporter serves the metrics in this folder.
const METRICS_FOLDER: &str = "/var/lib/prometheus/node-exporter";

pub(super) fn timers() -> [Unit; 2] {
    let interval = format!("{}s", monitor::INTERVAL.as_secs());
    [
        timer(
            "upkeep",
            "backups, certificates and updates",
            "1h",
            "TimeoutStartSec=12h",
        ),
        // Without the lines that systemd logs about each pass.
        timer(
            "monitor",
            "checks",
            &interval,
            "TimeoutStartSec=5m\nLogLevelMax=notice\nSyslogLevel=warning",
        ),
    ]
}

fn timer(command: &str, what: &str, interval: &str, more: &str) -> Unit {
    let name = format!("storefront-{command}.timer");
    let timer = format!(
        "[Unit]\nDescription=The shop's {what}\nPartOf={TARGET}\n[Timer]\nOnActiveSec=10s\nOnUnitInactiveSec={interval}\nAccuracySec=1s\n"
    );
    let service = format!(
        "[Unit]\nDescription=The shop's {what}\n[Service]\nType=oneshot\nUser=root\nExecStart={} {command}\nNice=10\n{more}\n",
        packaged::PROGRAM
    );
    Unit {
        files: vec![
            File::of_systemd(&name, timer),
            File::of_systemd(&format!("storefront-{command}.service"), service),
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
    let mut code = 0;
    // A task that fails does not keep the next from running.
    for task in [save_and_audit, renew] {
        if let Err(error) = task() {
            step("Error", command_line::explain(&error));
            code = 1;
        }
    }
    Ok(code)
}

fn renew() -> anyhow::Result<()> {
    // An `apply` that runs renews the certificates itself.
    let Ok(_lock) = machine::lock() else {
        return Ok(());
    };
    let machine = Machine::required()?;
    if machine.state.secrets == machine.shared.secrets.id {
        credentials::write(&machine)?;
        updates::restart_outdated(&machine)?;
    }
    Ok(())
}

fn save_and_audit() -> anyhow::Result<()> {
    let machine = Machine::required()?;
    let age = backup::age(
        Some(&machine.shared.shop),
        &machine.settings()?.backups.folder,
    );
    // The two machines with PostgreSQL put the backups on two continents.
    if machine.own.has_database() && age.is_none_or(|age| age >= backup::INTERVAL) {
        step("Saved", backup(&machine)?.display());
    }
    // A shop without a backup has only just opened. A finding stays until an audit here has agreed.
    let folder = layout::own("");
    if age.is_some() && is_first(&machine) || monitor::last_audit(&folder).is_err() {
        monitor::audit_if_due(&folder, &machine.topology(), &machine.settings()?)?;
    }
    Ok(())
}
