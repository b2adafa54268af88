//! `up` on a machine where something fails during the start.

use std::{
    io::{BufRead, BufReader, Lines},
    net::TcpListener,
    process::{Child, ChildStderr, Command, Stdio},
};

use deploy::TopologyDir;
use deploy_api::{ProcessKind, Topology};
use rustix::process::{Pid, Signal, kill_process};
use test_support::{Client, until};

use crate::{
    launcher::{Named, run, status},
    running::text,
};

/// `up --detach` at the moment when it begins to import the catalog.
struct Importing {
    up: Child,
    steps: Lines<BufReader<ChildStderr>>,
    topology: Topology,
}

impl Importing {
    fn reach(name: &str) -> Self {
        let mut up = Command::new(env!("CARGO_BIN_EXE_deploy"))
            .args(["up", "--detach", "--topology", "one-region", "--name", name])
            .env("RUST_BACKTRACE", "1")
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut steps = BufReader::new(up.stderr.take().unwrap()).lines();
        assert!(steps.any(|step| step.unwrap().contains("Importing")));
        let file = std::fs::read(TopologyDir::of(name).unwrap().topology_file());
        let topology = serde_json::from_slice(&file.unwrap()).unwrap();
        Self {
            up,
            steps,
            topology,
        }
    }

    /// Whether `up` succeeded, and the rest of its steps.
    fn finish(mut self) -> (bool, String) {
        let steps = Vec::from_iter(self.steps.map(Result::unwrap));
        (self.up.wait().unwrap().success(), steps.join("\n"))
    }
}

fn named(test: &str) -> Named {
    Named(format!("{test}-{}", std::process::id()))
}

async fn shows_products(topology: &Topology) {
    let edge = Client::new(&topology.http_of(ProcessKind::Edge)[0]);
    until("the demo's products", async || {
        edge.get("/").await.text.contains("/products/")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_import_outlasts_a_crash_of_postgres() {
    let named = named("crash");
    let start = Importing::reach(&named.0);
    let postgres = start.topology.process("postgres").unwrap().pid.unwrap();
    kill_process(Pid::from_raw(postgres.cast_signed()).unwrap(), Signal::KILL).unwrap();
    let (is_up, steps) = start.finish();
    assert!(is_up && steps.contains("Restarting postgres"), "{steps}");
    assert!(!steps.contains("backtrace"), "{steps}");
    shows_products(&status(&named.0).unwrap()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_service_that_fails_is_reported_and_retried_while_the_shop_stays_open() {
    let named = named("late");
    let start = Importing::reach(&named.0);
    let taken = TcpListener::bind(&start.topology.process("accounts-eu").unwrap().http).unwrap();
    let (is_up, steps) = start.finish();
    assert!(is_up && steps.contains("in use"), "{steps}");
    assert!(steps.contains("accounts-eu is not ready"), "{steps}");
    let is_listed_as_ready = || {
        let listed = text(&run(&named.0, &["status"]));
        let row = listed.lines().find(|row| row.starts_with("accounts-eu"));
        !row.unwrap().contains(" not ")
    };
    assert!(!is_listed_as_ready());
    shows_products(&status(&named.0).unwrap()).await;

    drop(taken);
    until("accounts-eu", async || is_listed_as_ready()).await;
}

mod nightly {
    use super::*;

    #[test]
    fn a_start_without_postgres_ends_and_names_the_cause() {
        let named = named("outage");
        let start = Importing::reach(&named.0);
        assert!(run(&named.0, &["kill", "postgres"]).status.success());
        let (is_up, steps) = start.finish();
        assert!(!is_up, "{steps}");
        assert!(steps.contains("error: PostgreSQL is down"), "{steps}");
        for misleading in ["backtrace", "refused them"] {
            assert!(!steps.contains(misleading), "{steps}");
        }
    }
}
