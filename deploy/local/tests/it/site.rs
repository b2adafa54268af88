//! Describes a shop to `chaos` with a site file.

use std::{collections::BTreeMap, fmt::Write, fs, process::Command};

use deploy_api::{NO_REGION, ProcessKind};
use reqwest::Url;
use tempfile::TempDir;
use tokio::task::spawn_blocking;

use crate::running::{Running, program, text};

pub(crate) const DRIVER: &str = r#"
[driver.faults."process.kill"]
inject = '"$DEPLOY" kill "$NAME" --name "$SHOP"'
verify = 'test ! -e "/proc/$PID"'
heal = '"$DEPLOY" start "$NAME" --name "$SHOP"'

[driver.faults."process.pause"]
inject = 'kill -STOP "$PID"'
verify = 'grep -q "^State:.T" "/proc/$PID/status"'
heal = 'kill -CONT "$PID"'
"#;

/// A site file with the current processes of a shop, and its credentials.
pub(crate) struct Site {
    pub(crate) folder: TempDir,
}

impl Site {
    /// `edges` replaces the URLs of some regions, and `credentials` has further lines of that section.
    pub(crate) fn of(
        running: &Running,
        edges: &BTreeMap<String, String>,
        credentials: &str,
    ) -> Self {
        use ProcessKind::*;
        let folder = tempfile::tempdir().unwrap();
        let topology = running.topology();
        let tls = toml::Value::try_from(&topology.inventory_tls).unwrap();
        let keys = running.data("staff-keys.json");
        let mut file = format!(
            "name = {shop:?}\n[credentials]\nstaff_keys = {keys:?}\ninventory_tls = {tls}\n{credentials}\n\
             [driver]\nvars = {{ DEPLOY = {:?}, SHOP = {shop:?} }}\n{DRIVER}",
            program("deploy").get_program(),
            shop = topology.name,
        );
        for name in ["orders", "accounts"] {
            let mut url = Url::parse(&topology.databases[name]).unwrap();
            let password = format!("{}\n", url.password().unwrap());
            fs::write(folder.path().join(name), password).unwrap();
            url.set_password(None).unwrap();
            writeln!(
                file,
                "[databases.{name}]\nurl = '{url}'\npassword_file = '{name}'"
            )
            .unwrap();
        }
        for process in topology.processes.iter().filter(|of| of.kind != Links) {
            let kind = toml::Value::try_from(process.kind).unwrap();
            let pid = process.pid.unwrap();
            let name = &process.name;
            writeln!(
                file,
                "[[process]]\nkind = {kind}\nname = '{name}'\nvars.PID = '{pid}'"
            )
            .unwrap();
            if process.region != NO_REGION {
                writeln!(file, "region = '{}'", process.region).unwrap();
            }
            match (process.kind, edges.get(&process.region)) {
                (Edge, Some(url)) => writeln!(file, "url = '{url}'"),
                (Edge | Admin | Mailbox | Payments, _) => {
                    writeln!(file, "url = 'http://{}'", process.http)
                }
                (Inventory | Catalog | Orders, _) => writeln!(file, "address = '{}'", process.http),
                _ => Ok(()),
            }
            .unwrap();
        }
        fs::write(folder.path().join("site.toml"), file).unwrap();
        Self { folder }
    }

    pub(crate) fn chaos(&self, arguments: &str) -> Command {
        let folder = self.folder.path();
        let mut command = program("chaos");
        command
            .args(arguments.split(' '))
            .args(["--site", "site.toml"]);
        command.current_dir(folder);
        command
    }

    /// Returns the output of a command that must end with this exit code.
    pub(crate) async fn run(&self, arguments: &str, code: i32) -> String {
        let mut command = self.chaos(arguments);
        let done = spawn_blocking(move || command.output().unwrap());
        let done = done.await.unwrap();
        assert_eq!(done.status.code(), Some(code), "{}", text(&done));
        text(&done)
    }
}
