//! `up`: starts the demo, or a real shop from its settings.

use std::{
    path::{Path, PathBuf},
    sync::mpsc,
    thread,
};

use anyhow::{bail, ensure};
use clap::Args;
use deploy_api::{
    Topology,
    installation::{installed, launcher},
};

use crate::{
    cli::late,
    config::{
        settings::Settings,
        topology::{MAX_ORDERS_INSTANCES, Payments, Spec},
        topology_dir::TopologyDir,
    },
    launcher::{
        build::Programs,
        control, demo_orders, detached,
        live_page::LivePage,
        seed,
        show::{self, say},
        stores,
        supervisor::{self, Supervisor},
    },
    machines,
    operate::{backup, payment_provider, real_shop, upkeep},
};

#[derive(Clone, Debug, Args)]
pub(crate) struct Named {
    /// Name of the topology. Several can run at the same time
    #[arg(long, default_value = "default")]
    pub(crate) name: String,
}

impl Named {
    pub(crate) fn dir(&self, data: Option<&Path>) -> anyhow::Result<TopologyDir> {
        let dir = TopologyDir::of(&self.name)?;
        Ok(match data {
            Some(data) => dir.with_data(data),
            None => dir,
        })
    }
}

#[derive(Clone, Debug, Args)]
pub(crate) struct Up {
    #[command(flatten)]
    at: Named,
    /// Settings file of your own shop; default: that of the last start, or the one that `init` writes
    #[arg(long, env = "STOREFRONT_SETTINGS", value_name = "FILE")]
    settings: Option<PathBuf>,
    /// three-regions, one-region, ha (PostgreSQL survives the loss of a region), central (the same on three
    /// continents), global (with five voters), or the path of a topology file; default: three-regions
    #[arg(long)]
    topology: Option<PathBuf>,
    /// Run in the background, and return when everything is ready. The command `down` stops it
    #[arg(long)]
    detach: bool,
    /// Delete the data of an earlier run first
    #[arg(long, conflicts_with = "data")]
    fresh: bool,
    /// Data directory; default: below deploy/<name> in the folder for shops, which is target/ in a
    /// checkout
    #[arg(long)]
    data: Option<PathBuf>,
    /// Product exports (Shopify CSV) to import first; default: a demo catalog
    #[arg(long, num_args = 1..)]
    seed_catalog: Vec<PathBuf>,
    /// Disable TLS for the inventory. By default, it uses mutual TLS with generated certificates
    #[arg(long)]
    plaintext: bool,
    /// Payment provider; default: the one in the topology file
    #[arg(long, value_enum)]
    payments: Option<Payments>,
    /// Add the latency between Europe, the United States and Asia: round trips of 80, 150 and 220
    /// ms
    #[arg(long)]
    wan: bool,
    /// Instances of `orders` in each region; default: the number in the topology file, or 1
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..=i64::from(MAX_ORDERS_INSTANCES)))]
    orders_instances: Option<u8>,
    /// Whether the live page has buttons for faults and drills; default: only with the demo catalog
    #[arg(long, env = "LIVE_CONTROLS")]
    live_controls: Option<bool>,
    /// Build with optimizations, in a checkout
    #[arg(long)]
    release: bool,
}

impl Up {
    fn dir(&self) -> anyhow::Result<TopologyDir> {
        self.at.dir(self.data.as_deref())
    }

    fn refuse_flags_of_demo(&self, settings: &Settings) -> anyhow::Result<()> {
        let flags = [
            ("--topology", self.topology.is_some()),
            ("--seed-catalog", !self.seed_catalog.is_empty()),
            ("--plaintext", self.plaintext),
            ("--payments", self.payments.is_some()),
            ("--wan", self.wan),
            ("--orders-instances", self.orders_instances.is_some()),
        ];
        if let Some((flag, _)) = flags.into_iter().find(|(_, is_given)| *is_given) {
            bail!(
                "{flag} is for the demo, but this shop has the settings {}. Change those, or start the demo with `--name demo`",
                settings.path.display()
            );
        }
        Ok(())
    }

    /// Reads the settings, or else the topology with the flags.
    fn spec(&self) -> anyhow::Result<Spec> {
        if let Some(settings) = real_shop::find(&self.dir()?, self.settings.as_deref())? {
            self.refuse_flags_of_demo(&settings)?;
            return Ok(real_shop::spec(real_shop::with_secret(settings)?)?);
        }
        let mut spec = Spec::read(self.topology.as_deref())?;
        if self.plaintext {
            spec = spec.in_plaintext();
        }
        if let Some(payments) = self.payments {
            spec = spec.with_payments(payments);
        }
        if let Some(instances) = self.orders_instances {
            spec = spec.with_orders_instances(instances);
        }
        if self.wan {
            spec = spec.with_wan();
        }
        // Every drill must be able to run.
        Ok(spec.with_links().with_fault_points())
    }
}

pub(crate) fn run(up: &Up) -> anyhow::Result<u8> {
    let spec = up.spec()?;
    let programs = prepare(up, &spec)?;
    let dir = up.dir()?;
    if !up.detach {
        let shown = spec.clone();
        return supervise(up, &spec, programs, move |shop| {
            let stop = "Ctrl-C stops everything.";
            print_ready(&dir, &shown, &shop.topology(), shop.programs(), stop);
        });
    }
    let topology = detached::spawn(&dir, &std::env::args().skip(2).collect::<Vec<_>>())?;
    let stop = format!("`{} down{}` stops everything.", launcher(), dir.name_flag());
    print_ready(&dir, &spec, &topology, &programs, &stop);
    Ok(0)
}

/// The part of `up --detach` that stays.
pub(crate) fn in_background(up: &Up) -> anyhow::Result<u8> {
    supervise(up, &up.spec()?, Programs::built(up.release), |_| ())
}

fn print_ready(
    dir: &TopologyDir,
    spec: &Spec,
    topology: &Topology,
    programs: &Programs,
    stop: &str,
) {
    let Some(settings) = &spec.settings else {
        return show::print_ready(dir, topology, programs, stop);
    };
    say(format_args!(
        "\n`{} doctor{}` checks certificate, mail, payments, disk and backup.\n{stop} The data stays.",
        launcher(),
        dir.name_flag()
    ));
    show::print_dashboard(topology, programs, &settings.admin.url);
}

fn building(what: &str) {
    if installed().is_none() {
        show::step("Building", what);
    }
}

/// Installs the servers and builds the programs that the first order needs.
fn prepare(up: &Up, spec: &Spec) -> anyhow::Result<Programs> {
    let dir = up.dir()?;
    seed::check_files(&up.seed_catalog)?;
    real_shop::warn_of_variables(spec.settings.as_deref());
    if up.fresh {
        dir.ensure_stopped()?;
        ensure!(
            !real_shop::is_real(&dir),
            "--fresh deletes only a demo. To start this shop over, move {} away, and choose another BACKUP_DIR",
            dir.root().display()
        );
    }
    let mut names = spec.first_programs();
    if let Some(settings) = &spec.settings {
        machines::check_not_moved(&dir, settings)?;
        dir.ensure_stopped()?;
        if !up.fresh {
            real_shop::rename_demo(&dir)?;
        }
        match up.fresh {
            true => real_shop::check_new(&dir, settings)?,
            false => drop(real_shop::check_data(&dir, spec, settings)?),
        }
        real_shop::check_machine(settings)?;
        names.push(backup::INVENTORYCTL);
    } else if !up.fresh && dir.control().is_err() {
        stores::check_for(&dir, spec)?;
    }
    // A missing package is reported before minutes of compiling.
    supervisor::install_servers(spec)?;
    building("the shop");
    let programs = Programs::build(&names, up.release)?;
    // Last, so that no mistake in the arguments and no failed build costs the old shop.
    if up.fresh {
        stores::delete(&dir)?;
    }
    if let Some(settings) = &spec.settings {
        real_shop::claim(&dir, settings)?;
    }
    Ok(programs)
}

/// Opens a shop, starts the other services, calls `ready`, and runs until a signal or `cargo deploy
/// down` stops it.
fn supervise(
    up: &Up,
    spec: &Spec,
    programs: Programs,
    ready: impl FnOnce(&Supervisor) + Send + 'static,
) -> anyhow::Result<u8> {
    let supervisor = Supervisor::open_shop(up.dir()?, spec, programs)?;
    let settings = spec.settings.clone();
    match &settings {
        Some(settings) => {
            supervisor.or_stop(payment_provider::publish_sandbox(&supervisor, settings))?;
            say(format_args!("The shop is open: {}", settings.shop.url));
        }
        None => {
            supervisor.or_stop(payment_provider::remove_sandbox(&supervisor))?;
            supervisor.or_stop(seed::seed(&supervisor, &up.seed_catalog, seed::DEMO_SHOP))?;
            show::print_open(&supervisor.topology());
        }
    }
    let up = up.clone();
    let shop = supervisor.clone();
    let (page, pages) = mpsc::channel();
    let late = thread::spawn(move || {
        match start_late(&up, settings.as_deref(), &shop, &page, ready) {
            // A stop ends the processes that still start.
            Err(_) if shop.is_stopping() => Ok(()),
            started => started.inspect_err(|_| shop.ask_to_stop()),
        }
    });
    supervisor::wait_for_stop(&supervisor)?;
    // After an early Ctrl-C, the thread may still wait for the compiler.
    if let Ok(page) = pages.try_recv() {
        page.stop();
    }
    supervisor.stop();
    if late.is_finished()
        && let Ok(started) = late.join()
    {
        started?;
    }
    Ok(0)
}

/// Builds and starts the services that the first order does not need, while shoppers already buy.
fn start_late(
    up: &Up,
    settings: Option<&Settings>,
    supervisor: &Supervisor,
    page: &mpsc::Sender<LivePage>,
    ready: impl FnOnce(&Supervisor),
) -> anyhow::Result<()> {
    building("the services for accounts, messages and staff");
    late::build_and_start(supervisor, up.release);
    if supervisor.is_stopping() {
        return Ok(());
    }
    let has_controls = up
        .live_controls
        .unwrap_or_else(|| seed::is_demo(supervisor));
    match LivePage::start(supervisor, has_controls) {
        Ok(started) => page.send(started)?,
        Err(error) => show::step("Skipping", format_args!("the live page: {error:#}")),
    }
    // Drills and tests count the orders, so they get no demo orders. They choose a topology or a
    // payment provider.
    let is_plain = up.topology.is_none() && up.payments.is_none() && up.seed_catalog.is_empty();
    if settings.is_none() && is_plain {
        demo_orders::place_once(supervisor);
    }
    ready(supervisor);
    if let Some(settings) = settings
        && let Err(error) =
            payment_provider::check(&supervisor.topology(), supervisor.programs(), settings)
    {
        show::step("Warning", format_args!("{error:#}"));
    }
    control::announce(supervisor.dir())?;
    upkeep::publish_problems(supervisor, settings.cloned());
    if let Some(settings) = settings {
        upkeep::begin(supervisor, Settings::clone(settings));
    }
    Ok(())
}
