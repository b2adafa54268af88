//! The archive of a shop's machines. Both with PostgreSQL run its keeper, and the primary's works.

use std::{path::PathBuf, thread};

use anyhow::Context;
use deploy_api::ProcessKind::{Edge, Postgres};

use super::{
    layout,
    machine::Machine,
    postgres,
    servers::SOCKET_FOLDER,
    system::Reader,
    unit::{self, File, Unit},
};
use crate::{
    config::{
        repository::{CONFIGURATION, Repository},
        settings::Settings,
        wiring::Port,
    },
    launcher::show::step,
    operate::archive::{Keeper, PASS_INTERVAL, Primary},
};

pub(super) const UNIT: &str = "storefront-archive.service";

/// The file that PostgreSQL's `archive_command` reads. `None` without a bucket.
pub(super) fn configuration(machine: &Machine, settings: &Settings) -> Option<File> {
    let repository = Repository(settings.backups.off_site.bucket()?.clone());
    Some(File {
        path: layout::config(CONFIGURATION),
        reader: Reader::Postgres,
        text: repository.configuration(&machine.shared.cluster, &layout::data(Postgres)),
    })
}

/// It restarts with each change of the settings, which it then archives.
pub(super) fn unit(machine: &Machine) -> Unit {
    let text = format!(
        "{head}Description=The shop's archive\n[Service]\nUser=root\nExecStart={program} archive\nRestart=on-failure\nRestartSec=10\nNice=10\n",
        head = unit::head(),
        program = layout::program(&machine.state.services.id).display()
    );
    Unit {
        name: UNIT.to_owned(),
        files: vec![File::of_systemd(UNIT, text)],
        inputs: format!("{} {}", machine.shared.files, machine.shared.secrets.id),
        can_reload: false,
    }
}

/// The keeper's folder, if it works on this machine.
pub(super) fn active_folder(machine: &Machine) -> Option<PathBuf> {
    postgres::has_role(&machine.own, "primary").then(|| layout::own(""))
}

pub(crate) fn run() -> anyhow::Result<u8> {
    let machine = Machine::required()?;
    let keeper = Keeper::new(&machine.settings()?, &layout::own(""));
    let mut keeper = keeper.context("the settings have no BACKUP_BUCKET")?;
    let primary = Primary {
        shop: machine.shared.shop.clone(),
        stanza: machine.shared.cluster.clone(),
        topology: machine.topology(),
        server: layout::data(Postgres),
        host: format!("/run/{SOCKET_FOLDER}"),
        port: layout::port(Postgres, Port::Main).unwrap_or_default(),
        password: String::new(),
        certificates: layout::data(Edge),
    };
    loop {
        if active_folder(&machine).is_some()
            && let Err(error) = keeper.pass(&primary)
        {
            step("Error", command_line::explain(&error));
        }
        thread::sleep(PASS_INTERVAL);
    }
}
