//! Experiments with overlapping faults, conditions and commands, and the evidence that they leave.

use std::{fs, path::Path, process::Stdio};

use chaos::run::{Grade, Run, Task};
use deploy::Spec;
use test_support::{tools::succeed, until};

use super::drills::{DrillSetup, said};
use crate::{
    faults::all_run,
    running::{Running, text},
};

/// The command begins when the paused node is killed, and leaves a file until it heals.
const OVERLAPPING: &str = r#"
experiment = { name = "overlap", hypothesis = "nothing is lost" }
load = { rate = 1, inventory_rate = 2 }
steady = { window = "3s", checkout_success = ">= 50%", again_within = "90s" }
expect = { invariants = [] }
step = [
    { at = "0s", fault = "process.pause", target = "inventory-ap", for = "8s" },
    { at = "2s", fault = "process.kill", target = "inventory-ap", for = "2s" },
    { at = "0s", fault = "link.latency", target = "inventory-eu", peer = "inventory-us", for = "3s" },
    { at = "5s", fault = "process.kill", target = "postgres", for = "6s" },
    { at = "0s", fault = "partition.ring", target = "leader", for = "1s", optional = true },
    { when = 'test -e "$MARKS/go"', fault = "command", inject = 'touch "$MARKS/on"', verify = 'test -e "$MARKS/on"', heal = 'rm -f "$MARKS/on"', for = "3s" },
]
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overlapping_steps_and_the_faults_of_others_are_in_the_report() {
    let running = Running::of(Spec::read(None).unwrap().with_links()).await;
    let folder = tempfile::tempdir().unwrap();
    let marks = folder.path();
    let file = marks.join("overlap.toml");
    fs::write(&file, OVERLAPPING).unwrap();
    let mut command = running.chaos(&["run", "--output", "json"]);
    command
        .arg(&file)
        .arg("--out")
        .arg(marks)
        .env("MARKS", marks);
    let drill = command.stdout(Stdio::piped()).spawn().unwrap();

    let runs = |name| running.topology().process(name).unwrap().pid.is_some();
    until("the kill of the paused node", async || {
        !runs("inventory-ap")
    })
    .await;
    assert!(!marks.join("on").exists());
    succeed(&mut running.chaos(&[
        "inject",
        "process.pause",
        "--target",
        "redis-us",
        "--for",
        "1s",
    ]));
    running.kill("catalog-us").await;
    fs::write(marks.join("go"), "").unwrap();
    until("the command", async || marks.join("on").exists()).await;
    until("its healing", async || !marks.join("on").exists()).await;
    running.start_process("catalog-us").await;

    let output = drill.wait_with_output().unwrap();
    let run: Run = serde_json::from_value(said(&output)["run"].take()).unwrap();
    assert_eq!(run.grade(), Grade::Pass, "{:#?}", run.checks);
    all_run(&running).await;
    let names = |is_outside| {
        let faults = run.faults.iter().filter(|of| of.is_outside == is_outside);
        let mut names = Vec::from_iter(faults.map(|of| format!("{} {}", of.name, of.target)));
        names.sort();
        names
    };
    assert_eq!(
        names(true),
        ["process.down catalog-us", "process.pause redis-us"]
    );
    assert_eq!(names(false).len(), 5, "{:?}", run.faults);
    let primaries = Vec::from_iter(run.primaries.iter().map(|of| of.primary.as_deref()));
    assert_eq!(primaries, [Some("postgres"), None, Some("postgres")]);
    assert!(
        run.alarms
            .iter()
            .flatten()
            .any(|alarm| alarm.code == "no_database")
    );
    let back_ms = run.primaries[2].at_ms;
    for task in [Task::SignIn, Task::Ship] {
        let mut trials = run.trials.iter().filter(|trial| trial.task == task);
        let waited = trials.any(|trial| trial.attempts > 1 && trial.to_ms > Some(back_ms - 3_000));
        assert!(waited, "{task:?}: {:?}", run.trials);
    }
    assert_eq!(run.versions["orders"], env!("CARGO_PKG_VERSION"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_without_fault_points_refuses_damage_and_the_run_keeps_its_logs() {
    let DrillSetup { running, folder } = DrillSetup::start().await;
    let (head, _) = OVERLAPPING.split_once("step = ").unwrap();
    let step = r#"step = [{ at = "0s", fault = "disk.corrupt", target = "leader", for = "1s" }]"#;
    let file = folder.path().join("damage.toml");
    fs::write(&file, format!("{head}{step}")).unwrap();
    let mut command = running.chaos(&["run", "--output", "json"]);
    let output = command
        .arg(&file)
        .arg("--out")
        .arg(folder.path())
        .output()
        .unwrap();

    assert_eq!(output.status.code(), Some(5), "{}", text(&output));
    assert!(
        text(&output).contains("need a demo shop"),
        "{}",
        text(&output)
    );
    let said = said(&output);
    let run = Path::new(said["folder"].as_str().unwrap());
    for kept in ["logs/inventory-eu.log", "metrics/inventory-eu.txt"] {
        assert!(run.join(kept).exists(), "{kept}");
    }
}
