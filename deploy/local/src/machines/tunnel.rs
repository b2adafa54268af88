//! The WireGuard network between the machines.

use std::{fmt::Write, net::SocketAddr, path::Path, process::Command, time::Duration};

use anyhow::{Context, bail};
use deploy_api::ProcessKind;

use super::{
    layout::{self, INTERFACE, NETWORK, TARGET, WIREGUARD_PORT},
    machine::Machine,
    shared::Region,
    system::{self, Reader},
    unit::{File, Unit},
};
use crate::{
    config::{
        packaged,
        topology_dir::remove,
        wiring::{Network, Port},
    },
    launcher::show::step,
};

/// The routing table of root's connections, and the priority of its rule.
const TABLE: u32 = 213;

/// Keeps a way back open through a firewall or a NAT.
const KEEPALIVE_S: u32 = 25;

/// Fits into any path of 1,360 bytes. `wg-quick` would derive it from the machine's interface, which
/// in a cloud takes larger packets than the internet does.
const MTU: u32 = 1_280;

/// Two hundred full packets, which take five round trips in each direction.
const LARGE_TRANSFER_BYTES: usize = 256 * 1024;

/// Longest silence during that transfer.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(4);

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

/// The hook of each chain, and its rule for packets to the private network.
///
/// Linux accepts packets for the private addresses on any interface, so a rule drops those of
/// neighbours. etcd asks for no credentials, and tells Patroni which commands to run. So each machine
/// keeps its other users and its containers from all members.
fn rules() -> [(&'static str, String); 3] {
    let ports = [Port::Main, Port::Peer].map(|port| layout::port(ProcessKind::Etcd, port));
    let [client, peer] = ports.map(Option::unwrap_or_default);
    let to_etcd = format!("tcp dport {{ {client}, {peer} }}");
    let trusted = format!(r#"{{ "root", "{}", "postgres" }}"#, packaged::USER);
    [
        (
            "input",
            format!(r#"iifname != {{ "lo", "{INTERFACE}" }} drop"#),
        ),
        (
            "output",
            format!("{to_etcd} meta skuid != {trusted} reject with tcp reset"),
        ),
        ("forward", format!("{to_etcd} drop")),
    ]
}

/// The commands of `nft` that replace the shop's table in one transaction.
fn firewall() -> String {
    let mut commands = format!("add table ip {INTERFACE}; flush table ip {INTERFACE}");
    for (hook, rule) in rules() {
        let _ = write!(
            commands,
            "; add chain ip {INTERFACE} {hook} {{ type filter hook {hook} priority -20; }}; add rule ip {INTERFACE} {hook} ip daddr {NETWORK} {rule}"
        );
    }
    commands
}

pub(super) fn has_firewall() -> bool {
    let table = system::run("nft", &["list", "table", "ip", INTERFACE]);
    table.is_ok_and(|table| table.matches(NETWORK).count() == rules().len())
}

/// The shell command that gives root's connections their own address.
fn routing(machine: &Machine) -> String {
    let root = layout::address_of_root(machine.own.number);
    format!(
        "ip route replace {NETWORK} dev {INTERFACE} src {root} table {TABLE} && {{ ip rule delete priority {TABLE} 2>/dev/null || true; ip rule add uidrange 0-0 to {NETWORK} lookup {TABLE} priority {TABLE}; }}"
    )
}

/// Sets again what others have removed from a running tunnel: `nft flush ruleset` removes the firewall,
/// and a restart of systemd-networkd the routing rule.
pub(super) fn restore(machine: &Machine) -> anyhow::Result<()> {
    if !system::is_active(&unit_name()) {
        return Ok(());
    }
    if !has_firewall() {
        step("Restoring", "the shop's rules of nftables");
        system::run("nft", &[&firewall()])?;
    }
    let table = TABLE.to_string();
    let is_listed = |what| {
        let listed = system::run("ip", &[what, "list", "table", &table]);
        listed.is_ok_and(|listed| listed.contains(NETWORK))
    };
    if !is_listed("rule") || !is_listed("route") {
        step("Restoring", "the shop's routing rule");
        system::run("sh", &["-c", &routing(machine)])?;
    }
    let link = system::run("ip", &["link", "show", INTERFACE])?;
    if !link.contains(&format!(" mtu {MTU} ")) {
        step("Restoring", "the MTU of the tunnel");
        system::run("ip", &["link", "set", INTERFACE, "mtu", &MTU.to_string()])?;
    }
    Ok(())
}

/// A path that drops large packets still carries the handshake, pings and health checks. Returns false
/// if the peer's Redis, which echoes the data, does not answer at all.
pub(super) fn check_large_transfer(machine: &Machine, peer: &Region) -> anyhow::Result<bool> {
    let url = machine.redis_url(&peer.at(ProcessKind::Redis, Port::Main));
    let client = redis::Client::open(url)?;
    let Ok(mut redis) = client.get_connection_with_timeout(TRANSFER_TIMEOUT) else {
        return Ok(false);
    };
    redis.set_read_timeout(Some(TRANSFER_TIMEOUT))?;
    redis.set_write_timeout(Some(TRANSFER_TIMEOUT))?;
    let sent = vec![0; LARGE_TRANSFER_BYTES];
    match redis::cmd("ECHO").arg(&sent).query::<Vec<u8>>(&mut redis) {
        Ok(echo) => Ok(echo == sent),
        Err(error) if error.is_timeout() => bail!(
            "the tunnel to {} carries small packets, but a transfer of {} KiB stalls. The path must take UDP packets of 1,360 bytes",
            peer.name,
            LARGE_TRANSFER_BYTES / 1024
        ),
        Err(_) => Ok(false),
    }
}

fn whole_configuration(machine: &Machine) -> String {
    let own = machine.own.private();
    let root = layout::address_of_root(machine.own.number);
    let firewall = firewall();
    let routing = routing(machine);
    let extras = format!(
        r#"Address = {own}/23, {root}/32
MTU = {MTU}
PreUp = nft '{firewall}'
PostUp = {routing}
PostDown = ip rule delete priority {TABLE} || true; nft delete table ip {INTERFACE} || true
"#
    );
    configuration(machine, &extras)
}

pub(super) fn unit(machine: &Machine) -> Unit {
    let name = unit_name();
    let nft = format!("/usr/sbin/nft '{}'", firewall());
    // The reload of `wg-quick` runs no `PreUp`.
    let drop_in = format!(
        "[Unit]\nPartOf={TARGET}\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\nRestartSec=2\nExecReload={nft}\n"
    );
    // Debian's firewall flushes all tables whenever it starts, reloads or stops.
    let after_flush =
        format!("[Service]\nExecStartPost=-{nft}\nExecReload=-{nft}\nExecStopPost=-{nft}\n");
    let files = vec![
        File {
            path: format!("/etc/wireguard/{INTERFACE}.conf").into(),
            reader: Reader::Root,
            text: whole_configuration(machine),
        },
        File::of_systemd(&format!("{name}.d/machine.conf"), drop_in),
        File::of_systemd("nftables.service.d/storefront.conf", after_flush),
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

#[cfg(test)]
mod tests {
    use super::{super::machine::tests::machine_in, *};

    #[test]
    fn a_start_and_the_reloads_keep_other_users_from_etcd() {
        let unit = unit(&machine_in("us"));
        let rule = r#"output ip daddr 10.213.0.0/23 tcp dport { 2379, 2380 } meta skuid != { "root", "storefront", "postgres" } reject"#;
        for key in ["PreUp", "ExecReload", "ExecStartPost", "ExecStopPost"] {
            let mut lines = unit.files.iter().flat_map(|file| file.text.lines());
            let command = lines.find(|line| line.starts_with(key)).unwrap();
            assert!(command.contains(rule), "{command}");
        }
    }
}
