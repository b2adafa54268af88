//! The buttons of the live page. Most run the command that an operator would type.

use std::{env, fs, path::Path, time::Duration};

use anyhow::Context;
use deploy_api::installation::{installed, launcher, tool};
use serde::Deserialize;
use storefront_types::Region;
use tokio::process::Command;

use super::tasks::{Kind, NewTask};
use crate::{drill::Drill, experiment::show};

#[derive(Debug, Deserialize)]
#[serde(tag = "action", rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum Action {
    Story,
    StartLoad,
    KillRegion { region: Region },
    Isolate { region: Region },
    Evacuate { region: Region, to: Region },
    Return { region: Region },
    Drill { name: String },
    Stop,
    Heal,
}

impl Action {
    /// `None` for the actions that end tasks.
    pub(super) fn task(
        &self,
        topology_file: &Path,
        fault_time: Duration,
        former_primary: Option<&str>,
    ) -> anyhow::Result<Option<NewTask>> {
        let time = &show(fault_time);
        let chaos = |kind, arguments: &[&str]| chaos(topology_file, kind, arguments);
        let inject = |fault, region| {
            let target = &format!("region:{region}");
            let arguments = ["inject", fault, "--target", target, "--for", time];
            chaos(Kind::Fault, &arguments)
        };
        let mut task = match self {
            Self::Stop | Self::Heal => return Ok(None),
            Self::Story => {
                let file = topology_file.with_file_name("story.toml");
                fs::write(&file, include_str!("story.toml").replace("{time}", time))?;
                chaos(Kind::Story, &["run", &file.to_string_lossy()])?
            }
            Self::StartLoad => chaos(Kind::Load, &["watch", "--for", "5m", "--rate", "3"])?,
            Self::KillRegion { region } => inject("process.kill", region)?,
            Self::Isolate { region } => inject("partition.isolate", region)?,
            Self::Evacuate { region, to } => {
                let arguments = ["region", "evacuate", region.as_str(), "--to", to.as_str()];
                deploy(topology_file, Kind::Move, &arguments)?
            }
            Self::Return { region } => {
                let mut arguments = vec!["region", "return", region.as_str()];
                let had_primary = former_primary == Some(region.as_str());
                arguments.extend(had_primary.then_some("--with-primary"));
                deploy(topology_file, Kind::Move, &arguments)?
            }
            Self::Drill { name } => {
                let drill = Drill::named(name).context("choose one of the built-in drills")?;
                chaos(Kind::Drill, &["run", drill.name])?
            }
        };
        // A release build in a checkout would look for shops and reports where an installed one does.
        if let Some(home) = topology_file.ancestors().nth(3) {
            task.command
                .env("STOREFRONT_HOME", home)
                .env("CARGO_TARGET_DIR", home);
        }
        Ok(Some(task))
    }
}

fn binary(name: &str) -> anyhow::Result<Command> {
    let own = env::current_exe()?;
    let mut command = Command::new(match installed() {
        // Linux adds this after an upgrade has replaced the file.
        Some(_) => own.to_string_lossy().trim_end_matches(" (deleted)").into(),
        None => own.with_file_name(name),
    });
    command.arg0(name);
    Ok(command)
}

fn chaos(topology_file: &Path, kind: Kind, arguments: &[&str]) -> anyhow::Result<NewTask> {
    let mut command = binary("chaos")?;
    command.args(arguments).arg("--topology").arg(topology_file);
    Ok(NewTask {
        title: format!("{} {}", tool("chaos"), arguments.join(" ")),
        kind,
        command,
    })
}

fn deploy(topology_file: &Path, kind: Kind, arguments: &[&str]) -> anyhow::Result<NewTask> {
    let name = topology_file.parent().and_then(Path::file_name);
    let mut command = binary("deploy")?;
    command
        .args(arguments)
        .arg("--name")
        .arg(name.context("the topology has no folder")?);
    Ok(NewTask {
        title: format!("{} {}", launcher(), arguments.join(" ")),
        kind,
        command,
    })
}
