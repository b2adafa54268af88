//! The shop of the Debian package belongs to the user `storefront`. Root's commands run as that user.

use std::{
    env,
    ffi::OsString,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::Context;
use deploy_api::installation::site_of_machine;
use local_servers::is_reachable_for_all;

use crate::{
    config::{
        packaged::{HOME, PROGRAM, SETTINGS, USER},
        settings::{Platform, Settings},
        topology_dir::TopologyDir,
    },
    launcher::own_program::own_program,
    operate::real_shop,
};

/// The commands that act on the shop of a launcher. `api-key`, `invite-owner` and the tools stay with root, because
/// they write nothing into the shop's folder, and read and write files of the caller.
const OF_SHOP: [&str; 16] = [
    "backup",
    "chaos",
    "doctor",
    "down",
    "kill",
    "logs",
    "region",
    "remove-payment-provider",
    "replace",
    "restart",
    "restore",
    "resume",
    "start",
    "status",
    "stop",
    "up",
];

/// With one of these, a command means another shop.
const FLAGS_OF_OTHERS: [&str; 6] = [
    "--data",
    "--endpoints",
    "--inventory",
    "--name",
    "--site",
    "--topology",
];

fn names_other_shop(arguments: &[OsString]) -> bool {
    let words = Vec::from_iter(arguments.iter().map(|word| word.to_string_lossy()));
    let flag = |word: &str| word.split('=').next().unwrap_or_default().to_owned();
    let has = |wanted: &str| words.iter().any(|word| flag(word) == wanted);
    FLAGS_OF_OTHERS.into_iter().any(has)
        || has("--settings") && !words.iter().any(|word| word.ends_with(SETTINGS))
}

/// True if root runs a command for the packaged shop, and has no shop of its own.
pub(crate) fn is_meant(arguments: &[OsString]) -> bool {
    let is_set = |name| env::var_os(name).is_some();
    let has_own = || {
        TopologyDir::of("default")
            .is_ok_and(|own| real_shop::is_real(&own) || own.control().is_ok())
    };
    let has_packaged = Path::new(SETTINGS).exists()
        || arguments.first().is_some_and(|command| command != "up")
            && Path::new(HOME).join("deploy").exists();
    rustix::process::geteuid().is_root()
        && own_program().is_ok_and(|own| own == Path::new(PROGRAM))
        && has_packaged
        && !["STOREFRONT_HOME", "STOREFRONT_SETTINGS", "INVENTORY"]
            .into_iter()
            .any(is_set)
        && !names_other_shop(arguments)
        && !has_own()
}

/// Continues as the user of the packaged shop, if the command is for that shop. Otherwise it returns.
pub fn hand_over_to_packaged_shop() -> anyhow::Result<()> {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    let Some(command) = arguments.first().and_then(|word| word.to_str()) else {
        return Ok(());
    };
    let is_restore = command == "restore";
    // On several machines, root runs the commands.
    let is_of_machines = || site_of_machine().is_some() || is_restore && names_machines();
    if !OF_SHOP.contains(&command) || !is_meant(&arguments) || is_of_machines() {
        return Ok(());
    }
    let mut setpriv = Command::new("setpriv");
    setpriv.args(["--reuid", USER, "--regid", USER, "--init-groups"]);
    let here = env::current_dir().unwrap_or_else(|_| PathBuf::from("/"));
    if is_restore {
        // Root has copied the backup, and only root can read it.
        setpriv.args([
            "--inh-caps=+dac_read_search",
            "--ambient-caps=+dac_read_search",
        ]);
    } else if !is_reachable_for_all(&here.join("file")) {
        setpriv.current_dir("/");
    }
    setpriv.env("STOREFRONT_HOME", HOME).env("HOME", HOME);
    Err(setpriv.arg(PROGRAM).args(arguments).exec()).context("cannot run setpriv")
}

fn names_machines() -> bool {
    Settings::read(Path::new(SETTINGS), Platform::Launcher)
        .is_ok_and(|settings| !settings.machines.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_can_name_another_shop() {
        let names = |line: &str| names_other_shop(&Vec::from_iter(line.split(' ').map(Into::into)));
        assert!(!names("restore /root/backup"));
        assert!(!names("doctor --settings /etc/storefront/shop.env"));
        assert!(names("doctor --settings=/root/shop.env"));
        assert!(names("up --name demo"));
        assert!(names("chaos audit --site=site.toml"));
    }
}
