//! During an outage, the logs say once what fails, and metrics count the attempts.

use std::{collections::BTreeMap, fs, path::Path};

use deploy::Spec;
use deploy_api::ProcessKind;
use serde_json::Value;

use crate::running::{Running, eventually};

/// Several workers of a process can write the same line.
const MOST_REPEATS: usize = 8;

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
    let admin = notifications.unwrap().admin.as_ref().unwrap();
    eventually("many failed attempts", async || {
        let metrics = reqwest::get(format!("http://{admin}/metrics")).await.ok()?;
        let metrics = metrics.text().await.ok()?;
        let (_, rest) = metrics.split_once("background_failures_total{work=\"events\"} ")?;
        let attempts: usize = rest.lines().next()?.parse().ok()?;
        (attempts > MOST_REPEATS).then_some(())
    })
    .await;
    let mut counts: BTreeMap<(&str, String), usize> = BTreeMap::new();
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
