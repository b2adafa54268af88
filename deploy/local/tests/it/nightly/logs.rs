//! During an outage, the logs say once what fails, and metrics count the attempts.

use std::{collections::BTreeMap, fs, path::Path};

use deploy::Spec;
use deploy_api::ProcessKind;
use serde_json::Value;
use test_support::until;

use crate::running::Running;

/// Several workers of a process can write the same line.
const MOST_REPEATS: u64 = 8;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_process_repeats_a_line_while_others_are_down() {
    let running = Running::of(Spec::read(Some(Path::new("one-region"))).unwrap()).await;
    let processes = running.topology().processes;
    let lost = [
        ProcessKind::Postgres,
        ProcessKind::Redis,
        ProcessKind::Inventory,
        ProcessKind::Accounts,
    ];
    let (lost, left): (Vec<_>, Vec<_>) = processes
        .into_iter()
        .partition(|process| lost.contains(&process.kind));
    let log = |name: &str| {
        let file = running
            .file
            .with_file_name("logs")
            .join(format!("{name}.log"));
        fs::read_to_string(file).unwrap()
    };
    let before: Vec<usize> = left.iter().map(|one| log(&one.name).len()).collect();
    let names = lost.into_iter().map(|process| process.name);
    running.kill_all(names.collect()).await;

    let notifications = left
        .iter()
        .find(|process| process.kind == ProcessKind::Notifications);
    let name = &notifications.unwrap().name;
    until("many failed attempts", async || {
        let failures = "background_failures_total{work=\"events\"}";
        running.counter(name, failures).await > MOST_REPEATS
    })
    .await;
    let mut counts: BTreeMap<(&str, String), u64> = BTreeMap::new();
    for (process, before) in left.iter().zip(before) {
        for line in log(&process.name)[before..].lines() {
            let line: Value = serde_json::from_str(line).unwrap_or_default();
            // sqlx writes a line for each broken connection.
            let is_of_sqlx = line["target"]
                .as_str()
                .is_some_and(|of| of.starts_with("sqlx"));
            if is_of_sqlx {
                continue;
            }
            let key = (
                process.name.as_str(),
                format!("{} {}", line["message"], line["route"]),
            );
            *counts.entry(key).or_default() += 1;
        }
    }
    assert!(counts.len() > 3, "{counts:#?}");
    counts.retain(|_, count| *count > MOST_REPEATS);
    assert!(counts.is_empty(), "{counts:#?}");
}
