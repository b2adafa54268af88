//! What `apply` checks on this machine, before any change.

use std::{
    collections::BTreeMap,
    io,
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket},
    path::{Component, Path},
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use local_servers::{Packaged, Patroni, PostgresPrograms, ensure_installed, ensure_packages};

use super::{
    files::Files,
    layout::{self, NETWORK, SETTINGS_FOLDER, WIREGUARD_PORT},
    machine::{self, Machine, Origin},
    postgres, system,
};
use crate::{
    config::{
        packaged,
        settings::{Https, PublicAddress, Settings},
        wiring::Port,
    },
    launcher::{own_program::own_program, stores::names_in},
};

const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);
const PROBES: usize = 3;

const fn package(program: &'static str, package: &'static str) -> Packaged {
    Packaged {
        program,
        name: package,
        package,
    }
}

const PACKAGES: [Packaged; 9] = [
    package("/usr/bin/age", "age"),
    package("/usr/bin/patroni", "patroni"),
    package("/usr/lib/python3/dist-packages/etcd", "python3-etcd"),
    package("/usr/bin/etcd", "etcd-server"),
    package("/usr/bin/etcdctl", "etcd-client"),
    package("/usr/sbin/haproxy", "haproxy"),
    package("/usr/bin/wg-quick", "wireguard-tools"),
    package("/usr/sbin/nft", "nftables"),
    package("/bin/ip", "iproute2"),
];

pub(super) fn system() -> anyhow::Result<()> {
    machine::ensure_root()?;
    ensure!(
        own_program()? == Path::new(packaged::PROGRAM) && Path::new("/run/systemd/system").exists(),
        "a shop on several machines needs systemd, and `storefront` from the Debian package"
    );
    Ok(())
}

pub(super) fn missing_packages() -> Vec<&'static str> {
    let missing = PACKAGES
        .iter()
        .filter(|one| !Path::new(one.program).exists());
    let postgres = PostgresPrograms::newest().is_none().then_some("postgresql");
    let servers = ["/usr/bin/redis-server", "/usr/bin/valkey-server"];
    let redis = (!servers.iter().any(|at| Path::new(at).exists())).then_some("redis-server");
    missing
        .map(|one| one.package)
        .chain(postgres)
        .chain(redis)
        .collect()
}

pub(super) fn install_packages() -> anyhow::Result<()> {
    let say = |text: &str| eprintln!("  {text}");
    ensure_installed(say)?;
    Ok(ensure_packages(&PACKAGES, say)?)
}

pub(super) fn versions(machine: &Machine) -> anyhow::Result<()> {
    postgres::programs(machine)?;
    ensure!(
        machine.shared.etcd_api == "etcd"
            || Patroni::preferred_etcd_api() == machine.shared.etcd_api,
        "this machine's Patroni is older than that of the shop. Give all machines the same release of Debian"
    );
    Ok(())
}

/// True if `one` is a lower version than `other`.
pub(super) fn is_older(one: &str, other: &str) -> bool {
    let numbers =
        |version: &str| Vec::from_iter(version.split('.').map(|part| part.parse::<u64>().ok()));
    numbers(one) < numbers(other)
}

/// Other machines get only the files of the settings' folder.
pub(super) fn named_files(settings: &Settings, files: &Files) -> anyhow::Result<()> {
    let mut named = files.named_paths();
    let mut add = |name: &str, path: &Path| named.push((name.to_owned(), path.to_owned()));
    match &settings.https {
        Https::Acme { ca: Some(ca), .. } => add("ACME_CA", ca),
        Https::Files { cert, key, .. } => {
            add("TLS_CERT", cert);
            add("TLS_KEY", key);
        }
        _ => {}
    }
    for (name, path) in named {
        ensure!(
            path.starts_with(SETTINGS_FOLDER)
                && path.components().all(|part| part != Component::ParentDir),
            "{name} names {}, which the other machines lack. Move it below {SETTINGS_FOLDER}, which the join file carries",
            path.display()
        );
    }
    Ok(())
}

fn is_local(address: IpAddr) -> bool {
    UdpSocket::bind((address, 0)).is_ok()
}

/// A provider may translate such an address into a public one, which the machine does not know.
fn may_be_translated(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            address.is_private() || matches!(address.octets(), [100, 64..128, ..])
        }
        IpAddr::V6(address) => address.is_unique_local(),
    }
}

/// Fails if `MACHINES` gives this machine another region, or its region another machine.
pub(super) fn address(machines: &[PublicAddress], region: &str) -> anyhow::Result<()> {
    let own = machines.iter().find(|at| at.region == region);
    let own = own.with_context(|| {
        let names = Vec::from_iter(machines.iter().map(|at| at.region.as_str()));
        format!(
            "MACHINES has no region {region:?}, but {}",
            names.join(", ")
        )
    })?;
    if is_local(own.address) {
        return Ok(());
    }
    if let Some(other) = machines.iter().find(|at| is_local(at.address)) {
        bail!(
            "MACHINES gives this machine's address {} to {}, and not to {region}",
            other.address,
            other.region
        );
    }
    let address = own.address;
    let any: IpAddr = match address {
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(_) => std::net::Ipv6Addr::UNSPECIFIED.into(),
    };
    let advice = "Correct MACHINES, on a machine of the shop if there is one, and run `storefront apply` there";
    // This sends nothing.
    let socket =
        UdpSocket::bind((any, 0)).and_then(|socket| socket.connect((address, 1)).map(|()| socket));
    let source = socket.and_then(|socket| socket.local_addr());
    let source = source.with_context(|| format!("MACHINES gives {region} the address {address}, to which this machine has no route. {advice}"))?;
    ensure!(
        may_be_translated(source.ip()) && !may_be_translated(address),
        "MACHINES gives {region} the address {address}, but this machine has {}. {advice}",
        source.ip()
    );
    Ok(())
}

fn public_ports(settings: &Settings) -> Vec<SocketAddr> {
    match settings.https {
        Https::Acme {
            listen, plaintext, ..
        } => vec![listen, plaintext],
        Https::Files { listen, .. } => vec![listen],
        Https::Proxy { .. } => Vec::new(),
    }
}

/// Fails unless the machine has room for a shop's processes, and has none yet.
pub(super) fn is_free(settings: &Settings, origin: Option<Origin>) -> anyhow::Result<()> {
    let data = layout::own("data");
    ensure!(
        names_in(&data)?.is_empty(),
        "{} has data, but the state beside it is missing. Put it back, or move that folder away",
        data.display()
    );
    ensure!(
        !system::is_active(layout::TARGET),
        "the units of an earlier shop still run here; {}",
        layout::reset()
    );
    let units = system::run(
        "systemctl",
        &[
            "list-units",
            "--plain",
            "--no-legend",
            "--state=active",
            "storefront@*",
        ],
    )?;
    if let Some(unit) = units.split_whitespace().next() {
        bail!(
            "{unit} runs with settings of its own, which `apply` would replace. Save a backup, disable these units, and run `storefront restore`"
        );
    }
    let taken = |what: String, error: io::Error| {
        anyhow::anyhow!("the shop needs {what}: {error}. `ss -lnptu` shows which program has it")
    };
    if origin != Some(Origin::Packaged) {
        for address in public_ports(settings) {
            TcpListener::bind(address).map_err(|error| taken(address.to_string(), error))?;
        }
    }
    UdpSocket::bind((Ipv4Addr::UNSPECIFIED, WIREGUARD_PORT))
        .map_err(|error| taken(format!("UDP port {WIREGUARD_PORT}"), error))?;
    // Only a program that listens on all addresses has a port at this one.
    let unusual = Ipv4Addr::new(127, 213, 0, 1);
    for kind in layout::STORES.into_iter().chain(layout::SERVICES) {
        let ports = [Port::Main, Port::Admin, Port::Peer].map(|port| layout::port(kind, port));
        for port in ports.into_iter().flatten() {
            let what = format!(
                "port {port} of its private address for {}",
                layout::name(kind)
            );
            TcpListener::bind((unusual, port)).map_err(|error| taken(what, error))?;
        }
    }
    let routes = system::run("ip", &["route", "show", "root", NETWORK])?;
    ensure!(
        routes.trim().is_empty(),
        "the machines' private network is {NETWORK}, but this machine has the route {}. Give that network other addresses",
        routes.trim()
    );
    Ok(())
}

/// What the public addresses of the machines answer at the port of HTTPS.
#[derive(Default)]
pub(super) struct Probes {
    pub(super) round_trips_ms: BTreeMap<String, u64>,
    /// The regions in which something listens.
    pub(super) serving: Vec<PublicAddress>,
}

/// A refused connection takes one round trip too.
pub(super) fn probe(settings: &Settings) -> Probes {
    let answers = crate::launcher::parallel::ask_all(&settings.machines, |machine| {
        let address = SocketAddr::new(machine.address, settings.shop.port);
        let once = |_| {
            let began = Instant::now();
            match TcpStream::connect_timeout(&address, PROBE_TIMEOUT) {
                Err(error) if error.kind() != io::ErrorKind::ConnectionRefused => None,
                connected => Some((began.elapsed(), connected.is_ok())),
            }
        };
        (0..PROBES).filter_map(once).min()
    });
    let mut probes = Probes::default();
    for (machine, answer) in settings.machines.iter().zip(answers) {
        let Some((time, is_serving)) = answer else {
            continue;
        };
        let time_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        probes
            .round_trips_ms
            .insert(machine.region.clone(), time_ms);
        probes.serving.extend(is_serving.then(|| machine.clone()));
    }
    probes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_compare_by_their_numbers() {
        assert!(is_older("0.9.0", "0.10.0"));
        assert!(!is_older("0.10.0", "0.10.0"));
    }
}
