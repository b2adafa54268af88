//! `chaos report` on stored run folders.

use std::{fs, process::Command};

use chaos::{report, run::Run};
use serde_json::{Value, json};
use tempfile::TempDir;

const EXPERIMENT: &str = r#"
experiment = { name = "leader-loss", hypothesis = "nothing is lost", seed = 1 }
steady = { window = "5s" }
step = [{ at = "0s", fault = "process.kill", target = "leader", for = "4s" }]
expect = { invariants = ["no_lost_ack"] }
"#;

fn check(name: &str, outcome: &str) -> Value {
    json!({"check": name, "outcome": outcome, "summary": "", "violations": [], "more": 0})
}

/// A run that passed, with other values for some fields.
fn folder(changes: Value) -> TempDir {
    let mut run = json!({
        "name": "leader-loss", "seed": 1, "topology": "demo", "versions": {}, "command": "",
        "began_at": "2026-12-21T12:00:00Z", "length_ms": 20_000, "steady_ms": 1_000,
        "samples": [], "leader_terms": [], "objective_ppm": 999_000,
        "load": {"offered": 0, "shed": 0, "lag_us": 0},
        "faults": [{"name": "process.kill", "target": "inventory-eu", "from_ms": 8_000, "to_ms": 12_000}],
        "recovery": recovery(Some(900)),
        "downtime": [{"kind": "kill", "faults": 1, "region": "eu", "region_ms": 900, "shop_ms": 0}],
        "rpo_ops": 0,
        "checks": [check("no_lost_ack", "pass"), check("recovered_in_time", "pass")],
        "experiment": EXPERIMENT,
    });
    let fields = run.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("run.json"), run.to_string()).unwrap();
    folder
}

fn recovery(rto_ms: Option<u64>) -> Value {
    json!({"outages": [], "faults": [{"fault": "process.kill inventory-eu", "rto_ms": rto_ms}]})
}

/// The exit code, and all that the command printed.
fn report(run: &TempDir, arguments: &[&str]) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_chaos"));
    let command = command.arg("report").arg(run.path()).args(arguments);
    let output = command.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), printed)
}

fn against_a_passed_run(changes: Value) -> (i32, String) {
    against(json!({}), changes)
}

fn against(before: Value, after: Value) -> (i32, String) {
    let before = folder(before);
    let before = before.path().to_str().unwrap();
    report(&folder(after), &["--against", before])
}

#[test]
fn an_earlier_run_keeps_what_it_has_proved() {
    let (code, printed) = report(&folder(json!({})), &[]);
    assert_eq!(code, 0, "{printed}");
    assert!(
        printed.contains("No acknowledged operation is lost."),
        "{printed}"
    );
}

#[test]
fn an_rpo_without_a_verdict_is_unknown() {
    for checks in [
        json!([check("no_lost_ack", "undecided")]),
        json!([check("no_lost_ack", "skipped")]),
        json!([check("no_oversell", "pass")]),
    ] {
        let run = folder(json!({"checks": checks}));
        let (_, printed) = report(&run, &[]);
        assert!(
            printed.contains("Whether an acknowledged operation is lost is unknown."),
            "{printed}"
        );
        let (_, printed) = report(&run, &["--output", "json"]);
        assert!(printed.contains(r#""rpo_ops":null"#), "{printed}");
    }
}

#[test]
fn figures_without_measurements_are_unknown() {
    let checks = [check("no_lost_ack", "undecided")];
    let changes = json!({"aborted": "interrupted", "recovery": recovery(None), "checks": checks});
    let run = Run::read(&folder(changes).path().join("run.json")).unwrap();
    let page = report::html(&run).unwrap();
    assert_eq!(
        page.matches("class=\"value\">unknown<").count(),
        10,
        "{page}"
    );
    for claim in ["0.0 ms", "never", "did not recover", "was not lost"] {
        assert!(!page.contains(claim), "{claim}: {page}");
    }
}

#[test]
fn a_skipped_safety_check_is_no_pass() {
    let checks = [check("no_oversell", "skipped"), check("money", "pass")];
    let run = folder(json!({"checks": checks}));
    let (code, printed) = report(&run, &[]);
    assert_eq!(code, 5, "{printed}");
    let xml = report::junit(&Run::read(&run.path().join("run.json")).unwrap());
    assert!(xml.contains("errors=\"1\""), "{xml}");
}

#[test]
fn an_earlier_run_that_was_never_steady_is_invalid() {
    let run = folder(json!({
        "steady_ms": null, "faults": [], "recovery": null, "invalid": "the shop was not steady",
        "checks": [check("no_lost_ack", "pass"), check("cart_changes", "fail")],
    }));
    let (code, printed) = report(&run, &[]);
    assert_eq!(code, 5, "{printed}");
    assert!(printed.contains("| cart_changes | waived"), "{printed}");
}

#[test]
fn a_recheck_judges_the_safety_that_an_earlier_run_left_out() {
    let run = folder(json!({}));
    let (_, printed) = report(&run, &[]);
    assert!(printed.contains("Not checked: no oversell,"), "{printed}");
    let line = |op: &str, qty: u64, call: u64| {
        json!({"client": 1, "op": op, "sku": "cup", "id": op, "qty": qty, "call": call,
            "ret": call + 1, "out": "ok", "value": null, "ver": null})
    };
    let history = format!("{}\n{}\n", line("receive", 5, 1), line("purchase", 6, 3));
    fs::write(run.path().join("history.jsonl"), history).unwrap();
    fs::write(run.path().join("shop.jsonl"), "").unwrap();
    let (code, printed) = report(&run, &["--recheck"]);
    assert_eq!(code, 4, "{printed}");
    assert!(printed.contains("Failed checks: no oversell"), "{printed}");
}

#[test]
fn a_comparison_warns_of_different_experiments() {
    let warns = |changes| against_a_passed_run(changes).1.contains("warning:");
    assert!(warns(json!({"name": "region-loss"})));
    assert!(warns(json!({"experiment": EXPERIMENT.replace("4s", "9s")})));
    let repeated = EXPERIMENT.replace("seed = 1", "seed = 2");
    assert!(!warns(json!({"experiment": repeated, "seed": 2})));
}

#[test]
fn a_new_failure_is_worse_whatever_was_before() {
    let failed = json!({"checks": [check("money", "fail"), check("shelf", "fail")]});
    for before in [
        json!([check("money", "fail")]),
        json!([check("money", "fail"), check("shelf", "undecided")]),
    ] {
        let (code, printed) = against(json!({"checks": before}), failed.clone());
        assert_eq!(code, 4, "{printed}");
    }
    assert_eq!(against(failed, json!({})).0, 0);
}

#[test]
fn a_folder_of_runs_becomes_one_page() {
    let quarter = tempfile::tempdir().unwrap();
    let add = |name: &str, changes| {
        fs::rename(folder(changes).keep(), quarter.path().join(name)).unwrap()
    };
    let signed_in =
        |to_ms| json!([{"task": "sign_in", "from_ms": 8_000, "to_ms": to_ms, "attempts": 3}]);
    add(
        "september",
        json!({"began_at": "2026-09-21T12:00:00Z", "trials": signed_in(12_000)}),
    );
    add(
        "other",
        json!({"name": "<cut>", "hypothesis": "us takes over", "versions": {"orders": "0.5.0"}}),
    );
    assert_eq!(report(&quarter, &[]).0, 0);

    add(
        "december",
        json!({"trials": signed_in(19_000), "operator": "ops"}),
    );
    let (code, printed) = report(&quarter, &[]);
    assert_eq!(code, 4, "{printed}");
    let page = fs::read_to_string(quarter.path().join("summary.html")).unwrap();
    for shown in [
        "11.0 s, worse</td><td>4.0 s</td>",
        "december/report.html",
        "<td>ops</td><td>unknown</td>",
        "Objective: us takes over.",
        "orders 0.5.0",
    ] {
        assert!(page.contains(shown), "{shown}: {page}");
    }
    assert!(!page.contains("<cut>"), "{page}");
}

#[test]
fn a_run_on_a_shop_that_is_down_tells_the_ci_server() {
    let out = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_chaos"));
    command
        .args(["run", "leader-loss", "--topology"])
        .arg(out.path().join("topology.json"));
    let output = command.arg("--out").arg(out.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let run = fs::read_dir(out.path()).unwrap().next().unwrap().unwrap();
    let xml = fs::read_to_string(run.path().join("junit.xml")).unwrap();
    assert!(
        xml.contains("errors=\"1\"") && xml.contains("does not run"),
        "{xml}"
    );
}

#[test]
fn a_slower_recovery_is_worse() {
    for (rto_ms, expected) in [(Some(800), 0), (Some(900), 0), (Some(1_000), 4), (None, 4)] {
        let (code, printed) = against_a_passed_run(json!({"recovery": recovery(rto_ms)}));
        assert_eq!(code, expected, "{printed}");
    }
}
