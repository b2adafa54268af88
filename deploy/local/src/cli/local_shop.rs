//! A shop that runs on this machine, however it was started, and the variables that lead a tool to it.

use std::path::{Path, PathBuf};

use anyhow::Context;
use deploy_api::{ProcessKind, Topology, shops};

use crate::{
    config::{
        secrets::PAYMENT_KEY,
        settings::{Settings, variables::Variables},
        topology_dir::{TopologyDir, inventory_variables},
    },
    launcher::show::{step, url},
    machines::Machine,
    operate::{hand_over, real_shop},
};

pub(crate) struct LocalShop {
    topology: Topology,
    /// `None` for a demo. Settings that somebody is editing may be wrong.
    settings: Option<anyhow::Result<Settings>>,
    /// The folder with the keys of the payment provider.
    secrets: PathBuf,
}

fn dir_of(name: &str) -> anyhow::Result<TopologyDir> {
    match name == shops::DEFAULT && hand_over::is_meant(&["status".into()]) {
        true => Ok(TopologyDir::packaged()),
        false => TopologyDir::of(name),
    }
}

/// The name of the shop that has all these inventory nodes, even if it does not run.
pub(crate) fn owner_of(nodes: &str) -> Option<String> {
    let default = match Machine::named(shops::DEFAULT) {
        Ok(Some(machine)) => Some(machine.topology()),
        _ => Topology::read(&dir_of(shops::DEFAULT).ok()?.topology_file()).ok(),
    };
    let default = default.map(|topology| (shops::DEFAULT.to_owned(), topology));
    let owner = default
        .into_iter()
        .chain(shops::all())
        .find(|(_, topology)| {
            let own = topology.http_of(ProcessKind::Inventory);
            nodes
                .split(',')
                .all(|node| own.iter().any(|address| address == node))
        });
    owner.map(|(name, _)| name)
}

impl LocalShop {
    pub(crate) fn open(name: &str) -> anyhow::Result<Self> {
        if let Some(machine) = Machine::named(name)? {
            return Ok(Self {
                topology: machine.topology(),
                settings: Some(machine.settings()),
                secrets: machine.keys_folder(),
            });
        }
        let dir = dir_of(name)?;
        let topology = dir.control()?.status()?;
        // `up --data` may have chosen another folder.
        let mut processes = topology.processes.iter();
        let node = processes.find(|process| process.kind == ProcessKind::Inventory);
        let data = node
            .and_then(|node| node.data_dir.as_deref())
            .and_then(Path::parent);
        let data = data.context("the shop has no data directory")?.to_owned();
        let dir = dir.with_data(&data);
        let settings = match real_shop::is_real(&dir) {
            true => real_shop::find(&dir, None)
                .map_err(anyhow::Error::from)
                .transpose(),
            false => None,
        };
        Ok(Self {
            topology,
            settings,
            secrets: data,
        })
    }

    pub(crate) fn variables(&self, tool: &str) -> anyhow::Result<Variables> {
        let mut variables = inventory_variables(&self.topology);
        if tool == "inventoryctl" {
            return Ok(variables);
        }
        let database = self.topology.database_url(tool);
        let database = database.with_context(|| format!("the shop has no database for {tool}"))?;
        let nodes = self.topology.http_of(ProcessKind::Inventory);
        variables.extend([("DATABASE_URL", database), ("INVENTORY", nodes.join(","))]);
        match &self.settings {
            Some(Ok(settings)) => {
                variables.push(("SHOP_URL", settings.shop.url.clone()));
                variables.push(("ADMIN_URL", settings.admin.url.clone()));
                variables.extend(settings.payment_variables(&self.secrets));
                variables.extend(settings.secret_variable());
            }
            // A mistake there must not keep an operator from the stores during an incident.
            Some(Err(error)) => step(
                "Warning",
                format_args!("{tool} runs without the shop's URLs and payment provider: {error:#}"),
            ),
            None => variables.extend(self.variables_of_demo()),
        }
        Ok(variables)
    }

    /// Empty for a demo, and for settings with a mistake.
    pub(crate) fn payment_variables(&self) -> Variables {
        match &self.settings {
            Some(Ok(settings)) => settings.payment_variables(&self.secrets),
            _ => Variables::new(),
        }
    }

    fn variables_of_demo(&self) -> Variables {
        let first = |kind| self.topology.http_of(kind).into_iter().next();
        let mut variables = Variables::new();
        variables.extend(first(ProcessKind::Edge).map(|edge| ("SHOP_URL", url(&edge))));
        variables.extend(first(ProcessKind::Admin).map(|admin| ("ADMIN_URL", url(&admin))));
        if let Some(sandbox) = first(ProcessKind::Payments) {
            let key = self.secrets.join(PAYMENT_KEY);
            variables.extend([
                ("PAYMENTS", "stripe".to_owned()),
                ("PAYMENT_URL", format!("http://{sandbox}")),
                ("PAYMENT_KEY_FILE", key.display().to_string()),
            ]);
        }
        variables
    }
}
