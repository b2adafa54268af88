//! The ids of the inventory's nodes and of their cluster. A node that replaces another, or that comes
//! with a new region, needs an id that no node has had.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
};

use inventory_api::{IDENTITY_FILE, Identity};
use serde::{Deserialize, Serialize};

use crate::{
    config::{
        secrets::{read_json, write_private},
        topology_dir::TopologyDir,
    },
    launcher::show::step,
};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct NodeIds {
    /// The regions that started the cluster. Their nodes have the ids from 1.
    pub(crate) founders: Vec<String>,
    /// The nodes that came later, by region.
    later: BTreeMap<String, u64>,
    /// The regions whose nodes are no voters yet.
    pub(crate) joining: BTreeSet<String>,
}

fn file_in(data: &Path) -> PathBuf {
    data.join("inventory-nodes.json")
}

/// The files in which the nodes have written their ids, the newest last.
fn identities(dir: &TopologyDir) -> Vec<PathBuf> {
    let folders = fs::read_dir(dir.data_of(""))
        .into_iter()
        .flatten()
        .flatten();
    let is_node = |name: &str| name.starts_with("inventory-") && !name.contains('.');
    let mut files: Vec<PathBuf> = folders
        .filter(|folder| folder.file_name().to_str().is_some_and(is_node))
        .map(|folder| folder.path().join(IDENTITY_FILE))
        .filter(|file| file.exists())
        .collect();
    files.sort_by_key(|file| file.metadata().and_then(|found| found.modified()).ok());
    files
}

/// The name of the topology, until `inventoryctl` has made the nodes of another cluster. A damaged
/// node has no say, because its id would lock the others out.
pub(crate) fn cluster_id(dir: &TopologyDir) -> String {
    let read = |file| serde_json::from_slice::<Identity>(&fs::read(file).ok()?).ok();
    let mut stored = identities(dir).into_iter().filter_map(read);
    let newest = stored.rfind(|identity| !identity.is_damaged());
    newest.map_or_else(|| dir.name.clone(), |identity| identity.cluster_id)
}

impl NodeIds {
    /// Gives each of the `regions` an id. `earlier` are those of the last start.
    pub(crate) fn assign(
        dir: &TopologyDir,
        regions: &[&str],
        earlier: &[&str],
    ) -> anyhow::Result<()> {
        let is_new = identities(dir).is_empty();
        Self::change(&dir.data_of(""), |ids| {
            if is_new || ids.founders.is_empty() {
                let founders = if is_new { regions } else { earlier };
                *ids = Self::default();
                ids.founders
                    .extend(founders.iter().map(|region| (*region).to_owned()));
            }
            for region in regions {
                if ids.of(region).is_none() {
                    ids.renew(region);
                }
            }
            for region in ids.later.keys() {
                if !regions.contains(&region.as_str()) && !ids.joining.contains(region) {
                    step(
                        "Warning",
                        format_args!(
                            "the topology lacks {region}, whose node has joined the inventory. Pass the file that has it with --topology"
                        ),
                    );
                }
            }
        })
    }

    /// `data` is the data directory of the topology.
    pub(crate) fn read(data: &Path) -> anyhow::Result<Self> {
        Ok(read_json(&file_in(data))?.unwrap_or_default())
    }

    pub(crate) fn change<T>(data: &Path, change: impl FnOnce(&mut Self) -> T) -> anyhow::Result<T> {
        static ONE: Mutex<()> = Mutex::new(());
        let _one = ONE.lock().unwrap_or_else(PoisonError::into_inner);
        let mut ids = Self::read(data)?;
        let changed = change(&mut ids);
        write_private(&file_in(data), &serde_json::to_vec_pretty(&ids)?)?;
        Ok(changed)
    }

    /// A cluster of one node. Those of other regions join it.
    pub(crate) fn founded_by(region: &str) -> Self {
        Self {
            founders: vec![region.to_owned()],
            ..Self::default()
        }
    }

    pub(crate) fn of(&self, region: &str) -> Option<u64> {
        let founder = (1..).zip(&self.founders).find(|(_, name)| *name == region);
        self.later
            .get(region)
            .copied()
            .or(founder.map(|(id, _)| id))
    }

    /// The regions whose nodes belong to the cluster.
    pub(crate) fn regions(&self) -> impl Iterator<Item = &String> {
        let all = self.founders.iter().chain(self.later.keys());
        all.filter(|region| !self.joining.contains(*region))
    }

    pub(crate) fn is_founder(&self, region: &str) -> bool {
        !self.later.contains_key(region)
    }

    /// Gives the region's node a new id, with which it joins at its next start.
    pub(crate) fn renew(&mut self, region: &str) -> u64 {
        let last = self.later.values().copied().max();
        let id = last.unwrap_or(self.founders.len() as u64) + 1;
        self.later.insert(region.to_owned(), id);
        self.joining.insert(region.to_owned());
        id
    }
}
