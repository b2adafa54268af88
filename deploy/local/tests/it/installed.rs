//! The installed program `storefront`, in a user's home.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use deploy_api::Topology;
use tempfile::TempDir;
use test_support::Client;

use crate::{
    buyer::Buyer,
    running::{program, text},
};

/// The shop must have the test's clock.
fn is_of_faketime(variable: &str) -> bool {
    variable == "LD_PRELOAD" || variable.starts_with("FAKETIME")
}

/// A user whose shop stops even if the test fails.
pub(crate) struct User {
    pub(crate) program: PathBuf,
    pub(crate) home: TempDir,
}

impl User {
    pub(crate) fn new(program: &Path) -> Self {
        Self {
            program: program.to_owned(),
            home: tempfile::tempdir().unwrap(),
        }
    }

    /// If this file exists, it replaces the system's certificate authorities.
    pub(crate) fn roots(&self) -> PathBuf {
        self.home.path().join("roots.pem")
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.home.path().join(".local/share/storefront").join(name)
    }

    /// Edits the line of each setting, as a merchant does.
    pub(crate) fn set(&self, settings: &[(&str, &str)]) {
        let file = self.file("shop.env");
        let edit = |line: &str| {
            let name = line.trim_start_matches('#').split('=').next();
            match settings.iter().find(|(wanted, _)| Some(*wanted) == name) {
                Some((name, value)) => format!("{name}={value}\n"),
                None => format!("{line}\n"),
            }
        };
        let edited: String = fs::read_to_string(&file)
            .unwrap()
            .lines()
            .map(edit)
            .collect();
        fs::write(file, edited).unwrap();
    }

    pub(crate) fn command(&self, line: &str) -> Command {
        let roots = Some(self.roots()).filter(|file| file.exists());
        let mut command = Command::new(&self.program);
        command
            .args(line.split(' '))
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("HOME", self.home.path())
            .envs(env::vars().filter(|(name, _)| is_of_faketime(name)))
            .envs(roots.map(|file| ("SSL_CERT_FILE", file)))
            .current_dir(self.home.path());
        command
    }

    pub(crate) fn run(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    pub(crate) fn succeeds(&self, line: &str) -> String {
        let output = self.run(line);
        assert!(output.status.success(), "{line}: {}", text(&output));
        text(&output)
    }
}

impl Drop for User {
    fn drop(&mut self) {
        self.run("down");
    }
}

pub(crate) async fn runs_a_whole_shop(program: &Path) {
    let user = User::new(program);
    let stopped = text(&user.run("status"));
    assert!(stopped.contains("`storefront up"), "{stopped}");

    let started = user.succeeds("up --detach --topology one-region");
    assert!(started.contains("`storefront down`"), "{started}");
    assert!(!started.contains("cargo"), "{started}");
    assert!(started.contains("become its owner"), "{started}");
    let shop = user
        .home
        .path()
        .join(".local/share/storefront/deploy/default");
    let topology = Topology::read(&shop.join("topology.json")).unwrap();
    Buyer::at(&topology).buy_once().await;
    user.succeeds("chaos audit");
    let live = started
        .lines()
        .find_map(|line| line.split_once("live page: "));
    let (page, token) = live.expect(&started).1.split_once('#').unwrap();
    let status = Client::new(page).with_token(token).read("status").await;
    assert!(
        status["controls"].is_object(),
        "the demo has no buttons: {status}"
    );

    let node = topology.process("inventory-eu").unwrap().pid.unwrap();
    let loaded = fs::read_to_string(format!("/proc/{node}/maps")).unwrap();
    assert!(
        loaded.contains("disk_faults"),
        "drills cannot break the disk"
    );
}

pub(crate) fn installed_program() -> PathBuf {
    program("storefront").get_program().into()
}
