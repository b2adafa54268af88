//! `doctor`: checks what a real shop depends on, and says what to do about each failure.

pub(crate) mod https;
mod mail;
pub(crate) mod monitor;

use std::{path::Path, process::Command, thread, time::Duration};

use anyhow::{Context, anyhow, bail, ensure};
use deploy_api::{ProcessKind, Topology, installation::launcher, shops};
use lettre::Address;
use storefront_failover::ShopProblem;
use storefront_types::CallContext;
use uuid::Uuid;

use crate::{
    config::{
        secrets::Secrets,
        settings::Settings,
        topology::Spec,
        topology_dir::{TopologyDir, without_other_shop},
    },
    launcher::{build::Programs, stores},
    operate::{
        archive, backup, disk,
        findings::{FAILED, Finding, Report, Seen},
        payment_provider, real_shop,
        region::Shop,
    },
};

/// A daily backup may take this long.
const BACKUP_SLACK: Duration = Duration::from_secs(2 * 60 * 60);

/// A new leader has the reports of all instances after this time.
const REPORTS_ARRIVE: Duration = Duration::from_secs(3);

impl Report {
    /// Adds the list of problems that `region status` shows.
    pub(crate) fn problems(&mut self, topology: &Topology) {
        let read = || {
            let shop = Shop::of(topology.clone())?;
            let state = shop.state_with_failover()?;
            anyhow::Ok((shop.problems(&state), state))
        };
        let mut found = read();
        // A silent node is a problem that no later report takes back.
        let is_settled = found.as_ref().is_ok_and(|(problems, state)| {
            problems.is_empty()
                || state.leader.is_some() && state.nodes.iter().any(|node| !node.responds)
        });
        if !is_settled {
            thread::sleep(REPORTS_ARRIVE);
            found = read();
        }
        if let Ok((_, state)) = &found
            && let Some(advice) = state.quicker_region()
        {
            self.note("latency", &advice.to_string());
        }
        let problems = found.map(|(problems, _)| problems);
        let no_leader = |error| vec![ShopProblem::no_leader(format!("{error:#}"))];
        let problems = problems.unwrap_or_else(no_leader);
        if problems.is_empty() {
            self.add("shop", Ok("it sells, and reports no problem".to_owned()));
        }
        self.problem(&problems);
    }

    pub(crate) fn problem<'a>(&mut self, found: impl IntoIterator<Item = &'a ShopProblem>) {
        for problem in found {
            self.fail(&problem.code, anyhow!("{problem}"));
        }
    }

    /// `topology` is `None` unless the shop runs.
    pub(crate) fn providers(
        &mut self,
        settings: &Settings,
        topology: Option<&Topology>,
        send_to: Option<&Address>,
    ) {
        self.side_by_side(&[
            &|report| report.add("mail", mail::check(settings, send_to)),
            &|report| report.add("payments", payments(topology, settings)),
        ]);
    }

    pub(crate) fn backups(&mut self, shop: Option<&str>, settings: &Settings) {
        self.add("disk", disk::check(&settings.backups.folder, 0));
        self.add("backup", backup_age(shop, &settings.backups.folder));
    }
}

pub(crate) fn run(
    dir: &TopologyDir,
    spec: &Spec,
    settings: &Settings,
    send_to: Option<Address>,
) -> u8 {
    let mut report = Report::default();
    report.add("settings", Ok(settings.path.display().to_string()));
    report.add("data", data(dir, spec, settings));
    report.add("processes", processes(dir, settings));
    let topology = dir.control().and_then(|control| control.status()).ok();
    if let Some(topology) = &topology {
        report.add("inventory", inventory(topology));
    }
    check_regularly(&mut report, dir, topology.as_ref(), settings);
    let secrets = Secrets::load(&dir.data_of("")).ok().flatten();
    let stanza = secrets.map(|secrets| secrets.stanza());
    let running = stanza.as_deref().zip(topology.as_ref());
    let keeper = running.map(|_| dir.root());
    report.add("bucket", archive::check(settings, running, keeper));
    report.providers(settings, topology.as_ref(), send_to.as_ref());
    report.exit_code()
}

/// The checks that the shop also runs by itself. They call no provider.
pub(crate) fn check_regularly(
    report: &mut Report,
    dir: &TopologyDir,
    topology: Option<&Topology>,
    settings: &Settings,
) {
    if let Some(topology) = topology {
        report.problems(topology);
    }
    let mut edges = topology.into_iter().flat_map(|at| &at.processes);
    let edge = edges.find(|at| at.kind == ProcessKind::Edge);
    let logs = format!(
        "{} logs {}",
        launcher(),
        edge.map_or("edge-REGION", |at| &at.name)
    );
    for origin in [&settings.shop, &settings.admin] {
        report.add("https", https::check(origin, &settings.https, &logs));
    }
    report.add("disk", disk::check(&dir.data_of(""), 0));
    report.backups(backup::id_of(dir).as_deref(), settings);
    report.add("audit", monitor::last_audit(dir.root()));
}

fn data(dir: &TopologyDir, spec: &Spec, settings: &Settings) -> Finding {
    let found = real_shop::check_data(dir, spec, settings)?;
    if let Some(name) = found.lost_nodes().first() {
        return Err(stores::lost_node(dir, name));
    }
    let data = dir.data_of("");
    if let Some(outside) = found
        .servers
        .iter()
        .find(|at| !at.folder.starts_with(&data))
    {
        bail!(
            "PostgreSQL's data is in {}, where the system may delete it. Restart the shop, which moves it to {}",
            outside.folder.display(),
            data.display()
        );
    }
    Ok(match found.is_created {
        true => format!("the stores in {} belong together", data.display()),
        false => format!("the first start creates the shop in {}", data.display()),
    })
}

fn processes(dir: &TopologyDir, settings: &Settings) -> Finding {
    let launcher = launcher();
    let Ok(topology) = dir.control().and_then(|control| control.status()) else {
        let others = shops::others(&dir.name).map(|others| format!("; {others}"));
        bail!(
            "the shop does not run. Start it with `{launcher} up{}`, or with its systemd unit{}",
            dir.name_flag(),
            others.unwrap_or_default()
        );
    };
    ensure!(
        !real_shop::has_new_settings(dir, settings),
        "the shop runs with older settings. Run `{launcher} down` and `{launcher} up`, or restart its systemd unit"
    );
    all_run(&topology)
}

pub(crate) fn all_run(topology: &Topology) -> Finding {
    let launcher = launcher();
    for process in &topology.processes {
        let name = &process.name;
        ensure!(
            process.pid.is_some(),
            "{name} does not run. See `{launcher} logs {name}`, then run `{launcher} start {name}`"
        );
        if let Some(admin) = &process.admin {
            let ready = match process.kind {
                ProcessKind::Postgres => local_servers::Patroni::readiness(admin),
                _ => local_servers::readiness::ask(admin, "/readyz"),
            };
            ensure!(
                ready.is_ok(),
                "{name} is not ready. See `{launcher} logs {name}`"
            );
        }
    }
    Ok(format!("all {} run", topology.processes.len()))
}

/// After an upgrade without a restart, a crashed `orders` returns as the new version.
fn inventory(topology: &Topology) -> Finding {
    let launcher = launcher();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let client = topology.inventory()?;
    let context = CallContext::background(Uuid::new_v4());
    let checked = runtime.block_on(client.check_version(&context));
    ensure!(
        !matches!(checked, Err(inventory_api::ClientError::Outdated)),
        "the installed `orders` is ahead of the inventory: a node runs an earlier release, or is down. Run `{launcher} down` and `{launcher} up`, or restart the shop's systemd unit"
    );
    checked.with_context(|| format!("no leader answers. `{launcher} status` shows the nodes"))?;
    Ok("it is ready for this version of `orders`".to_owned())
}

fn payments(topology: Option<&Topology>, settings: &Settings) -> Finding<Seen> {
    let Some(stripe) = &settings.stripe else {
        if let Some(topology) = topology {
            payment_provider::check(topology, &Programs::build(&["orders"], false)?, settings)?;
        }
        let seen = "no online payments. Turn on a manual payment method in the dashboard, or set PAYMENTS=stripe";
        return Ok(Seen::Fine(seen.to_owned()));
    };
    // The shop may still run with other keys.
    let folder = tempfile::tempdir()?;
    settings.write_secrets(folder.path())?;
    let mut check = Command::new(Programs::build(&["orders"], false)?.path("orders"));
    without_other_shop(&mut check)
        .args([
            "payment-check",
            "--read-only",
            "--shop-url",
            &settings.shop.url,
        ])
        .env_remove("PAYMENT_URL")
        .envs(settings.payment_variables(folder.path()));
    let output = backup::run(&mut check, FAILED.into())?;
    let mut lines = output.lines();
    if let Some(failed) = lines.find_map(|line| line.strip_prefix("FAILED")) {
        bail!(
            "{}. Check STRIPE_SECRET_KEY and the webhook endpoints in Stripe's dashboard",
            failed.trim().trim_end_matches('.')
        );
    }
    let seen = "Stripe has the webhook endpoint, and accepts the";
    Ok(match stripe.is_live() {
        true => Seen::Fine(format!("{seen} live key")),
        false => Seen::Warning(format!("{seen} test key, with which no money moves")),
    })
}

fn backup_age(shop: Option<&str>, folder: &Path) -> Finding {
    let advice = format!("Run `{} backup`, which says what fails", launcher());
    let Some(age) = backup::age(shop, folder) else {
        bail!(
            "{} has no backup yet. The first takes a minute after the start. {advice}",
            folder.display()
        );
    };
    let seen = format!("the newest is {} h old", age.as_secs() / 3600);
    ensure!(age <= backup::INTERVAL + BACKUP_SLACK, "{seen}. {advice}");
    Ok(seen)
}
