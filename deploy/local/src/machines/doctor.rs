//! `doctor` on a shop's machines.

use std::{path::Path, sync::LazyLock};

use anyhow::{Context, anyhow, bail, ensure};
use deploy_api::{PROBLEMS_FILE, ProcessKind, installation::FOLDER_OF_MACHINE};
use lettre::Address;

use super::{
    archive::active_folder,
    etcd::Etcd,
    files::Files,
    health, layout,
    machine::Machine,
    peers, postgres,
    reach::Reach,
    shared::Region,
    system::{self, Reader},
    tunnel, updates,
};
use crate::{
    config::settings::{Origin, Settings},
    launcher::{
        parallel::{ask_all, both},
        show::{certificate_problem, print_rows, say, step},
    },
    operate::{
        archive, disk,
        doctor::{https, monitor},
        findings::{Finding, Report, Seen},
        region::Shop,
    },
};

const EDGE_LOG: &str = "storefront logs edge";

/// The other checks have the same result on all machines.
const CHECKS_OF_A_MACHINE: [&str; 4] = ["firewall", "disk", "backup", "audit"];

const NO_QUORUM: &str = "no majority of the machines answers";

pub(crate) fn run(machine: &Machine, send_to: Option<Address>) -> anyhow::Result<u8> {
    let settings = &machine.settings()?;
    let reach = LazyLock::new(|| Reach::probe(machine, settings.shop.port));
    let etcd = LazyLock::new(|| Etcd::find(machine));
    let etcd = || etcd.as_ref().context(NO_QUORUM);
    let with_all = |check: &dyn Fn() -> Finding| match reach.unknown() {
        Some(unknown) => Ok(unknown),
        None => check().map(Seen::Fine),
    };
    let redundancy = || {
        health::check_redundancy(machine, etcd()?)?;
        Ok("the shop survives the loss of any one machine".to_owned())
    };
    let mut report = Report::default();
    report.side_by_side(&[
        &|report| check_regularly(report, machine, settings, &reach),
        &|report| report.add("settings", with_all(&|| same_settings(machine, etcd()?))),
        &|report| report.add("network", network(machine, &reach)),
        &|report| report.add("failover", with_all(&redundancy)),
        &|report| report.add("updates", updates::check(machine)),
        &|report| {
            let regions = &machine.shared.regions;
            let findings = ask_all(regions, |region| https_in(region, settings, &reach));
            for (region, finding) in regions.iter().zip(findings) {
                report.add(&format!("https in {}", region.name), finding);
            }
        },
        &|report| {
            let running = (machine.shared.cluster.as_str(), &machine.topology());
            let folder = active_folder(machine);
            report.add(
                "bucket",
                archive::check(settings, Some(running), folder.as_deref()),
            );
        },
        &|report| report.providers(settings, Some(&machine.topology()), send_to.as_ref()),
    ]);
    print_dns(machine, settings);
    Ok(report.exit_code())
}

/// Causes come before their effects. Only the checks that need `reach` wait for it.
fn check_regularly(
    report: &mut Report,
    machine: &Machine,
    settings: &Settings,
    reach: &LazyLock<Reach, impl FnOnce() -> Reach + Send>,
) {
    let by_dns = |origin: &Origin| https::check(origin, &settings.https, EDGE_LOG);
    report.side_by_side(&[
        &|report| report.add("machines", reach.finding()),
        &|report| report.add("disk", disk::check(Path::new(FOLDER_OF_MACHINE), 0)),
        &|report| report.add("processes", processes(machine, reach)),
        &|report| report.problems(&machine.topology()),
        &|report| report.add("https", by_dns(&settings.shop)),
        &|report| report.add("https", by_dns(&settings.admin)),
        &|report| edges_outside_of_dns(report, machine),
        &|report| {
            report.add("firewall", firewall());
            if machine.own.has_database() {
                report.backups(Some(&machine.shared.shop), settings);
            }
            report.add("audit", monitor::last_audit(&layout::own("")));
        },
    ]);
}

/// The domains lead to no edge that has left DNS.
fn edges_outside_of_dns(report: &mut Report, machine: &Machine) {
    let processes = machine.topology().processes;
    let edges = Vec::from_iter(processes.iter().filter(|at| at.kind == ProcessKind::Edge));
    let problems = ask_all(&edges, |edge| certificate_problem(edge));
    for (edge, problem) in edges.iter().zip(problems) {
        if let Some(problem) = problem {
            let region = &edge.region;
            let error = anyhow!("{region} gets no shoppers: {problem}. See `{EDGE_LOG}-{region}`");
            report.fail("https", error);
        }
    }
}

fn https_in(region: &Region, settings: &Settings, reach: &Reach) -> Finding<Seen> {
    if reach.is_down(&region.name) {
        return Ok(Seen::Unknown("its machine is down".to_owned()));
    }
    let address = [(region.address, settings.shop.port).into()];
    let check = |origin| https::check_at(origin, &address, &settings.https, EDGE_LOG);
    let (admin, shop) = both(|| check(&settings.admin), || check(&settings.shop));
    admin.and(shop).map(Seen::Fine)
}

/// Whether no machine before this one answers. The first one speaks for the shop.
pub(super) fn is_first(machine: &Machine) -> bool {
    let regions = machine.shared.regions.iter();
    let mut before = regions.take_while(|region| region.name != machine.own.name);
    !before.any(|region| health::is_ready(region, ProcessKind::Redis).is_ok())
}

/// One pass of the timer that repairs what it can, e-mails problems to the owners, and tells them to
/// the dashboard.
pub(crate) fn monitor() -> anyhow::Result<u8> {
    let machine = Machine::required()?;
    for repair in [tunnel::restore, postgres::leave_full_disk] {
        if let Err(error) = repair(&machine) {
            step("Error", command_line::explain(&error));
        }
    }
    let settings = machine.settings()?;
    let mut report = Report::quiet();
    let reach = LazyLock::new(|| Reach::probe(&machine, settings.shop.port));
    check_regularly(&mut report, &machine, &settings, &reach);
    let folder = active_folder(&machine);
    let archive = archive::known_problem(&settings, folder.as_deref());
    report.problem(archive.as_ref());
    let name = &machine.own.name;
    let failures = report.failures.into_iter();
    let failures = failures.map(|(check, text)| (check, format!("Seen from {name}: {text}")));
    let is_first = is_first(&machine);
    let is_own = |check: &str| match check {
        "bucket" => folder.is_some(),
        _ => is_first || CHECKS_OF_A_MACHINE.contains(&check),
    };
    let shop = (&machine.topology(), &settings);
    let told = monitor::tell_owners(&layout::own(""), shop, failures.collect(), is_own);
    let unreported = Shop::unreported_problems(machine.topology(), archive)?;
    system::put(&layout::own(PROBLEMS_FILE), &unreported, Reader::Services)?;
    told.map(|()| 0)
}

fn same_settings(machine: &Machine, etcd: &Etcd) -> Finding {
    let revision = &machine.shared.revision;
    ensure!(
        machine.is_applied(&Files::read()?),
        "this machine has changes that are not applied. Run `storefront apply`"
    );
    peers::check_revision(
        etcd,
        &[revision],
        "this machine's settings are",
        &machine.own.name,
    )?;
    let differences = health::differences(machine, etcd)?;
    ensure!(differences.is_empty(), differences.join(". "));
    Ok(format!(
        "all machines have serial {}, and one build",
        revision.serial
    ))
}

fn network(machine: &Machine, reach: &Reach) -> Finding<Seen> {
    let peers = Vec::from_iter(machine.others().filter(|peer| reach.answers(&peer.name)));
    let checked = ask_all(&peers, |peer| {
        let (carries, clock) = both(
            || tunnel::check_large_transfer(machine, peer),
            || peers::check_clock(peer),
        );
        anyhow::Ok(carries? & clock?)
    });
    let mut unchecked = Vec::new();
    for (peer, is_checked) in peers.iter().zip(checked) {
        unchecked.extend((!is_checked?).then_some(peer.name.as_str()));
    }
    if !unchecked.is_empty() {
        let regions = unchecked.join(" and ");
        return Ok(Seen::Unknown(format!(
            "not checked without Redis and etcd in {regions}"
        )));
    }
    let seen = "the tunnel carries large transfers to all machines, and their clocks agree";
    Ok(reach.unknown().unwrap_or(Seen::Fine(seen.to_owned())))
}

fn firewall() -> Finding {
    ensure!(
        tunnel::has_firewall(),
        "the shop's rules of nftables are missing, so other users of this machine reach etcd. They return within {} s, unless `systemctl status storefront-monitor` has an error",
        monitor::INTERVAL.as_secs()
    );
    Ok("only the shop's users reach etcd".to_owned())
}

fn processes(machine: &Machine, reach: &Reach) -> Finding<Seen> {
    let mut all = machine.topology().processes;
    all.retain(|process| reach.answers(&process.region));
    for (process, reason) in health::processes(machine, &all) {
        if let Some(reason) = reason {
            bail!(
                "{0} is not ready: {reason}. See `storefront logs {0}`",
                process.name
            );
        }
    }
    let count = all.len();
    Ok(match reach.unknown() {
        Some(_) => Seen::Unknown(format!("the {count} on the machines that answer are ready")),
        None => Seen::Fine(format!("all {count} are ready")),
    })
}

fn print_dns(machine: &Machine, settings: &Settings) {
    say("\nDNS records, with a TTL of 30 s and routing by latency. Let them fail open:");
    let mut rows = vec![["NAME", "TYPE", "ADDRESS", "HEALTH CHECK"].map(str::to_owned)];
    for origin in [&settings.shop, &settings.admin] {
        for region in &machine.shared.regions {
            let kind = if region.address.is_ipv4() {
                "A"
            } else {
                "AAAA"
            };
            rows.push([
                origin.domain.clone(),
                kind.to_owned(),
                region.address.to_string(),
                format!("{}/health/region at this address", settings.shop.url),
            ]);
        }
    }
    print_rows(&rows);
}
