//! One shop on several machines, each in its own region.
//!
//! `apply` renders the configuration of the machine that it runs on. systemd supervises, WireGuard
//! connects, and Patroni and Raft decide. No machine controls another.

mod apply;
mod archive;
mod certificates;
mod checks;
mod converge;
mod credentials;
mod doctor;
mod etcd;
mod files;
mod first_data;
mod forget;
mod health;
mod layout;
mod logs;
mod machine;
mod peers;
mod postgres;
mod reach;
mod servers;
mod services;
mod shared;
mod site;
mod system;
mod tunnel;
mod unit;
mod updates;
mod upkeep;

use std::{io::IsTerminal, path::Path};

use anyhow::ensure;
use deploy_api::{ProcessKind, installation::site_of_machine};

pub(crate) use apply::{Apply, restore};
pub(crate) use archive::run as keep_archive;
pub(crate) use doctor::{monitor, run as doctor};
pub(crate) use forget::region;
pub(crate) use health::print_status;
pub(crate) use logs::print as print_logs;
pub(crate) use machine::Machine;
pub(crate) use upkeep::{backup, run as upkeep};

use crate::{
    config::{packaged, settings::Settings, topology_dir::TopologyDir},
    operate::real_shop,
};
use certificates::Certificates;
use files::{Files, JoinFile};

/// Prints what another machine needs to join, or to get the same settings.
pub(crate) fn print_join_file() -> anyhow::Result<u8> {
    let output = std::io::stdout();
    ensure!(
        !output.is_terminal(),
        "the join file has all secrets of the shop, so it is not printed. Pipe it: storefront join-file | ssh REGION storefront apply --region REGION --join -"
    );
    let machine = Machine::required()?;
    let files = Files::read()?;
    ensure!(
        machine.is_applied(&files),
        "this machine has changes that are not applied. Run `storefront apply` first"
    );
    let mut file = JoinFile::new(machine.shared, &files);
    file.certificates = Certificates::read(&layout::data(ProcessKind::Edge))?;
    file.write(output.lock())?;
    Ok(0)
}

/// Fails if the launcher would open stale data or an empty shop beside the machines' shop.
pub(crate) fn check_not_moved(dir: &TopologyDir, settings: &Settings) -> anyhow::Result<()> {
    let mark = dir.root().join(first_data::MOVED);
    let is_packaged = settings.path == Path::new(packaged::SETTINGS);
    let what = if mark.exists() {
        format!(
            "runs this shop now, so the data here is stale. `systemctl start storefront.target` starts it. To go back to that data, see machines.md, and delete {}",
            mark.display()
        )
    } else if is_packaged && site_of_machine().is_some() && !real_shop::is_real(dir) {
        "runs this shop. `systemctl start storefront.target` starts it".to_owned()
    } else {
        return Ok(());
    };
    Err(settings.mistake("MACHINES", what).into())
}
