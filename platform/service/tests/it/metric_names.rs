//! Dashboards, alerts and guides name metrics and runbooks that exist.

use std::{collections::HashSet, path::Path, process::Command};

/// Metrics start with the name of their service or protocol.
const METRIC: &str =
    "(accounts|background|catalog|edge|http|inventory|notifications|orders|tls)_[a-z0-9_]+";

/// Folders and guides with queries or tables of metrics.
const GUIDES: [&str; 5] = [
    // Its examples name parameters of an experiment, which look like metrics.
    "--exclude=experiments.md",
    "deploy/observability",
    "docs/runbooks",
    "docs/operate",
    "docs/develop/events.md",
];

/// Returns all matches in files of the repository.
fn grep(pattern: &str, places: &[&str]) -> Vec<String> {
    let mut grep = Command::new("grep");
    grep.args([
        "-rhoE",
        "--exclude-dir=target",
        "--exclude-dir=tests",
        "--exclude-dir=.git",
        "-e",
        pattern,
    ])
    .args(places);
    let found = grep
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."))
        .output()
        .unwrap();
    String::from_utf8(found.stdout)
        .unwrap()
        .lines()
        .map(str::to_owned)
        .collect()
}

#[test]
fn dashboards_alerts_and_guides_name_what_exists() {
    let known: HashSet<String> = grep(&format!("\"{METRIC}\""), &["--include=*.rs", "."])
        .into_iter()
        .collect();
    let named = grep(&format!(r"\b{METRIC}"), &GUIDES);
    assert!(named.len() > 200, "grep found only {}", named.len());
    for name in named {
        let metric = ["_bucket", "_sum", "_count"]
            .iter()
            .find_map(|ending| name.strip_suffix(ending))
            .unwrap_or(&name);
        assert!(
            known.contains(&format!("\"{metric}\"")),
            "no service has the metric {name}"
        );
    }
    let alerts = grep("- alert:", &["deploy/observability/rules"]);
    let runbooks = grep("docs/runbooks/.*", &["deploy/observability/rules"]);
    assert_eq!(alerts.len(), runbooks.len(), "each alert has a runbook");
    for runbook in runbooks {
        assert!(
            Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("../..")
                .join(&runbook)
                .is_file(),
            "{runbook} does not exist"
        );
    }
}

/// Operators have dashboards and alerts of their own.
#[test]
fn each_released_metric_still_exists() {
    let known: HashSet<String> = grep("\"[a-z0-9_]+\"", &["--include=*.rs", "."])
        .into_iter()
        .collect();
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/contract");
    let mut compared = 0;
    for release in std::fs::read_dir(releases).unwrap().flatten() {
        let Ok(names) = std::fs::read_to_string(release.path().join("metrics.txt")) else {
            continue;
        };
        for name in names.lines() {
            assert!(known.contains(&format!("\"{name}\"")), "{name} is gone");
            compared += 1;
        }
    }
    assert!(compared > 0);
}
