//! The WireGuard network between the machines.

use std::{fmt::Write, net::SocketAddr, path::Path, process::Command};

use anyhow::Context;

use super::{
    layout::{self, INTERFACE, NETWORK, TARGET, WIREGUARD_PORT},
    machine::Machine,
    shared::Region,
    system::{self, Reader},
    unit::{File, Unit},
};
use crate::config::topology_dir::remove;

/// The routing table of root's connections, and the priority of its rule.
const TABLE: u32 = 213;

/// Keeps a way back open through a firewall or a NAT.
const KEEPALIVE_S: u32 = 25;

pub(super) fn unit_name() -> String {
    format!("wg-quick@{INTERFACE}.service")
}

/// `extras` are lines that only `wg-quick` understands.
fn configuration(machine: &Machine, extras: &str) -> String {
    let key = &machine.own.key.private;
    let mut text =
        format!("[Interface]\nPrivateKey = {key}\nListenPort = {WIREGUARD_PORT}\n{extras}");
    for peer in machine.others() {
        let _ = write!(
            text,
            "\n[Peer]\nPublicKey = {}\nAllowedIPs = {}/32, {}/32\nEndpoint = {}\nPersistentKeepalive = {KEEPALIVE_S}\n",
            peer.key.public,
            peer.private(),
            layout::address_of_root(peer.number),
            SocketAddr::new(peer.address, WIREGUARD_PORT)
        );
    }
    text
}

/// Linux accepts packets for the private addresses on any interface, so a rule drops those of neighbours.
fn whole_configuration(machine: &Machine) -> String {
    let own = machine.own.private();
    let root = layout::address_of_root(machine.own.number);
    let extras = format!(
        r#"Address = {own}/23, {root}/32
PreUp = nft 'add table ip {INTERFACE}; flush table ip {INTERFACE}; add chain ip {INTERFACE} input {{ type filter hook input priority -20; }}; add rule ip {INTERFACE} input ip daddr {NETWORK} iifname != {{ "lo", "%i" }} drop'
PostUp = ip route replace {NETWORK} dev %i src {root} table {TABLE}
PostUp = ip rule delete priority {TABLE} 2>/dev/null || true; ip rule add uidrange 0-0 to {NETWORK} lookup {TABLE} priority {TABLE}
PostDown = ip rule delete priority {TABLE} || true; nft delete table ip {INTERFACE} || true
"#
    );
    configuration(machine, &extras)
}

pub(super) fn unit(machine: &Machine) -> Unit {
    let name = unit_name();
    let drop_in = format!(
        "[Unit]\nPartOf={TARGET}\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\nRestartSec=2\n"
    );
    let files = vec![
        File {
            path: format!("/etc/wireguard/{INTERFACE}.conf").into(),
            reader: Reader::Root,
            text: whole_configuration(machine),
        },
        File::of_systemd(&format!("{name}.d/machine.conf"), drop_in),
    ];
    Unit {
        name,
        files,
        inputs: String::new(),
        can_reload: true,
    }
}

/// Removes an interface that a killed command has left.
pub(super) fn remove_stray() {
    if !system::is_active(&unit_name()) {
        let _ = system::run("ip", &["link", "delete", INTERFACE]);
    }
}

fn set_keys(text: &str) -> anyhow::Result<()> {
    let mut wg = Command::new("wg");
    system::run_with_input(wg.args(["syncconf", INTERFACE, "/dev/stdin"]), text).map(drop)
}

/// The network of new settings, which lasts until this is dropped. The checks need it before any change.
pub(super) enum Trial {
    Interface(String),
    /// The earlier configuration of the running interface. Empty if the new one stays.
    Keys(String),
}

impl Trial {
    pub(super) fn begin(machine: &Machine) -> anyhow::Result<Self> {
        if system::is_active(&unit_name()) {
            let earlier = Self::Keys(system::run("wg", &["showconf", INTERFACE])?);
            set_keys(&configuration(machine, ""))?;
            return Ok(earlier);
        }
        remove_stray();
        let file = format!("/run/storefront-trial/{INTERFACE}.conf");
        let text = whole_configuration(machine);
        system::put(Path::new(&file), text.as_bytes(), Reader::Root)?;
        let trial = Self::Interface(file.clone());
        // Without the kernel's module, `wireguard-go` stays in the background, and would keep a pipe open.
        let log = tempfile::NamedTempFile::new()?;
        let mut up = Command::new("wg-quick");
        up.args(["up", &file]).stdin(std::process::Stdio::null());
        let status = up.stdout(log.reopen()?).stderr(log.reopen()?).status();
        anyhow::ensure!(
            status.context("cannot run wg-quick")?.success(),
            "WireGuard does not start. If the kernel lacks it, install wireguard-go. {}",
            std::fs::read_to_string(log.path())?.trim()
        );
        Ok(trial)
    }

    /// The unit takes a running interface over. It creates a new one itself.
    pub(super) fn hand_over(mut self) {
        if let Self::Keys(earlier) = &mut self {
            earlier.clear();
        }
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        // The next `apply` repairs what fails here.
        match self {
            Self::Interface(file) => {
                let _ = system::run("wg-quick", &["down", file]);
                let _ = remove(Path::new(file));
            }
            Self::Keys(earlier) if !earlier.is_empty() => drop(set_keys(earlier)),
            Self::Keys(_) => {}
        }
    }
}

/// True if the two machines have reached each other, and know each other's keys.
pub(super) fn has_met(peer: &Region) -> bool {
    let all = system::run("wg", &["show", INTERFACE, "latest-handshakes"]);
    let is_its = |line: &str| line.starts_with(&peer.key.public) && !line.ends_with("\t0");
    all.is_ok_and(|all| all.lines().any(is_its))
}
