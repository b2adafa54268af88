//! A driver is a set of shell commands that break a site. Pure.

use std::collections::BTreeMap;

use anyhow::{bail, ensure};
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use crate::{
    shell::{self, Vars},
    usage::UsageCommands,
};

const COMPOSE: &str = include_str!("../../drivers/compose.toml");
const KUBERNETES: &str = include_str!("../../drivers/kubernetes.toml");
const NFTABLES: &str = include_str!("../../drivers/nftables.toml");
const SYSTEMD: &str = include_str!("../../drivers/systemd.toml");

/// Names in the catalog of faults.
pub(crate) const ISOLATE: &str = "partition.isolate";
pub(super) const ENDING: [&str; 2] = ["process.kill", "process.stop"];
pub(crate) const SILENCING: [&str; 3] = [ENDING[0], ENDING[1], "process.pause"];
pub(super) const COMMAND: &str = "command";

/// The commands of one fault, with its targets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    pub(crate) fault: String,
    pub(crate) processes: Vec<String>,
    pub(crate) commands: Commands,
    /// The parameters of the fault.
    pub(crate) vars: Vars,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Driver {
    /// Those of a process replace them.
    #[serde(default)]
    pub(super) vars: Vars,
    /// Prints the containers or pods of a process. Without it, a process has one instance.
    pub(super) instances: Option<String>,
    /// Prints the IP addresses of a process, for `$INSIDE` of an isolation.
    pub(super) addresses: Option<String>,
    /// Without it, a run measures neither memory nor sockets.
    pub(super) usage: Option<UsageCommands>,
    /// By their names in the catalog.
    #[serde(default)]
    pub(super) faults: BTreeMap<String, Commands>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Commands {
    /// Starts the shell that runs the other three, and heals when the lease expires.
    #[serde(default = "shell::local")]
    pub(crate) shell: String,
    pub(crate) inject: String,
    pub(crate) verify: String,
    pub(crate) heal: String,
}

/// The names become part of a script.
pub(super) fn check_vars(vars: &Vars) -> anyhow::Result<()> {
    for name in vars.keys() {
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        ensure!(
            name.starts_with(|first: char| !first.is_ascii_digit()) && name.bytes().all(plain),
            "{name:?} is no name of a variable"
        );
    }
    Ok(())
}

fn merge(into: &mut Table, changes: Table) {
    for (name, change) in changes {
        match (into.get_mut(&name), change) {
            (Some(Value::Table(known)), Value::Table(change)) => merge(known, change),
            (_, change) => drop(into.insert(name, change)),
        }
    }
}

impl Driver {
    /// `own` is the section `[driver]`. Its values replace those of the built-in driver that it names. A
    /// `shell` at the top is that of all commands without their own.
    pub(super) fn of(mut own: Table) -> anyhow::Result<Self> {
        let builtin: &[&str] = match own.remove("builtin").as_ref().map(Value::as_str) {
            None => &[],
            Some(Some("compose")) => &[NFTABLES, COMPOSE],
            Some(Some("kubernetes")) => &[NFTABLES, KUBERNETES],
            Some(Some("systemd")) => &[SYSTEMD],
            Some(_) => bail!("builtin must be compose, kubernetes or systemd"),
        };
        let mut all = Table::new();
        for text in builtin {
            merge(&mut all, text.parse()?);
        }
        merge(&mut all, own);
        if let Some(shell) = all.remove("shell") {
            let with_shell = all
                .iter_mut()
                .filter_map(|(name, part)| Some((name, part.as_table_mut()?)));
            let parts = with_shell.flat_map(|(name, part)| match name.as_str() {
                "usage" => vec![part],
                "faults" => part
                    .iter_mut()
                    .filter_map(|(_, of)| of.as_table_mut())
                    .collect(),
                _ => Vec::new(),
            });
            parts.for_each(|part| _ = part.entry("shell").or_insert_with(|| shell.clone()));
        }
        let driver: Self = all.try_into()?;
        check_vars(&driver.vars)?;
        Ok(driver)
    }
}
