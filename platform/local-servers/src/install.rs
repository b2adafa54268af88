//! Installs missing server programs from Debian's packages, if this process is root.

use std::{
    fs::File,
    path::Path,
    process::{Command, Stdio},
};

use crate::{
    postgres::PostgresPrograms,
    programs::{REDIS, find},
};

#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    #[error(
        "{missing} is not installed. Run: sudo apt-get install --no-install-recommends {packages}"
    )]
    NotRoot { missing: String, packages: String },
    #[error("apt-get could not install {packages}. Its last output: {output}")]
    Failed { packages: String, output: String },
}

/// A program from a Debian package.
#[derive(Clone, Copy, Debug)]
pub struct Packaged {
    /// Path of the installed program.
    pub program: &'static str,
    /// Name in messages.
    pub name: &'static str,
    pub package: &'static str,
}

/// A program that other systems have in other folders, or under another name.
#[derive(Clone, Copy)]
struct Needed {
    /// Name in messages.
    name: &'static str,
    package: &'static str,
    is_installed: fn() -> bool,
}

const SERVERS: [Needed; 2] = [
    Needed {
        name: "PostgreSQL",
        // It depends on the version of the Debian release.
        package: "postgresql",
        is_installed: || PostgresPrograms::newest().is_some(),
    },
    Needed {
        name: "Redis",
        package: "redis-server",
        is_installed: || find(&REDIS).is_some(),
    },
];

const REPLICATION: [Needed; 4] = [
    Needed {
        name: "Patroni",
        package: "patroni",
        is_installed: || find(&["patroni"]).is_some(),
    },
    Needed {
        name: "etcd",
        package: "etcd-server",
        is_installed: || find(&["etcd"]).is_some(),
    },
    // Patroni's etcd client. Elsewhere, Patroni's own packages bring it.
    Needed {
        name: "python3-etcd",
        package: "python3-etcd",
        is_installed: || {
            !Path::new(DEBIAN_PYTHON).exists() || Path::new(DEBIAN_PYTHON).join("etcd").exists()
        },
    },
    Needed {
        name: "HAProxy",
        package: "haproxy",
        is_installed: || find(&["haproxy"]).is_some(),
    },
];

const DEBIAN_PYTHON: &str = "/usr/lib/python3/dist-packages";

/// Installs PostgreSQL, Redis, Patroni, etcd and HAProxy unless they are present.
pub fn ensure_replication_installed(report: impl Fn(&str)) -> Result<(), InstallError> {
    let missing = || missing(&SERVERS).chain(missing(&REPLICATION)).collect();
    install(missing, report)
}

/// Installs PostgreSQL and Redis unless they are present. Calls `report` before an installation.
pub fn ensure_installed(report: impl Fn(&str)) -> Result<(), InstallError> {
    install(|| missing(&SERVERS).collect(), report)
}

/// Installs the missing packages of `wanted`, without starting their servers.
pub fn ensure_packages(wanted: &[Packaged], report: impl Fn(&str)) -> Result<(), InstallError> {
    let missing = || {
        wanted
            .iter()
            .filter(|one| !Path::new(one.program).exists())
            .map(|one| (one.name, one.package))
            .collect()
    };
    install(missing, report)
}

/// Name and package of each missing program.
fn missing(needed: &[Needed]) -> impl Iterator<Item = (&'static str, &'static str)> {
    needed
        .iter()
        .filter(|one| !(one.is_installed)())
        .map(|one| (one.name, one.package))
}

fn install(
    missing: impl Fn() -> Vec<(&'static str, &'static str)>,
    report: impl Fn(&str),
) -> Result<(), InstallError> {
    if missing().is_empty() {
        return Ok(());
    }
    // Tests run in parallel, but only one apt-get can run at a time. Dropping the file releases the
    // lock.
    let _lock = File::open("/usr/bin/apt-get").and_then(|program| program.lock().map(|()| program));
    let (names, packages): (Vec<&str>, Vec<&str>) = missing().into_iter().unzip();
    if packages.is_empty() {
        return Ok(());
    }
    let names = names.join(" and ");
    if !rustix::process::geteuid().is_root() {
        return Err(InstallError::NotRoot {
            missing: names,
            packages: packages.join(" "),
        });
    }
    report(&format!("Installing {names} from Debian's packages"));
    apt_get(&["update"], &packages)?;
    apt_get(
        &[&["install", "-y", "--no-install-recommends"], &packages[..]].concat(),
        &packages,
    )
}

fn apt_get(arguments: &[&str], packages: &[&str]) -> Result<(), InstallError> {
    let failed = |output: String| InstallError::Failed {
        packages: packages.join(" "),
        output,
    };
    let output = Command::new("apt-get")
        .args(arguments)
        .stdin(Stdio::null())
        // Debian's packages start their servers after the installation. The last two prevent this,
        // for init scripts and for systemd.
        .envs([
            ("DEBIAN_FRONTEND", "noninteractive"),
            ("RUNLEVEL", "1"),
            ("SYSTEMD_OFFLINE", "1"),
        ])
        .output()
        .map_err(|error| failed(error.to_string()))?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    Err(failed(
        text.lines().rev().take(3).collect::<Vec<_>>().join(" / "),
    ))
}
