//! The units of Redis, etcd, Patroni and HAProxy. Debian's own instances stay as they are.

use std::path::Path;

use deploy_api::ProcessKind::{self, Etcd, Haproxy, Postgres, Redis};
use local_servers::{Location, Passwords, Patroni, REPAIR_REDIS, Upstream};
use serde_json::{Value, json};

use super::{
    layout::{self, NETWORK},
    machine::Machine,
    shared::{REPLICATOR, Region, SUPERUSER},
    system::Reader,
    unit::{self, File, Unit},
};
use crate::config::{packaged, repository, topology::raft_timing, wiring::Port};

/// The folder below `/run` with PostgreSQL's socket. Only its user and root can enter it.
pub(super) const SOCKET_FOLDER: &str = "storefront-postgres";

pub(super) const PATRONI_FILE: &str = "patroni.json";

/// The shortest that Patroni 3.2 and later accept.
const LEASE_S: u64 = 20;

/// For a connection or a health check across continents, with one lost packet.
const PROXY_TIMEOUT_S: u64 = 2;

/// A lost standby must not fill the disk of the primary. It gets a new copy instead.
const MAX_KEPT_LOG: &str = "10GB";

fn port(kind: ProcessKind, port: Port) -> u16 {
    layout::port(kind, port).unwrap_or_default()
}

fn server(kind: ProcessKind, user: &str, lines: &str, mut files: Vec<File>) -> Unit {
    let name = layout::unit(kind);
    let text = format!(
        "{head}Description=The shop's {kind:?}
[Service]
User={user}
{lines}
Restart=always
RestartSec=2
LimitNOFILE=65536
NoNewPrivileges=yes
PrivateTmp=yes
ProtectHome=yes
ProtectSystem=strict
ReadWritePaths=-{data}
",
        head = unit::head(),
        data = layout::data(kind).display()
    );
    files.push(File::of_systemd(&name, text));
    Unit {
        name,
        files,
        inputs: String::new(),
        can_reload: kind == Postgres,
    }
}

fn config(name: &str, reader: Reader, text: String) -> File {
    File {
        path: layout::config(name),
        reader,
        text,
    }
}

pub(super) fn redis(machine: &Machine) -> Unit {
    let data = layout::data(Redis);
    // Redis may evict only keys that expire. The others hold changes that PostgreSQL does not have yet.
    let text = format!(
        "bind {}\nport {}\nrequirepass {}\ndir {}\nsave \"\"\nappendonly yes\nmaxmemory 256mb\nmaxmemory-policy volatile-lru\nlogfile /dev/null\nsyslog-enabled yes\n",
        machine.own.private(),
        port(Redis, Port::Main),
        machine.shared.secrets.password("redis"),
        data.display()
    );
    let settings = config("redis.conf", Reader::Services, text);
    let repair = config("repair-redis", Reader::Everybody, REPAIR_REDIS.to_owned());
    let program = match Path::new("/usr/bin/redis-server").exists() {
        true => "redis-server",
        false => "valkey-server",
    };
    let lines = format!(
        "ExecStartPre=/bin/sh {} {}\nExecStart={program} {}",
        repair.path.display(),
        data.display(),
        settings.path.display()
    );
    server(Redis, packaged::USER, &lines, vec![settings, repair])
}

pub(super) fn etcd_peer_url(region: &Region) -> String {
    format!("http://{}", region.at(Etcd, Port::Peer))
}

pub(super) fn etcd(machine: &Machine) -> Unit {
    let own = &machine.own;
    let client = format!("http://{}", own.at(Etcd, Port::Main));
    let (heartbeat_ms, _) = raft_timing(machine.shared.longest_round_trip_ms);
    let mut variables = vec![
        ("ETCD_NAME", own.name.clone()),
        ("ETCD_DATA_DIR", layout::data(Etcd).display().to_string()),
        ("ETCD_LISTEN_CLIENT_URLS", client.clone()),
        ("ETCD_ADVERTISE_CLIENT_URLS", client),
        ("ETCD_LISTEN_PEER_URLS", etcd_peer_url(own)),
        ("ETCD_INITIAL_ADVERTISE_PEER_URLS", etcd_peer_url(own)),
        ("ETCD_INITIAL_CLUSTER_TOKEN", machine.shared.cluster.clone()),
        ("ETCD_HEARTBEAT_INTERVAL", heartbeat_ms.to_string()),
        ("ETCD_ELECTION_TIMEOUT", (10 * heartbeat_ms).to_string()),
        // Otherwise, a member that returns from a partition forces an election.
        ("ETCD_PRE_VOTE", "true".to_owned()),
        ("ETCD_AUTO_COMPACTION_RETENTION", "1h".to_owned()),
        ("ETCD_LOGGER", "zap".to_owned()),
        // With the default of 100 ms, each request across continents is a warning.
        ("ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION", "2s".to_owned()),
        ("ETCD_LOG_OUTPUTS", "systemd/journal".to_owned()),
    ];
    if machine.shared.etcd_api == "etcd" {
        variables.push(("ETCD_ENABLE_V2", "true".to_owned()));
    }
    let variables = File::of_variables(layout::config("etcd.env"), &variables);
    let lines = format!(
        "EnvironmentFile={}\n{}ExecStart=/usr/bin/etcd",
        variables.path.display(),
        unit::guard(Etcd, "member/wal", &own.name)
    );
    server(Etcd, packaged::USER, &lines, vec![variables])
}

pub(super) fn haproxy(machine: &Machine) -> Unit {
    let regions = &machine.shared.regions;
    let upstream = |region: &Region| Upstream {
        name: region.process(Postgres),
        port: port(Postgres, Port::Main),
        rest: port(Postgres, Port::Admin),
    };
    let servers = regions.iter().filter(|region| region.has_database());
    let proxy = local_servers::Haproxy {
        directory: layout::config(""),
        port: port(Haproxy, Port::Main),
        admin: port(Haproxy, Port::Admin),
        upstreams: servers.map(upstream).collect(),
    };
    let host_of = |upstream: &Upstream| {
        let found = regions
            .iter()
            .find(|at| at.process(Postgres) == upstream.name);
        found.map(|at| at.private().to_string()).unwrap_or_default()
    };
    let text = proxy.configuration(&machine.own.private().to_string(), host_of, PROXY_TIMEOUT_S);
    // This format begins with the priority.
    let text = text.replace("format raw", "format short");
    let settings = config("haproxy.cfg", Reader::Everybody, text);
    let lines = format!(
        "ExecStart=/usr/sbin/haproxy -db -f {}",
        settings.path.display()
    );
    server(Haproxy, packaged::USER, &lines, vec![settings])
}

/// Machines without PostgreSQL have it for `patronictl`. `programs` is the folder of PostgreSQL's binaries.
pub(super) fn patroni_configuration(machine: &Machine, programs: &Path, archives: bool) -> File {
    let own = &machine.own;
    let shared = &machine.shared;
    let member = Patroni {
        name: own.process(Postgres),
        cluster: shared.cluster.clone(),
        directory: layout::data(Postgres),
        port: port(Postgres, Port::Main),
        rest: port(Postgres, Port::Admin),
        etcd: Vec::new(),
        lease_s: LEASE_S,
        passwords: Passwords {
            superuser: shared.secrets.password(SUPERUSER),
            replication: shared.secrets.password(REPLICATOR),
            rewind: String::new(),
            rest: shared.secrets.password("patroni"),
        },
    };
    let location = Location {
        region: own.name.clone(),
        port: member.port,
        rest: member.rest,
    };
    let mut all = member.configuration(
        &location,
        &layout::config(PATRONI_FILE),
        programs,
        &shared.etcd_api,
    );
    all[&shared.etcd_api]["hosts"] = json!([own.at(Etcd, Port::Main)]);
    for key in ["listen", "connect_address"] {
        all["restapi"][key] = own.at(Postgres, Port::Admin).into();
        all["postgresql"][key] = own.at(Postgres, Port::Main).into();
    }
    all["bootstrap"]["dcs"]["postgresql"]["parameters"]["max_slot_wal_keep_size"] =
        MAX_KEPT_LOG.into();
    let server = &mut all["postgresql"];
    // The superuser rewinds. A bootstrap that was interrupted would not create another role for it.
    if let Value::Object(roles) = &mut server["authentication"] {
        roles.remove("rewind");
    }
    // Through the socket, Patroni needs no password while the passwords change.
    server["use_unix_socket"] = true.into();
    server["use_unix_socket_repl"] = true.into();
    server["pg_hba"] = json!([
        "local all all trust",
        "local replication all trust",
        format!("host all all {NETWORK} scram-sha-256"),
        format!("host replication {REPLICATOR} {NETWORK} scram-sha-256"),
    ]);
    let parameters = &mut server["parameters"];
    parameters["unix_socket_directories"] = format!("/run/{SOCKET_FOLDER}").into();
    parameters["log_destination"] = "syslog".into();
    parameters["syslog_sequence_numbers"] = "off".into();
    parameters["syslog_split_messages"] = "off".into();
    // The sessions of a lost region hold their locks until the server notices it.
    parameters["tcp_keepalives_idle"] = 10.into();
    parameters["tcp_keepalives_interval"] = 3.into();
    parameters["tcp_keepalives_count"] = 3.into();
    parameters["tcp_user_timeout"] = 20_000.into();
    // Until a restart has ended the archive mode, PostgreSQL would keep all WAL without a command.
    parameters["archive_command"] = "true".into();
    if archives {
        let file = layout::config(repository::CONFIGURATION);
        for (name, value) in repository::postgres_parameters(&shared.cluster, &file) {
            parameters[name] = value.into();
        }
    }
    config(PATRONI_FILE, Reader::Postgres, format!("{all:#}\n"))
}

/// `archive` is the configuration of pgBackRest.
pub(super) fn postgres(machine: &Machine, programs: &Path, archive: Option<File>) -> Unit {
    let settings = patroni_configuration(machine, programs, archive.is_some());
    // A primary must not outlive its Patroni, which alone can demote it.
    let lines = format!(
        "ExecStart=/usr/bin/patroni {}\nExecReload=/bin/sh -c 'kill -HUP $MAINPID'\nKillMode=mixed\nRuntimeDirectory={SOCKET_FOLDER}\nRuntimeDirectoryMode=0700",
        settings.path.display()
    );
    let (name, script) = Patroni::SCRIPT;
    let script = config(name, Reader::Everybody, script.to_owned());
    let files = archive.into_iter().chain([script, settings]);
    server(Postgres, "postgres", &lines, files.collect())
}

#[cfg(test)]
mod tests {
    use super::{super::machine::tests::machine_in, *};

    #[test]
    fn the_servers_use_only_private_addresses() {
        let machine = machine_in("us");
        let units = [
            redis(&machine),
            etcd(&machine),
            haproxy(&machine),
            postgres(&machine, Path::new("/bin"), None),
        ];
        for unit in units {
            let all: String = unit.files.iter().map(|file| file.text.as_str()).collect();
            assert!(all.contains("10.213.0.2"), "{all}");
            assert!(!all.contains("127.0.0.1"), "{all}");
            assert!(!all.contains("0.0.0.0"), "{all}");
        }
    }
}
