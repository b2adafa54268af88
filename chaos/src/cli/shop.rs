//! The shop of a run: one that is up, or one that the command starts and stops.

use std::{path::PathBuf, process::Stdio, sync::Arc};

use anyhow::{Context, ensure};
use clap::Args;
use deploy_api::{ProcessKind, installation};
use tokio::process::Command;

use super::dry_run;
use crate::{
    deployment::{Deployment, topology_file},
    experiment::{Experiment, ExperimentError},
    fault::Injector,
    site::Site,
};

/// Shoppers a second whom three regions of a debug build serve on each processor, with room for a
/// failover. At the drills' own rate, two processors never reach the steady state.
const UNOPTIMIZED_RATE_PER_PROCESSOR: f64 = 1.0;

#[derive(Args)]
pub(super) struct ShopArgs {
    /// Name of the topology
    #[arg(long)]
    name: Option<String>,
    /// The topology.json of a running topology. Or a topology to start for this run: three-regions,
    /// one-region, ha, central, global, or a topology file
    #[arg(long)]
    topology: Option<PathBuf>,
    /// The site file of a shop that the launcher does not run
    #[arg(long, conflicts_with_all = ["name", "topology"])]
    site: Option<PathBuf>,
    /// Give a topology that this command starts the latency between continents
    #[arg(long, requires = "topology")]
    wan: bool,
    /// The payment provider of a topology that this command starts
    #[arg(long, requires = "topology", value_parser = ["none", "sandbox"])]
    payments: Option<String>,
}

pub(super) struct Shop {
    pub(super) deployment: Deployment,
    /// Only if this command has started it.
    own: Option<Own>,
}

struct Own {
    launcher: PathBuf,
    name: String,
    /// Those of `up`.
    flags: Vec<String>,
}

impl ShopArgs {
    /// The flags that select the same shop again.
    pub(super) fn flags(&self) -> String {
        let [topology, site] = [&self.topology, &self.site]
            .map(|path| path.as_ref().map(|path| path.display().to_string()));
        let values = [
            ("name", &self.name),
            ("topology", &topology),
            ("site", &site),
            ("payments", &self.payments),
        ];
        let values = values.map(|(flag, value)| Some(format!(" --{flag} {}", value.as_ref()?)));
        let wan = self.wan.then(|| " --wan".to_owned());
        values.into_iter().chain([wan]).flatten().collect()
    }

    /// A shop that it starts has the name `default_name`, unless the flags have one. With `is_fresh`,
    /// that shop loses its data.
    pub(super) async fn open(
        &self,
        experiment: &Experiment,
        default_name: &str,
        is_fresh: bool,
    ) -> anyhow::Result<Shop> {
        let of_machine = || installation::site_of_machine().filter(|_| self.flags().is_empty());
        if let Some(file) = self.site.clone().or_else(of_machine) {
            return Ok(Shop {
                deployment: Deployment::Site(Arc::new(Site::open(&file)?)),
                own: None,
            });
        }
        let is_file = |path: &&PathBuf| path.extension().is_some_and(|ending| ending == "json");
        let Some(topology) = self.topology.as_ref().filter(|path| !is_file(path)) else {
            let default = || topology_file(self.name.as_deref().unwrap_or("default"));
            let topology_file = self.topology.clone().unwrap_or_else(default);
            let running = Injector::open(&topology_file).await?.topology().await?;
            let regions = running.http_of(ProcessKind::Edge).len();
            if let Some(wanted) = experiment.orders_instances
                && running.http_of(ProcessKind::Orders).len() < regions * usize::from(wanted)
            {
                eprintln!(
                    "This experiment finds more in a shop of `{} up --orders-instances {wanted}`.",
                    installation::launcher()
                );
            }
            return Ok(Shop {
                deployment: Deployment::Launcher(topology_file),
                own: None,
            });
        };
        let mut launcher = std::env::current_exe()?;
        if installation::installed().is_none() {
            launcher.set_file_name("deploy");
        }
        ensure!(
            launcher.exists(),
            "{} is missing; build it with `cargo build --bins`",
            launcher.display()
        );
        let payments = self
            .payments
            .as_deref()
            .or(experiment.sandbox.then_some("sandbox"));
        let flags = [
            Some(format!("--topology={}", topology.display())),
            experiment
                .orders_instances
                .map(|count| format!("--orders-instances={count}")),
            payments.map(|provider| format!("--payments={provider}")),
            self.wan.then(|| "--wan".to_owned()),
            is_fresh.then(|| "--fresh".to_owned()),
        ];
        let own = Own {
            launcher,
            name: self.name.as_deref().unwrap_or(default_name).to_owned(),
            flags: flags.into_iter().flatten().collect(),
        };
        eprintln!(
            "Starting {} as {:?}. If this command is killed, run `{} down --name {}`",
            topology.display(),
            own.name,
            installation::launcher(),
            own.name
        );
        own.up().await?;
        Ok(Shop {
            deployment: Deployment::Launcher(topology_file(&own.name)),
            own: Some(own),
        })
    }

    pub(super) fn has_name(&self) -> bool {
        self.name.is_some()
    }
}

impl Own {
    async fn run(&self, arguments: &[&str], flags: &[String]) -> anyhow::Result<bool> {
        let mut command = Command::new(&self.launcher);
        command
            .args(arguments)
            .args(["--name", &self.name])
            .args(flags);
        let status = command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .status()
            .await;
        let status = status.with_context(|| format!("cannot run {}", self.launcher.display()))?;
        Ok(status.success())
    }

    async fn up(&self) -> anyhow::Result<()> {
        ensure!(
            self.run(&["up", "--detach"], &self.flags).await?,
            "the topology did not start"
        );
        Ok(())
    }

    async fn down(&self) -> anyhow::Result<()> {
        let name = &self.name;
        ensure!(
            self.run(&["down"], &[]).await?,
            "{name:?} did not stop; `{} down --name {name}` tries again",
            installation::launcher()
        );
        Ok(())
    }
}

impl Shop {
    /// Selects the load for the build, and the limits for the distance between the regions. Refuses what
    /// a site cannot do.
    pub(super) async fn fit(
        &self,
        mut experiment: Experiment,
        has_built_in_rate: bool,
    ) -> anyhow::Result<Experiment> {
        let injector = Injector::of(&self.deployment).await?;
        if experiment.sandbox && injector.topology().await?.sandbox().is_none() {
            eprintln!("No shopper pays by card, because this shop has no payment sandbox.");
        }
        let is_wan = match &self.deployment {
            Deployment::Launcher(_) => {
                let topology = injector.topology().await?;
                if has_built_in_rate && topology.is_unoptimized {
                    experiment = for_debug_build(experiment)?;
                }
                topology.links.iter().any(|link| link.round_trip_ms > 0)
            }
            Deployment::Site(site) => {
                dry_run::check(&experiment, &injector).await?;
                site.is_wan
            }
        };
        Ok(match is_wan {
            true => experiment.over_wan()?,
            false => experiment,
        })
    }

    /// Starts a fresh shop anew, without its data. Returns false for any other shop.
    pub(super) async fn renew(&self) -> anyhow::Result<bool> {
        let Some(own) = self
            .own
            .as_ref()
            .filter(|own| own.flags.iter().any(|of| of == "--fresh"))
        else {
            return Ok(false);
        };
        own.down().await?;
        own.up().await.map(|()| true)
    }

    /// Stops the shop, if this command has started it.
    pub(super) async fn stop(self) -> anyhow::Result<()> {
        match self.own {
            Some(own) => own.down().await,
            None => Ok(()),
        }
    }
}

/// Lowers the load to what a debug build serves on this machine. All limits stay.
fn for_debug_build(experiment: Experiment) -> Result<Experiment, ExperimentError> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let processors = u32::try_from(processors).unwrap_or(u32::MAX);
    let rate = UNOPTIMIZED_RATE_PER_PROCESSOR * f64::from(processors);
    if experiment.load.rate <= rate {
        return Ok(experiment);
    }
    eprintln!(
        "The shop is a debug build, so this run has {rate} shoppers a second instead of {}. `--rate` sets another load.",
        experiment.load.rate
    );
    experiment.scaled_to(rate)
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches;

    use super::*;

    #[test]
    fn the_command_that_repeats_a_run_selects_its_topology() {
        let flags = " --name second --topology ha --payments sandbox --wan";
        let command = ShopArgs::augment_args(clap::Command::new("run"));
        let given = command.get_matches_from(format!("run{flags}").split(' '));
        assert_eq!(ShopArgs::from_arg_matches(&given).unwrap().flags(), flags);
    }
}
