//! `chaos run` and `heal` as operators use them: each verdict has its exit code, and a fault
//! without effect proves nothing.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
};

use chaos::{
    drill::RunLock,
    fault::Injector,
    history::{Op, Out, read_operations},
};
use deploy::Spec;
use serde_json::Value;
use test_support::until;

use crate::running::{Running, program, text};

/// A short experiment with few shoppers. It has no time limits, because the machine may be busy.
fn experiment(folder: &Path, name: &str, step: &str) -> PathBuf {
    let path = folder.join(format!("{name}.toml"));
    let text = format!(
        "[experiment]\nname = \"{name}\"\nhypothesis = \"nothing is lost\"\nseed = 7\n\
         [load]\nrate = 4\ninventory_rate = 8\n\
         [steady]\nwindow = \"3s\"\ncheckout_success = \">= 50%\"\nreplicas_in_sync = true\n\
         [[step]]\n{step}\n\
         [expect]\nrpo_ops = 0\ninvariants = [\"no_oversell\", \"no_lost_ack\", \"conservation\", \"exactly_once\", \"linearizable\"]\n"
    );
    fs::write(&path, text).unwrap();
    path
}

pub(super) struct DrillSetup {
    pub(super) running: Running,
    pub(super) folder: tempfile::TempDir,
}

impl DrillSetup {
    pub(super) async fn start() -> Self {
        let file = Path::new(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/topologies/one-store.toml"
        ));
        let running = Running::of(Spec::read(Some(file)).unwrap()).await;
        Self {
            running,
            folder: tempfile::tempdir().unwrap(),
        }
    }

    fn run(&self, file: &Path) -> Command {
        let out = self.folder.path().to_str().unwrap();
        let mut command = self.running.chaos(&[
            "run",
            file.to_str().unwrap(),
            "--output",
            "json",
            "--out",
            out,
        ]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

fn is_paused(process: &deploy_api::Process) -> bool {
    let stat = process
        .pid
        .and_then(|pid| fs::read_to_string(format!("/proc/{pid}/stat")).ok())
        .unwrap_or_default();
    stat.rsplit(") ")
        .next()
        .is_some_and(|after| after.starts_with('T'))
}

pub(super) fn said(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {}", text(output)))
}

/// Judges the histories in a folder again, first as the run recorded them, and then with a client
/// that bought one unit more than there was.
fn recheck(folder: &Path) {
    let judged = || {
        let answer = program("chaos")
            .arg("report")
            .arg(folder)
            .args(["--recheck", "--output", "json"])
            .output()
            .unwrap();
        (answer.status.code(), said(&answer))
    };
    let (code, report) = judged();
    assert_eq!(code, Some(0), "{report}");
    assert_eq!(report["verdict"], "PASS", "{report}");

    let file = folder.join("history.jsonl");
    let mut history = read_operations(&file).unwrap();
    let mut planted = history
        .iter()
        .rfind(|line| line.op == Op::Read && line.out == Out::Ok)
        .unwrap()
        .clone();
    let at = planted.ret.unwrap() + 1;
    (planted.client, planted.op, planted.id) = (99, Op::Purchase, "planted".to_owned());
    (planted.qty, planted.value, planted.ver) = (planted.value.unwrap() + 1, None, None);
    (planted.call, planted.ret) = (at, Some(at + 1));
    history.push(planted);
    let lines: Vec<String> = history
        .iter()
        .map(|line| serde_json::to_string(line).unwrap())
        .collect();
    fs::write(file, lines.join("\n")).unwrap();
    let (code, report) = judged();
    assert_eq!(code, Some(4), "{report}");
    assert_eq!(report["verdict"], "FAIL", "{report}");
    let checks = report["run"]["checks"].as_array().unwrap();
    for name in ["linearizable", "no_oversell"] {
        let check = checks.iter().find(|check| check["check"] == name).unwrap();
        assert!(
            check["violations"].to_string().contains("id planted"),
            "{check}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_with_a_lost_leader_passes_and_an_early_healed_fault_makes_it_invalid() {
    let setup = DrillSetup::start().await;
    let kill = "at = \"0s\"\nfault = \"process.kill\"\ntarget = \"leader\"\nfor = \"4s\"";
    let file = experiment(setup.folder.path(), "leader-loss", kill);
    let planned = setup
        .running
        .chaos(&[
            "run",
            file.to_str().unwrap(),
            "--dry-run",
            "--output",
            "json",
        ])
        .output()
        .unwrap();
    assert!(
        planned.status.success()
            && said(&planned)["steps"][0]["now"][0]
                .as_str()
                .unwrap()
                .starts_with("inventory")
    );
    let passed = setup.run(&file).output().unwrap();
    let run = said(&passed);
    assert_eq!(passed.status.code(), Some(0), "{}", text(&passed));
    assert_eq!(run["verdict"], "PASS", "{}", text(&passed));
    let fault = &run["run"]["faults"][0];
    assert!(
        fault["proof"].as_str().unwrap().contains("has ended") && fault["to_ms"].is_u64(),
        "{fault}"
    );
    let folder = PathBuf::from(run["folder"].as_str().unwrap());
    let page = fs::read_to_string(folder.join("report.html")).unwrap();
    assert!(page.contains("<div class=\"badge PASS\">") && page.contains("process.kill"));
    assert!(
        fs::read_to_string(folder.join("junit.xml"))
            .unwrap()
            .contains("name=\"linearizable\"")
    );
    recheck(&folder);

    // Another program heals the fault early.
    let pause =
        "at = \"0s\"\nfault = \"process.pause\"\ntarget = \"random(follower)\"\nfor = \"8s\"";
    let run = setup
        .run(&experiment(setup.folder.path(), "cut-short", pause))
        .spawn()
        .unwrap();
    until("the fault", async || {
        setup.running.topology().processes.iter().any(is_paused)
    })
    .await;
    Injector::open(&setup.running.file)
        .await
        .unwrap()
        .heal_all()
        .await
        .unwrap();
    let invalid = run.wait_with_output().unwrap();
    let run = said(&invalid);
    assert_eq!(invalid.status.code(), Some(5), "{}", text(&invalid));
    assert_eq!(run["verdict"], "INVALID", "{}", text(&invalid));
    assert!(
        run["run"]["invalid"]
            .as_str()
            .unwrap()
            .contains("too early"),
        "{run}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn heal_stops_the_run_and_heals_its_faults() {
    let setup = DrillSetup::start().await;
    let pause =
        "at = \"0s\"\nfault = \"process.pause\"\ntarget = \"random(follower)\"\nfor = \"10m\"";
    let run = setup
        .run(&experiment(setup.folder.path(), "given-up", pause))
        .spawn()
        .unwrap();
    until("the fault", async || {
        setup.running.topology().processes.iter().any(is_paused)
    })
    .await;
    let second = setup
        .run(&experiment(setup.folder.path(), "second", pause))
        .output()
        .unwrap();
    assert!(
        second.status.code() == Some(1)
            && text(&second).contains("\"given-up\" runs on this topology"),
        "{}",
        text(&second)
    );
    let healed = setup.running.chaos(&["heal"]).output().unwrap();
    assert!(
        healed.status.success() && text(&healed).contains("Stopping the experiment \"given-up\""),
        "{}",
        text(&healed)
    );
    assert!(
        !setup.running.topology().processes.iter().any(is_paused),
        "heal returned before the fault was healed"
    );
    let given_up = run.wait_with_output().unwrap();
    assert_eq!(given_up.status.code(), Some(6), "{}", text(&given_up));
    assert_eq!(said(&given_up)["verdict"], "ABORTED", "{}", text(&given_up));
    assert_eq!(RunLock::holder(&setup.running.file), None);
}
