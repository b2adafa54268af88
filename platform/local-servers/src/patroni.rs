//! Runs a private PostgreSQL under Patroni, which elects the primary through etcd and makes the
//! other member a synchronous standby.

use std::{
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
    process::{Child, Command},
};

use serde_json::{Value, json};

use crate::{
    postgres::{USER, give_to_postgres, path_for_postgres, programs_for},
    programs, readiness,
    spawn::{Environment, ServerError, guarded, serve, write_private},
};

/// Seconds between Patroni's checks of PostgreSQL and etcd.
const LOOP_S: u64 = 1;

/// Seconds that a crashed primary has to recover. After that, Patroni promotes the standby.
const RECOVERY_S: u64 = 5;

/// WAL that the primary keeps for a disconnected standby. A standby that needs older WAL gets a new
/// copy of the database from [`RENEW_STANDBY`].
const KEPT_LOG: &str = "512MB";

/// A standby that lags by more is not ready. Less than [`KEPT_LOG`], so that this includes each one
/// that needs a new copy.
const MAX_READY_LAG: &str = "256MB";

/// A POSIX shell script. It lives in the chart, because Helm reads no file outside of it.
const RENEW_STANDBY: &str = include_str!("../../../deploy/helm/files/renew-standby.sh");

/// From this version on, Patroni raises a shorter lease to [`NEWER_MIN_LEASE_S`].
const NEWER_VERSION: [u64; 2] = [3, 2];
const NEWER_MIN_LEASE_S: u64 = 20;

/// Before this version, Patroni writes its leader key through etcd's API v3 without a comparison. So a
/// former primary that returns from a partition can take the key from its successor. Debian 12 has 3.0.2.
const SAFE_V3_VERSION: [u64; 3] = [3, 0, 3];

/// Patroni's names for the two APIs, which have separate keys.
const ETCD_V2: &str = "etcd";
const ETCD_V3: &str = "etcd3";

const CONFIGURATION: &str = "patroni.json";

/// Where a member is, and at which ports the others reach it.
#[derive(Clone, Debug)]
pub struct Location {
    pub region: String,
    pub port: u16,
    pub rest: u16,
}

/// Passwords of the PostgreSQL roles that Patroni creates, and of its REST API.
#[derive(Clone, Debug)]
pub struct Passwords {
    pub superuser: String,
    pub replication: String,
    pub rewind: String,
    pub rest: String,
}

/// A cluster member: one Patroni and its PostgreSQL.
#[derive(Clone, Debug)]
pub struct Patroni {
    pub name: String,
    /// Name of the cluster, the same for all its members.
    pub cluster: String,
    pub directory: PathBuf,
    pub port: u16,
    pub rest: u16,
    /// Client ports of the etcd members, the nearest first.
    pub etcd: Vec<u16>,
    /// Seconds after which the primary loses its lease, unless it renews it.
    pub lease_s: u64,
    pub passwords: Passwords,
}

impl Patroni {
    /// Name and content of a file that must be beside the configuration.
    pub const SCRIPT: (&str, &str) = ("renew-standby.sh", RENEW_STANDBY);

    /// Fails unless the member at `rest` is the primary, or a standby that keeps up with it.
    pub fn readiness(rest: &str) -> Result<(), String> {
        let explain = |response: String| {
            let status: Value = serde_json::from_str(&response).unwrap_or_default();
            match (status["state"].as_str(), status["role"].as_str()) {
                (Some("running"), Some("replica")) => format!(
                    "the standby lacks more than {MAX_READY_LAG} of WAL. It catches up, or gets a new copy"
                ),
                (Some("running"), _) => "Patroni has given it no role yet".to_owned(),
                (Some(state), _) => format!("Patroni reports the state `{state}`"),
                (None, _) => response,
            }
        };
        readiness::ask(rest, &format!("/read-only?lag={MAX_READY_LAG}")).map_err(explain)?;
        // Without etcd, a standby does not know its lag.
        readiness::ask(rest, "/readiness")
    }

    /// Returns when Patroni's REST API accepts connections, which is before [`Self::readiness`].
    pub fn start(&self, log: &Path) -> Result<Child, ServerError> {
        self.start_at(&self.own_ports(), &[], log)
    }

    fn own_ports(&self) -> Location {
        Location {
            region: String::new(),
            port: self.port,
            rest: self.rest,
        }
    }

    /// The lease that the installed Patroni uses if `wanted_s` is configured.
    pub fn real_lease_s(wanted_s: u64) -> u64 {
        lease_of(&installed_version(), wanted_s)
    }

    /// Like [`Self::start`], for a member behind proxies.
    pub fn start_at(
        &self,
        location: &Location,
        environment: &Environment,
        log: &Path,
    ) -> Result<Child, ServerError> {
        let file = self.directory.join(CONFIGURATION);
        let postgres = programs_for(&self.directory.join("data"))?;
        let failed = |source| ServerError::File {
            path: file.clone(),
            source,
        };
        fs::create_dir_all(&self.directory).map_err(failed)?;
        let seen = Self {
            directory: path_for_postgres(&self.directory)?,
            ..self.clone()
        };
        let seen_file = seen.directory.join(CONFIGURATION);
        let api = etcd_api(&self.directory, &installed_version());
        let configuration = seen.configuration(location, &seen_file, postgres.folder(), api);
        let (name, script) = Self::SCRIPT;
        write_private(&self.directory.join(name), script.as_bytes()).map_err(failed)?;
        // Patroni reads YAML, and JSON is valid YAML.
        write_private(&file, configuration.to_string().as_bytes()).map_err(failed)?;
        self.forget_other_path(&seen.directory).map_err(failed)?;
        give_to_postgres(&self.directory)?;
        // On SIGTERM, Patroni also stops PostgreSQL. After SIGKILL, PostgreSQL would keep running.
        let mut command = guarded(&programs::patroni(), Some(USER), "TERM");
        // Python returns to its working directory by the real path.
        command.current_dir("/");
        command.envs(environment.iter().cloned()).arg(seen_file);
        serve(command, "patroni", self.rest, log)
    }

    /// The name of the etcd API that a new cluster should use with the installed Patroni.
    pub fn preferred_etcd_api() -> &'static str {
        preferred_api(&installed_version())
    }

    /// After a crash, Patroni repeats the options of the last start, which have the path of the data.
    fn forget_other_path(&self, current: &Path) -> std::io::Result<()> {
        let file = self.directory.join("data/postmaster.opts");
        match fs::read_to_string(&file) {
            Ok(options) if !options.contains(&*current.to_string_lossy()) => fs::write(file, ""),
            _ => Ok(()),
        }
    }

    /// The configuration for the loopback interface, to be stored as `file`. `postgres` is the
    /// folder of PostgreSQL's programs.
    pub fn configuration(
        &self,
        location: &Location,
        file: &Path,
        postgres: &Path,
        etcd_api: &str,
    ) -> Value {
        let data = self.directory.join("data");
        let script = quoted(file.with_file_name(Self::SCRIPT.0));
        let renew = |action: &str| format!("sh {script} {action} --bin={}", quoted(postgres));
        let want = format!(
            "{} --datadir={} --config={} --scope={} --name={}",
            renew("want"),
            quoted(&data),
            quoted(file),
            quoted(&self.cluster),
            quoted(&self.name)
        );
        let at = |port: u16| format!("127.0.0.1:{port}");
        let role =
            |username: &str, password: &str| json!({"username": username, "password": password});
        let Passwords {
            superuser,
            replication,
            rewind,
            rest,
        } = &self.passwords;
        // The API v2 reads without a quorum. A primary that switched to a member behind a healed
        // partition would read its predecessor's leader key, and step down.
        let members = if etcd_api == ETCD_V2 {
            1
        } else {
            self.etcd.len()
        };
        let hosts: Vec<_> = self
            .etcd
            .iter()
            .take(members)
            .map(|port| at(*port))
            .collect();
        json!({
            "scope": self.cluster,
            "name": self.name,
            "restapi": {"listen": at(self.rest), "connect_address": at(location.rest), "authentication": role("patroni", rest)},
            // Otherwise Patroni asks etcd for the addresses of its members, and goes around the links.
            etcd_api: {"hosts": hosts, "use_proxies": true},
            "bootstrap": {
                "dcs": self.cluster_settings(),
                "initdb": [{"encoding": "UTF8"}, {"locale": "C.UTF-8"}, "data-checksums"],
            },
            "postgresql": {
                "listen": at(self.port),
                "connect_address": at(location.port),
                "data_dir": data,
                "bin_dir": postgres,
                "pgpass": self.directory.join("pgpass"),
                "authentication": {
                    "superuser": role(USER, superuser),
                    "replication": role("replicator", replication),
                    "rewind": role("rewinder", rewind),
                },
                "pg_hba": [
                    "host all all 127.0.0.1/32 scram-sha-256",
                    "host replication replicator 127.0.0.1/32 scram-sha-256",
                ],
                "parameters": {
                    "storefront.region": location.region,
                    "unix_socket_directories": "",
                    "shared_buffers": "128MB",
                    "fsync": "on",
                    "synchronous_commit": "on",
                    "log_line_prefix": "%m [%p] %q%u@%d/%a ",
                    "log_min_duration_statement": 1000,
                },
                // Another exit code, as for a missing script, would end the recovery.
                "recovery_conf": {"restore_command": want.replace('%', "%%") + " --segment=%f; exit 1"},
                "create_replica_methods": ["renew_standby"],
                "renew_standby": {"command": renew("install")},
                // A failed primary may have transactions that the new one lacks. No client got a
                // confirmation of them, so Patroni may delete them.
                "remove_data_directory_on_rewind_failure": true,
                "remove_data_directory_on_diverged_timelines": true,
            },
            "watchdog": {"mode": "off", "safety_margin": -1},
        })
    }

    /// Settings of the whole cluster. The first member writes them to etcd, and the others read
    /// them there.
    fn cluster_settings(&self) -> Value {
        json!({
            "ttl": self.lease_s,
            "loop_wait": LOOP_S,
            // Patroni's rule: loop_wait + 2 x retry_timeout <= ttl.
            "retry_timeout": (self.lease_s - LOOP_S) / 2,
            "primary_start_timeout": RECOVERY_S,
            // Without etcd, the primary continues while it reaches all other members.
            "failsafe_mode": true,
            // Without a standby, the primary continues alone. Patroni then promotes no other member
            // until it has caught up.
            "synchronous_mode": true,
            "synchronous_mode_strict": false,
            "postgresql": {
                "use_pg_rewind": true,
                "use_slots": true,
                "parameters": {"max_connections": 300, "wal_log_hints": "on", "wal_keep_size": KEPT_LOG},
            },
        })
    }
}

/// One word for a shell.
fn quoted(word: impl AsRef<OsStr>) -> String {
    format!(
        "'{}'",
        word.as_ref().to_string_lossy().replace('\'', r"'\''")
    )
}

/// The output of `patroni --version`.
fn installed_version() -> String {
    let output = Command::new(programs::patroni()).arg("--version").output();
    let output = output.map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).into_owned()
}

fn numbers(version: &str) -> impl Iterator<Item = u64> {
    version
        .trim()
        .split([' ', '.'])
        .filter_map(|part| part.parse().ok())
}

/// A cluster keeps its API, also for a member that has lost its directory. Otherwise, it would forget
/// who leads.
fn etcd_api(directory: &Path, version: &str) -> &'static str {
    let api_of = |member: fs::DirEntry| {
        let known: Value =
            serde_json::from_slice(&fs::read(member.path().join(CONFIGURATION)).ok()?).ok()?;
        [ETCD_V2, ETCD_V3]
            .into_iter()
            .find(|api| known.get(api).is_some())
    };
    let members = directory
        .parent()
        .and_then(|parent| fs::read_dir(parent).ok());
    let known = members.and_then(|members| members.flatten().find_map(api_of));
    known.unwrap_or(preferred_api(version))
}

fn preferred_api(version: &str) -> &'static str {
    match numbers(version).ge(SAFE_V3_VERSION) {
        true => ETCD_V3,
        false => ETCD_V2,
    }
}

fn lease_of(version: &str, wanted_s: u64) -> u64 {
    if numbers(version).ge(NEWER_VERSION) {
        wanted_s.max(NEWER_MIN_LEASE_S)
    } else {
        wanted_s
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newer_versions_have_a_longer_lease() {
        let leases =
            ["3.0.2", "3.2.0", "4.0.7"].map(|version| lease_of(&format!("patroni {version}\n"), 5));
        assert_eq!(leases, [5, 20, 20]);
        assert_eq!(lease_of("patroni 4.1.0\n", 30), 30);
    }

    #[test]
    fn a_new_cluster_avoids_the_unsafe_api_and_an_old_one_keeps_its_own() {
        let cluster = tempfile::tempdir().unwrap();
        let member = cluster.path().join("postgres-eu");
        assert_eq!(etcd_api(&member, "patroni 3.0.2\n"), ETCD_V2);
        assert_eq!(etcd_api(&member, "patroni 3.0.3\n"), ETCD_V3);
        let other = cluster.path().join("postgres-us");
        fs::create_dir(&other).unwrap();
        fs::write(other.join(CONFIGURATION), r#"{"etcd3": {}}"#).unwrap();
        assert_eq!(etcd_api(&member, "patroni 3.0.2\n"), ETCD_V3);
    }

    #[test]
    fn timeouts_fit_into_every_lease() {
        let passwords = Passwords {
            superuser: "s".into(),
            replication: "r".into(),
            rewind: "w".into(),
            rest: "x".into(),
        };
        for lease_s in 5..60 {
            let member = Patroni {
                name: "postgres-eu".into(),
                cluster: "shop".into(),
                directory: PathBuf::from("/nowhere"),
                port: 1,
                rest: 2,
                etcd: vec![3, 4, 5],
                lease_s,
                passwords: passwords.clone(),
            };
            let settings = &member.configuration(
                &member.own_ports(),
                Path::new("/nowhere/patroni.json"),
                Path::new("/nowhere"),
                ETCD_V3,
            )["bootstrap"]["dcs"];
            let of = |name: &str| settings[name].as_u64().unwrap();
            assert!(
                of("retry_timeout") >= 2 && of("loop_wait") + 2 * of("retry_timeout") <= of("ttl"),
                "{settings}"
            );
        }
    }
}
