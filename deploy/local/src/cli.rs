//! The command line.

mod api_key;
mod invite_owner;
mod late;
mod local_shop;
pub(crate) mod tools;
mod up;

use std::{
    collections::BTreeSet,
    ffi::OsString,
    fs::File,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process,
    time::SystemTime,
};

use anyhow::{Context, ensure};
use clap::{Args, Parser, Subcommand};
use deploy_api::{
    Control, ControlError,
    installation::{installed, launcher},
    shops,
};
use lettre::Address;

use self::{
    api_key::ApiKey,
    invite_owner::InviteOwner,
    up::{Named, Up},
};
use crate::{
    config::{
        container_secrets, packaged,
        settings::{Mistakes, Platform, Settings},
        topology_dir::{TopologyDir, without_other_shop},
    },
    launcher::{
        build::{self, Programs},
        logs, process_names,
        show::{self, Output, say},
        stores,
    },
    machines::{self, Apply, Machine},
    operate::{
        archive::{Wanted, recovery_file},
        backup, doctor, hand_over,
        init::Init,
        payment_provider, real_shop,
        region::{self, RegionArgs},
        replace, restore,
        resume::{self, Decision},
    },
};

/// Exit code after a mistake in the settings. systemd does not restart a shop that ends with it.
const WRONG_SETTINGS: u8 = 2;

/// The commands that work only in a checkout.
pub const NEED_SOURCES: [&str; 4] = ["test", "sqlx-prepare", "bench", "package"];

/// Run, break and test the whole storefront on this machine.
#[derive(Debug, Parser)]
#[command(name = "cargo deploy", version)]
#[command(
    after_help = "`cargo deploy orders`, `catalog`, `accounts` and `inventoryctl` run that program for the local shop, or for the one in --name."
)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Write the settings file of your own shop: domain, HTTPS, mail server, payments, backups
    Init(Init),
    /// Start your own shop from its settings file. Without one, start a demo with three regions
    Up(Up),
    /// Make this machine a part of a shop on several machines, or apply changed settings or a new package
    ///
    /// It checks everything before it changes anything, restarts only what has changed, and can be
    /// interrupted and repeated. See /usr/share/doc/storefront/operate/machines.md.
    Apply(Apply),
    /// Print the settings and all secrets for `apply --join` on another machine. Pipe it through ssh
    JoinFile,
    /// Print the file that a restore from BACKUP_BUCKET needs. Keep it away from the shop's machines
    RecoveryFile(RealShop),
    /// Fill and check the archive while this machine has PostgreSQL's primary; a unit uses this
    #[command(hide = true)]
    Archive,
    /// Renew this machine's certificates, and save a backup if one is due; a timer uses this
    #[command(hide = true)]
    Upkeep,
    /// Check this machine's shop, and e-mail new and ended problems to its owners; a timer uses this
    #[command(hide = true)]
    Monitor,
    /// List the problems, and check the data, certificate, mail, payments, disk and backup of your own shop
    ///
    /// Exit codes: 0 all checks pass, 2 the settings are wrong, 4 a check has failed.
    Doctor {
        /// Also send a test message to this e-mail address
        #[arg(long, value_name = "ADDRESS")]
        send_to: Option<Address>,
        #[command(flatten)]
        shop: RealShop,
    },
    /// Save a backup of your own shop now, as it does each day
    Backup(RealShop),
    /// Create the data of your own shop from a backup, or from the archive in its bucket
    Restore {
        /// The folder of one backup, or a recovery file
        backup: PathBuf,
        /// With a recovery file: the state at this time in UTC, such as 2027-01-31T14:05:00Z; default:
        /// the latest
        #[arg(long, value_parser = humantime::parse_rfc3339, conflicts_with_all = ["only_databases", "nothing_lost"])]
        time: Option<SystemTime>,
        /// Keep the inventory and the images, and restore only PostgreSQL, whose data is lost
        #[arg(long)]
        only_databases: bool,
        /// The shop has sold and shipped nothing since this backup, as in a planned move. Holds nothing
        #[arg(long, conflicts_with = "only_databases")]
        nothing_lost: bool,
        /// File with the secret key for a backup that is encrypted to BACKUP_AGE_KEY
        #[arg(long, value_name = "FILE")]
        age_identity: Option<PathBuf>,
        /// With MACHINES: check and print the steps, and change nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        shop: RealShop,
    },
    /// Say what a restore has lost and closed, and open what you have checked
    ///
    /// Exit codes: 0 nothing waits for an operator, 4 something is on hold.
    Resume {
        #[command(flatten)]
        decision: Decision,
        #[command(flatten)]
        at: Named,
    },
    /// Let an owner who is locked out of the dashboard back in
    ///
    /// Prints a link that adds a new passkey. It works once, for a day. The owner's old passkeys and
    /// sessions end, because somebody may have found the device. The shop must run.
    InviteOwner(InviteOwner),
    /// Create a key for the admin API
    #[command(subcommand)]
    ApiKey(ApiKey),
    /// Let your own shop sell with PAYMENTS=none after it had a payment provider
    RemovePaymentProvider(RealShop),
    /// Stop all processes and keep the data
    Down(Named),
    /// List the processes with their addresses, and mark the inventory's leader and PostgreSQL's primary
    ///
    /// Exit codes: 0 all processes run, 1 no topology with this name runs, 3 at least one process
    /// does not run.
    Status(Listed),
    /// Print the log of a process
    Logs {
        /// Name of the process, as `status` shows it, or of a service that has only one. On a shop's
        /// machines, a service stands for its processes on all of them
        process: String,
        /// Print new lines until Ctrl-C
        #[arg(short, long)]
        follow: bool,
        /// Start with the last lines
        #[arg(short = 'n', long, value_name = "LINES")]
        tail: Option<usize>,
        #[command(flatten)]
        at: Named,
    },
    /// Kill processes with SIGKILL, like a crash, all at once
    Kill(Several),
    /// Stop processes with SIGTERM, all at once
    Stop(Several),
    /// Stop processes with SIGTERM, and start them again
    Restart(Several),
    /// Start stopped processes, all at once
    ///
    /// Waits until they are ready. Does not wait for a process that needs others that are down,
    /// such as an inventory node without a majority.
    Start(Several),
    /// Replace an inventory node that has lost its data by a new one, with a new id
    Replace {
        /// Name of the process, as `status` shows it
        process: String,
        #[command(flatten)]
        at: Named,
    },
    /// Show what the loss of each region would do, add one, or move the shop out of one and back
    Region(RegionArgs),
    /// Run what CI runs: formatting, the build, clippy, and the tests against real servers
    Test(Forwarded),
    /// Update .sqlx/, which the build uses to check the queries of `orders`
    SqlxPrepare(Forwarded),
    /// Run a benchmark on a separate, optimized topology. `cargo deploy bench --help` lists the
    /// benchmarks
    Bench(Forwarded),
    /// Build the archive, the Debian package and the image of a release
    Package(Forwarded),
    /// Create the passwords, keys and certificates of a shop in containers, see
    /// docs/operate/compose.md
    Secrets {
        directory: PathBuf,
        /// Also pass this settings file on to the containers
        #[arg(long, value_name = "FILE")]
        settings: Option<PathBuf>,
    },
    /// Run a topology in the background; `up --detach` uses this
    #[command(hide = true)]
    Supervise(Up),
}

/// The arguments of a command that another program runs, with its own help.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
struct Forwarded {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// A shop with a settings file.
#[derive(Clone, Debug, Args)]
struct RealShop {
    #[command(flatten)]
    at: Named,
    /// Settings file; default: that of the last start, or the one that `init` writes
    #[arg(long, env = "STOREFRONT_SETTINGS", value_name = "FILE")]
    settings: Option<PathBuf>,
    /// Data directory, if `up` gets one
    #[arg(long)]
    data: Option<PathBuf>,
}

impl RealShop {
    /// The shop, if this is one of its machines, and no flag names another.
    fn machine(&self) -> anyhow::Result<Option<Machine>> {
        match self.is_packaged() {
            true => self.at.machine(),
            false => Ok(None),
        }
    }

    fn is_packaged(&self) -> bool {
        let mut given = self.settings.iter();
        self.at.name == "default"
            && self.data.is_none()
            && given.all(|file| file == Path::new(packaged::SETTINGS))
    }

    /// True if a restore is for the first of several machines.
    fn is_for_machines(&self) -> bool {
        let settings = Settings::read(Path::new(packaged::SETTINGS), Platform::Launcher);
        self.is_packaged()
            && installed().is_some()
            && !packaged::is_home()
            && settings.is_ok_and(|settings| !settings.machines.is_empty())
    }

    /// Root can change the packaged settings, and the shop's own user cannot.
    fn settings(&self) -> anyhow::Result<Settings> {
        match self.is_packaged() && hand_over::is_meant(&[]) {
            true => Ok(Settings::read(
                Path::new(packaged::SETTINGS),
                Platform::Launcher,
            )?),
            false => Ok(self.open()?.1),
        }
    }

    fn open(&self) -> anyhow::Result<(TopologyDir, Settings)> {
        let dir = self.at.dir(self.data.as_deref())?;
        let settings = real_shop::find(&dir, self.settings.as_deref())?;
        let missing = || {
            format!(
                "the shop has no settings file; `{} init` writes one{}",
                launcher(),
                self.at.others()
            )
        };
        Ok((dir, settings.with_context(missing)?))
    }
}

impl Named {
    fn machine(&self) -> anyhow::Result<Option<Machine>> {
        Machine::named(&self.name)
    }

    /// The end of a message about a shop that may be the wrong one.
    fn others(&self) -> String {
        shops::others(&self.name).map_or_else(String::new, |others| format!("; {others}"))
    }

    fn open_log(&self, process: &str) -> anyhow::Result<File> {
        let dir = self.of_launcher()?;
        let logged = dir.logged();
        ensure!(
            !logged.is_empty(),
            "the topology {:?} has no logs{}",
            self.name,
            self.others()
        );
        let path = dir.log_of(&process_names::resolve(process, &logged)?);
        File::open(&path).with_context(|| format!("cannot read {}", path.display()))
    }

    /// The folder of a launcher's shop, for a command that systemd replaces on a shop's machines.
    fn of_launcher(&self) -> anyhow::Result<TopologyDir> {
        ensure!(
            self.machine()?.is_none(),
            "systemd runs the processes of this machine. `systemctl list-dependencies storefront.target` lists the units for `systemctl`"
        );
        TopologyDir::of(&self.name)
    }
}

/// Some processes of a topology.
#[derive(Clone, Debug, Args)]
pub(crate) struct Several {
    /// Names of processes, as `status` shows them
    #[arg(required_unless_present = "region")]
    processes: Vec<String>,
    /// Select all processes of a region, to simulate its outage and its return
    #[arg(long, conflicts_with = "processes")]
    region: Option<String>,
    #[command(flatten)]
    at: Named,
}

impl Several {
    /// The selected processes. With `--region`, only those that run, or only those that do not.
    fn names(&self, control: &Control, running: bool) -> anyhow::Result<Vec<String>> {
        let topology = control.status()?;
        let Some(region) = &self.region else {
            let known = Vec::from_iter(topology.processes.into_iter().map(|process| process.name));
            let given = self.processes.iter();
            return given
                .map(|name| process_names::resolve(name, &known))
                .collect();
        };
        let regions: BTreeSet<&str> = topology
            .processes
            .iter()
            .map(|process| process.region.as_str())
            .collect();
        ensure!(
            regions.contains(region.as_str()),
            "unknown region {region:?}. Available regions: {regions:?}"
        );
        let meant = topology
            .processes
            .iter()
            .filter(|process| &process.region == region && process.pid.is_some() == running);
        Ok(meant.map(|process| process.name.clone()).collect())
    }
}

#[derive(Clone, Debug, Args)]
pub(crate) struct Listed {
    #[command(flatten)]
    at: Named,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

/// Runs a command and returns the exit code.
pub fn run(cli: Cli) -> anyhow::Result<u8> {
    execute(cli.command).or_else(|error| {
        let mistakes: Mistakes = error.downcast()?;
        for line in mistakes.to_string().lines() {
            eprintln!("error: {line}");
        }
        Ok(WRONG_SETTINGS)
    })
}

fn execute(command: Command) -> anyhow::Result<u8> {
    match command {
        Command::Init(init) => init.run(),
        Command::Up(up) => up::run(&up),
        Command::Supervise(up) => up::in_background(&up),
        Command::Apply(apply) => apply.run(),
        Command::JoinFile => machines::print_join_file(),
        Command::RecoveryFile(shop) => recovery_file::print(&shop.settings()?),
        Command::Archive => machines::keep_archive(),
        Command::Upkeep => machines::upkeep(),
        Command::Monitor => machines::monitor(),
        Command::Doctor { send_to, shop } => {
            if let Some(machine) = shop.machine()? {
                return machines::doctor(&machine, send_to);
            }
            let (dir, settings) = shop.open()?;
            let spec = real_shop::spec(settings.clone())?;
            Ok(doctor::run(&dir, &spec, &settings, send_to))
        }
        Command::Backup(shop) => {
            let saved = match shop.machine()? {
                Some(machine) => machines::backup(&machine)?,
                None => save_backup(&shop)?,
            };
            say(format_args!("The backup is in {}", saved.display()));
            Ok(0)
        }
        Command::Restore {
            backup,
            time,
            only_databases,
            nothing_lost,
            age_identity,
            dry_run,
            shop,
        } => {
            let wanted = Wanted {
                source: backup,
                age_identity,
                time,
            };
            ensure!(
                !(nothing_lost && wanted.is_in_bucket()),
                "the archive can lack the last minute; omit --nothing-lost"
            );
            if shop.is_for_machines() {
                ensure!(
                    !only_databases,
                    "with MACHINES, a restore creates the whole shop; omit --only-databases"
                );
                ensure!(
                    !nothing_lost,
                    "with MACHINES, omit --nothing-lost, and run `storefront resume --skip-numbers 0 --checked all` afterwards"
                );
                return machines::restore(&wanted, dry_run);
            }
            ensure!(
                !dry_run,
                "--dry-run is for a shop with MACHINES. On one machine, a restore overwrites nothing"
            );
            let (dir, settings) = shop.open()?;
            restore::run(&dir, &settings, &wanted, only_databases, nothing_lost)
        }
        Command::Resume { decision, at } => {
            let topology = match at.machine()? {
                Some(machine) => machine.topology(),
                None => TopologyDir::of(&at.name)?.control()?.status()?,
            };
            resume::run(&topology, &decision)
        }
        Command::InviteOwner(command) => command.run(),
        Command::ApiKey(command) => command.run(),
        Command::RemovePaymentProvider(shop) => {
            let (topology, settings) = match shop.machine()? {
                Some(machine) => (Ok(machine.topology()), machine.settings()?),
                None => {
                    let (dir, settings) = shop.open()?;
                    (dir.control().and_then(|control| control.status()), settings)
                }
            };
            let advice = "is not none. Set it to none and restart the shop first";
            anyhow::ensure!(
                settings.stripe.is_none(),
                settings.mistake("PAYMENTS", advice)
            );
            payment_provider::remove(&topology?, &Programs::build(&["orders"], false)?)?;
            say(format_args!(
                "The shop sells without a payment provider now"
            ));
            Ok(0)
        }
        Command::Down(at) => {
            match at.of_launcher()?.control() {
                Err(ControlError::NotRunning { name }) => {
                    say(format_args!("{name} does not run{}", at.others()));
                }
                control => {
                    control?.down()?;
                    say(format_args!("Stopped {}. Its data stays", at.name));
                }
            }
            Ok(0)
        }
        Command::Status(of) => {
            if let Some(machine) = of.at.machine()? {
                return machines::print_status(&machine, of.output);
            }
            let topology = TopologyDir::of(&of.at.name)?.control()?.status()?;
            show::print_status(&topology, of.output)?;
            Ok(
                if topology
                    .processes
                    .iter()
                    .all(|process| process.pid.is_some())
                {
                    0
                } else {
                    3
                },
            )
        }
        Command::Logs {
            process,
            follow,
            tail,
            at,
        } => {
            if let Some(machine) = at.machine()? {
                return machines::print_logs(&machine, &process, tail, follow);
            }
            logs::print(&at.open_log(&process)?, tail, follow)?;
            Ok(0)
        }
        Command::Kill(several) => {
            let control = several.at.of_launcher()?.control()?;
            let names = several.names(&control, true)?;
            let (names, ended) = split(&control, names, true)?;
            for name in ended {
                say(format_args!("{name} does not run"));
            }
            control.kill(&names)?;
            names
                .iter()
                .for_each(|name| say(format_args!("Killed {name}")));
            Ok(0)
        }
        Command::Stop(several) => {
            let control = several.at.of_launcher()?.control()?;
            let names = several.names(&control, true)?;
            control.stop(&names)?;
            names
                .iter()
                .for_each(|name| say(format_args!("Stopped {name}")));
            Ok(0)
        }
        Command::Restart(several) => {
            let control = several.at.of_launcher()?.control()?;
            let names = several.names(&control, true)?;
            control.stop(&names)?;
            start(&control, names)
        }
        Command::Start(several) => {
            let control = several.at.of_launcher()?.control()?;
            start(&control, several.names(&control, false)?)
        }
        Command::Replace { process, at } => replace::run(&at.of_launcher()?.control()?, &process),
        Command::Region(args) => {
            let machine = args.is_for_default_shop().then(Machine::load);
            match machine.transpose()?.flatten() {
                Some(machine) => machines::region(machine, args),
                None => region::run(args, None),
            }
        }
        Command::Test(task) => xtask("test", &task.arguments),
        Command::SqlxPrepare(task) => xtask("sqlx-prepare", &task.arguments),
        Command::Package(task) => xtask("package", &task.arguments),
        Command::Bench(task) => bench(&task.arguments),
        Command::Secrets {
            directory,
            settings,
        } => {
            let settings = settings.map(|file| Settings::read(&file, Platform::Compose));
            let settings = settings.transpose()?;
            container_secrets::create(&directory)?;
            if let Some(settings) = settings {
                container_secrets::write_settings(&directory, &settings)?;
            }
            Ok(0)
        }
    }
}

fn save_backup(shop: &RealShop) -> anyhow::Result<PathBuf> {
    let (dir, settings) = shop.open()?;
    // A shop with such a fault does not start, and that is the better explanation.
    stores::check(&dir, true)?;
    let topology = dir.control()?.status()?;
    let programs = Programs::build(&[backup::INVENTORYCTL], false)?;
    backup::Source::of(&dir, &topology, &programs)?.save(&settings.backups)
}

/// Separates the processes that the command must change from those that are already as it wants.
/// `running`: it changes processes that run.
fn split(
    control: &Control,
    names: Vec<String>,
    running: bool,
) -> anyhow::Result<(Vec<String>, Vec<String>)> {
    let topology = control.status()?;
    let must_change = |name: &String| {
        let process = topology.process(name);
        process.is_none_or(|process| process.pid.is_some() == running)
    };
    Ok(names.into_iter().partition(must_change))
}

fn start(control: &Control, names: Vec<String>) -> anyhow::Result<u8> {
    let (names, running) = split(control, names, false)?;
    for name in running {
        say(format_args!("{name} already runs"));
    }
    let early = control.start(&names)?;
    for name in &names {
        let state = if early.contains(name) {
            "runs, but waits for processes that are down"
        } else {
            "is ready"
        };
        say(format_args!("{name} {state}"));
    }
    Ok(0)
}

/// Runs the benchmarks. They are a separate program, so that other commands need not compile their
/// dependencies.
/// Continues as the program with the tasks that need the sources.
fn xtask(task: &str, arguments: &[OsString]) -> anyhow::Result<u8> {
    let program = Programs::build(&["xtask"], false)?.path("xtask");
    let error = process::Command::new(&program)
        .arg(task)
        .args(arguments)
        .exec();
    Err(error).with_context(|| format!("cannot run {}", program.display()))
}

fn bench(arguments: &[OsString]) -> anyhow::Result<u8> {
    let has = |flag: &str| arguments.iter().any(|argument| argument == flag);
    let wants_help = has("--help") || has("-h");
    let programs = match has("--unoptimised") {
        true => Programs::built(false),
        false => Programs::build(&[build::BENCHMARKS], !wants_help)?,
    };
    let program = programs.path(build::BENCHMARKS);
    let mut command = process::Command::new(&program);
    let status = without_other_shop(&mut command).args(arguments).status();
    let status = status.with_context(|| {
        format!(
            "cannot run {}; `cargo build --bins` builds it",
            program.display()
        )
    })?;
    Ok(status
        .code()
        .and_then(|code| u8::try_from(code).ok())
        .unwrap_or(1))
}
