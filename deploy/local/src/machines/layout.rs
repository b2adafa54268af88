//! The folders, addresses and ports of a machine. Pure.

use std::{
    net::Ipv4Addr,
    path::{Path, PathBuf},
};

use deploy_api::{ProcessKind, installation::FOLDER_OF_MACHINE};

use crate::config::wiring::{self, Port};

/// What the operator edits. The join file carries all of it.
pub(super) const SETTINGS_FOLDER: &str = "/etc/storefront";

/// Further variables of all services.
pub(super) const VARIABLES: &str = "storefront.env";

pub(super) const UNITS_FOLDER: &str = "/etc/systemd/system";
pub(super) const TARGET: &str = "storefront.target";

/// Units run copies of the binary, so that neither a new package nor a reboot upgrades them.
pub(super) const BUILDS_FOLDER: &str = "/usr/local/lib/storefront";

pub(super) const INTERFACE: &str = "storefront";
pub(super) const WIREGUARD_PORT: u16 = 51_820;

/// Its first half has the addresses of the services, and its second those of root.
pub(super) const NETWORK: &str = "10.213.0.0/23";

/// The services of each machine, each after those that it calls.
pub(super) const SERVICES: [ProcessKind; 6] = [
    ProcessKind::Catalog,
    ProcessKind::Orders,
    ProcessKind::Notifications,
    ProcessKind::Accounts,
    ProcessKind::Admin,
    ProcessKind::Edge,
];

pub(super) const STORES: [ProcessKind; 5] = [
    ProcessKind::Etcd,
    ProcessKind::Postgres,
    ProcessKind::Haproxy,
    ProcessKind::Redis,
    ProcessKind::Inventory,
];

/// A replacement inherits the number, because Raft and etcd have stored this address.
pub(super) fn private_address(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 213, 0, number)
}

/// Root's connections have their own address, so that a drill still sees a machine that it cuts off.
pub(super) fn address_of_root(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 213, 1, number)
}

pub(super) fn port(kind: ProcessKind, port: Port) -> Option<u16> {
    let (main, admin, peer) = match kind {
        ProcessKind::Inventory => (7000, Some(9000), Some(7001)),
        ProcessKind::Catalog => (8001, Some(9001), None),
        ProcessKind::Orders => (8002, Some(9002), None),
        ProcessKind::Accounts => (8003, Some(9003), None),
        ProcessKind::Notifications => (8004, Some(9004), None),
        ProcessKind::Admin => (8005, Some(9005), Some(8006)),
        ProcessKind::Edge => (8080, Some(9080), None),
        ProcessKind::Postgres => (5432, Some(8008), None),
        ProcessKind::Haproxy => (5000, Some(9500), None),
        ProcessKind::Etcd => (2379, None, Some(2380)),
        ProcessKind::Redis => (6379, None, None),
        ProcessKind::Mailbox | ProcessKind::Payments | ProcessKind::Links => return None,
    };
    match port {
        Port::Main => Some(main),
        Port::Admin => admin,
        Port::Peer => peer,
    }
}

/// The admin port and the port for HTTP of the edge that serves during a restart.
pub(super) const SECOND_EDGE_PORTS: (u16, u16) = (9081, 8081);

pub(super) fn name(kind: ProcessKind) -> String {
    format!("{kind:?}").to_lowercase()
}

pub(super) fn unit(kind: ProcessKind) -> String {
    match kind == ProcessKind::Inventory || SERVICES.contains(&kind) {
        true => format!("storefront@{}.service", wiring::program(kind)),
        false => format!("storefront-{}.service", name(kind)),
    }
}

/// The way to make a machine empty again, for messages. The target stops before its units do, and
/// WireGuard after all of them.
pub(super) fn reset() -> String {
    format!(
        "run `systemctl disable --now {TARGET} && systemctl stop wg-quick@{INTERFACE}`, and move {FOLDER_OF_MACHINE} away"
    )
}

pub(super) fn own(name: &str) -> PathBuf {
    Path::new(FOLDER_OF_MACHINE).join(name)
}

pub(super) fn config(name: &str) -> PathBuf {
    own("config").join(name)
}

pub(super) fn data(kind: ProcessKind) -> PathBuf {
    own("data").join(name(kind))
}

pub(super) fn images() -> PathBuf {
    data(ProcessKind::Catalog).join("pictures")
}

/// Has the variables with which a store creates its data. Without it, a store that has lost its data
/// does not start.
pub(super) fn first_start(kind: ProcessKind) -> PathBuf {
    config(&format!("{}.first", name(kind)))
}

pub(super) fn program(build: &str) -> PathBuf {
    Path::new(BUILDS_FOLDER).join(build).join("storefront")
}
