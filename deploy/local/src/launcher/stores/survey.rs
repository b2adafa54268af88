//! Reads what a data directory has, and marks its stores as those of one shop.

use std::{
    fs::{self, File},
    io::Write,
    os::unix::fs::{MetadataExt, fchown},
    path::{Path, PathBuf},
};

use anyhow::Context;
use inventory_api::IDENTITY_FILE;

use super::{
    folders::{IMAGES, exists, has_database, names_in, text_of},
    rules::{Found, SINGLE_SERVER, Store, node_of},
    upgrade::{unmarked, var_tmp::old_folder},
};
use crate::{
    config::{secrets::Secrets, topology_dir::TopologyDir},
    launcher::node_ids::NodeIds,
};

/// Has the id of the shop. It is in each store, and in the data directory once all stores exist.
const MARK: &str = "shop-id";

/// Changes nothing.
pub(crate) fn survey(dir: &TopologyDir) -> anyhow::Result<Found> {
    let data = dir.data_of("");
    let names = names_in(&data)?;
    let ids = NodeIds::read(&data)?;
    let mut nodes = Vec::new();
    let mut regions = Vec::new();
    let mut unreadable_node = None;
    for name in &names {
        let folder = data.join(name);
        // An operator may keep a copy under a similar name.
        let is_known = |region: &&str| match ids.founders.is_empty() {
            true => !region.contains('.'),
            false => ids.of(region).is_some(),
        };
        let Some(region) = name.strip_prefix(&node_of("")).filter(is_known) else {
            continue;
        };
        match node_in(name, folder) {
            Ok(None) => continue,
            Ok(Some(node)) => nodes.push(node),
            Err(error) => unreadable_node = Some(error),
        }
        regions.push(region.to_owned());
    }
    let mut folders: Vec<_> = names.iter().map(|at| (at.clone(), data.join(at))).collect();
    if let Some(old) = old_folder(dir)? {
        folders.extend(old.waiting()?);
    }
    let mut servers = Vec::new();
    for (name, folder) in folders {
        if is_server(&name, &folder, &regions) && has_database(&folder)? {
            let shop = text_of(&folder.join("data").join(MARK))?;
            servers.push(Store { name, folder, shop });
        }
    }
    let has = |name: &str| names.iter().any(|found| found == name);
    let mut stores = servers.iter().chain(&nodes);
    let has_stores = stores.clone().next().is_some();
    let is_created = has(MARK)
        || stores.any(|store| store.shop.is_some())
        || unmarked::is_created(dir, &names, has_stores);
    if !ids.founders.is_empty() && (is_created || !nodes.is_empty()) {
        regions = ids.regions().cloned().collect();
    }
    let found = Found {
        shop: Secrets::load(&data)?.map(|secrets| secrets.topology_id),
        has_lost_images: has(MARK) && !exists(&data.join(IMAGES))?,
        is_created,
        servers,
        nodes,
        voters: regions,
    };
    match unreadable_node {
        Some(error) if !found.has_quorum() => Err(error),
        Some(_) | None => Ok(found),
    }
}

fn node_in(name: &str, folder: PathBuf) -> anyhow::Result<Option<Store>> {
    if !has_ledger(&folder)? {
        return Ok(None);
    }
    Ok(Some(Store {
        name: name.to_owned(),
        shop: text_of(&folder.join(MARK))?,
        folder,
    }))
}

/// A node that has lost its log and its snapshots would start with an empty ledger. One without a mark
/// may not have written them yet.
fn has_ledger(node: &Path) -> anyhow::Result<bool> {
    let has = |folder: &str, extension: &str| {
        let names = names_in(&node.join(folder))?;
        anyhow::Ok(names.iter().any(|name| name.ends_with(extension)))
    };
    Ok(exists(&node.join(IDENTITY_FILE))?
        && (!exists(&node.join(MARK))? || has("log", ".wal")? || has("snapshots", ".snapshot")?))
}

fn is_server(name: &str, folder: &Path, regions: &[String]) -> bool {
    let is_member = |region: &str| {
        regions.iter().any(|known| known == region)
            || !region.contains('.') && folder.join("patroni.json").exists()
    };
    name == SINGLE_SERVER || name.strip_prefix("postgres-").is_some_and(is_member)
}

/// From now on, no start creates a store in the place of a missing one.
pub(crate) fn mark_created(dir: &TopologyDir, secrets: &Secrets) -> anyhow::Result<()> {
    let images = dir.data_of(IMAGES);
    fs::create_dir_all(&images).with_context(|| format!("cannot create {}", images.display()))?;
    write_mark(dir.data_of(""), secrets)
}

/// No standby may be copying its primary meanwhile.
pub(crate) fn mark_stores(dir: &TopologyDir, secrets: &Secrets) -> anyhow::Result<()> {
    mark_created(dir, secrets)?;
    let Found { servers, nodes, .. } = survey(dir)?;
    let servers = servers.into_iter().map(|server| server.folder.join("data"));
    let mut folders = servers.chain(nodes.into_iter().map(|node| node.folder));
    folders.try_for_each(|folder| write_mark(folder, secrets))
}

fn write_mark(folder: PathBuf, secrets: &Secrets) -> anyhow::Result<()> {
    let path = folder.join(MARK);
    if text_of(&path)?.is_some() {
        return Ok(());
    }
    let write = || {
        let mut file = File::create(&path)?;
        // PostgreSQL's tools copy and replace each file of a server, as its user.
        if rustix::process::geteuid().is_root() {
            let owner = folder.metadata()?;
            fchown(&file, Some(owner.uid()), Some(owner.gid()))?;
        }
        file.write_all(secrets.topology_id.as_bytes())?;
        file.sync_all()?;
        File::open(&folder)?.sync_all()
    };
    write().with_context(|| format!("cannot write {}", path.display()))
}
