//! The shop that a command works on.

use std::{path::PathBuf, sync::Arc};

use deploy_api::{Topology, installation::folder_of_shop};

use crate::site::Site;

/// The file that describes a shop of the launcher.
pub(crate) fn topology_file(name: &str) -> PathBuf {
    folder_of_shop(name).join("topology.json")
}

#[derive(Clone, Debug)]
pub enum Deployment {
    /// A shop of the launcher, by its `topology.json`.
    Launcher(PathBuf),
    Site(Arc<Site>),
}

impl Deployment {
    pub(crate) fn topology(&self) -> anyhow::Result<Topology> {
        match self {
            Self::Launcher(file) => Ok(Topology::read(file)?),
            Self::Site(site) => Ok(site.topology()),
        }
    }

    /// The lock of its runs is beside this file.
    pub(crate) fn state_file(&self) -> PathBuf {
        match self {
            Self::Launcher(file) => file.clone(),
            Self::Site(site) => site.faults.folder().to_owned(),
        }
    }

    /// The flag that selects it.
    pub(crate) fn flag(&self) -> String {
        match self {
            Self::Launcher(file) => format!("--topology {}", file.display()),
            Self::Site(site) => format!("--site {}", site.file.display()),
        }
    }
}
