//! Writes the keys of a machine, and issues its certificates.

use std::fs;

use deploy_api::ProcessKind;
use dev_ca::DevCa;

use super::{
    layout,
    machine::Machine,
    shared::CA_FILES,
    system::{self, Reader},
};
use crate::config::{secrets::TokenKeys, topology_dir::remove};

/// Renews the certificates that expire soon. Services reload them.
pub(super) fn write(machine: &Machine) -> anyhow::Result<()> {
    let secrets = &machine.shared.secrets;
    let content = |name: &str| secrets.files.get(name).map_or(&[][..], String::as_bytes);
    for name in TokenKeys::NAMES {
        let file = layout::config("keys").join(name);
        system::put(&file, content(name), Reader::Services)?;
    }
    let folder = layout::own("ca");
    let is_current = |name: &&str| system::has(&folder.join(name), content(name));
    if !CA_FILES.iter().all(is_current) {
        remove(&folder)?;
        system::make_private_folder(&folder, Reader::Root)?;
        for name in CA_FILES {
            system::put(&folder.join(name), content(name), Reader::Root)?;
        }
    }
    let ca = DevCa::open(&folder)?;
    let client = |name: String, reader| (format!("client/{name}"), name, reader);
    let node = format!("node/{}", machine.own.node_id);
    let mut holders = vec![
        (node, layout::name(ProcessKind::Inventory), Reader::Services),
        client("operator".to_owned(), Reader::Root),
    ];
    holders.extend(layout::SERVICES.map(|kind| client(layout::name(kind), Reader::Services)));
    for (role, holder, reader) in holders {
        let name = format!("storefront://{}/{role}", machine.shared.cluster);
        let issued = ca.identity(&holder, &name.parse()?)?;
        let used = machine.tls_files(&holder);
        system::put(&used.ca, &fs::read(issued.ca)?, Reader::Everybody)?;
        system::put(&used.key, &fs::read(issued.key)?, reader)?;
        system::put(&used.cert, &fs::read(issued.cert)?, Reader::Everybody)?;
    }
    Ok(())
}
