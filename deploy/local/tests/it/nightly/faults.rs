//! Every fault of `chaos`, and what heals it when the program that injected it ends.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use deploy::Spec;
use inventory_api::Member;
use storefront_types::CallContext;
use test_support::{eventually, until};
use uuid::Uuid;

use crate::{
    faults::{Row, active, all_run, take_effect_and_heal},
    running::{Running, text},
    stores::stores_agree,
};

async fn start() -> Running {
    let file = Path::new(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/topologies/one-store.toml"
    ));
    Running::of(
        Spec::read(Some(file))
            .unwrap()
            .with_links()
            .with_fault_points(),
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_fault_takes_effect_and_heals() {
    let running = start().await;
    let faults: [Row; 31] = [
        ("process.kill", "redis", &[]),
        ("process.stop", "leader", &[]),
        ("process.pause", "postgres", &[]),
        ("process.slow", "edge:eu", &["stopped_percent=60"]),
        ("process.slow-start", "orders", &["stopped_percent=50"]),
        ("process.rolling-restart", "inventory", &[]),
        ("partition.isolate", "random(follower)", &[]),
        ("partition.one-way", "leader", &[]),
        ("partition.halves", "leader", &[]),
        ("partition.bridge", "leader", &[]),
        ("link.latency", "orders", &["latency=40ms", "jitter=10ms"]),
        ("link.bandwidth", "inventory", &["bytes_per_s=20000"]),
        ("link.black-hole", "catalog", &[]),
        ("link.reset", "orders", &[]),
        ("link.refuse", "redis", &[]),
        ("clock.skew", "random(follower)", &["offset=-2m"]),
        ("disk.full", "random(follower)", &[]),
        ("disk.sync-fails", "leader", &[]),
        ("link.loss", "leader", &["loss_percent=30"]),
        ("clock.skew", "orders", &["offset=20m"]),
        ("clock.skew", "postgres", &["offset=-2m"]),
        ("clock.skew", "redis", &["offset=2m"]),
        ("disk.slow", "leader", &["latency=300ms"]),
        ("disk.slow", "postgres", &["latency=300ms"]),
        ("disk.full", "postgres", &[]),
        ("disk.power-cut", "everything", &[]),
        ("disk.corrupt", "leader", &["damage=flip"]),
        ("disk.corrupt", "random(follower)", &["damage=cut"]),
        ("disk.corrupt", "leader", &["damage=delete"]),
        ("member.demote", "leader", &[]),
        ("leader.transfer", "random(follower)", &[]),
    ];
    take_effect_and_heal(&running, &faults).await;
}

/// Starts `chaos` with a fault, and returns when the fault is active. The program still runs.
async fn injected(running: &Running, arguments: &[&str]) -> Child {
    let child = running
        .chaos(arguments)
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    eventually("the fault", async || (active(running) == 1).then_some(())).await;
    child
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn faults_heal_even_if_the_tool_is_killed() {
    let running = start().await;
    let pause = [
        "inject",
        "process.pause",
        "--target",
        "redis",
        "--for",
        "10m",
        "--lease",
        "2s",
    ];
    let cut = [
        "inject",
        "partition.isolate",
        "--target",
        "follower",
        "--for",
        "10m",
        "--lease",
        "2s",
    ];
    let down = [
        "inject",
        "process.kill",
        "--target",
        "orders",
        "--for",
        "10m",
        "--lease",
        "2s",
    ];
    for fault in [&pause, &cut, &down] {
        let mut tool = injected(&running, fault).await;
        tool.kill().unwrap();
        tool.wait().unwrap();
        until("the lease to expire", async || active(&running) == 0).await;
        all_run(&running).await;
    }
    membership_heals(&running).await;
    for signal in ["-INT", "-TERM"] {
        let mut tool = injected(&running, &cut).await;
        assert!(
            Command::new("kill")
                .args([signal, &tool.id().to_string()])
                .status()
                .unwrap()
                .success()
        );
        assert!(
            tool.wait().unwrap().success(),
            "{signal}: the fault is still active"
        );
        all_run(&running).await;
    }
    let for_a_while = |fault: &[&'static str]| {
        fault
            .iter()
            .map(|word| if *word == "10m" { "20s" } else { *word })
            .collect::<Vec<_>>()
    };
    let mut tools = vec![injected(&running, &for_a_while(&pause)).await];
    tools.push(
        running
            .chaos(&for_a_while(&cut))
            .stdout(Stdio::null())
            .spawn()
            .unwrap(),
    );
    until("both faults", async || active(&running) == 2).await;
    for healed in ["Healed 2 faults", "No fault is active"] {
        let output = running.chaos(&["heal"]).output().unwrap();
        assert!(
            output.status.success() && text(&output).contains(healed),
            "{}",
            text(&output)
        );
    }
    all_run(&running).await;
    for mut tool in tools {
        assert_eq!(
            tool.wait().unwrap().code(),
            Some(5),
            "a fault that ended early proves nothing"
        );
    }
    refusals(&running);
    stores_agree(&running).await;
}

/// The names of the voters, according to the leader.
async fn voters(running: &Running) -> Option<Vec<String>> {
    let topology = running.topology();
    let client = topology.inventory().unwrap();
    let view = client
        .cluster(&CallContext::background(Uuid::new_v4()))
        .await
        .ok()?;
    let name = |member: &Member| {
        topology
            .processes
            .iter()
            .find(|process| process.http == member.address)
            .unwrap()
            .name
            .clone()
    };
    view.leader
        .as_ref()
        .map(|_| view.voters().map(name).collect())
}

async fn voters_are(running: &Running, count: usize) -> Vec<String> {
    eventually("the right number of voters", async || {
        voters(running).await.filter(|voters| voters.len() == count)
    })
    .await
}

/// A demoted node becomes a voter again after the tool was killed, even if there was no leader in
/// between.
async fn membership_heals(running: &Running) {
    let demote = [
        "inject",
        "member.demote",
        "--target",
        "random(follower)",
        "--for",
        "10m",
        "--lease",
        "2s",
    ];
    let mut tool = injected(running, &demote).await;
    let left = voters_are(running, 2).await;
    for (target, says) in [
        ("leader", "would have 1 voters"),
        ("random(follower)", "but it needs 2"),
        ("edge", "not an inventory node"),
    ] {
        let output = running
            .chaos(&["inject", "member.demote", "--target", target])
            .output()
            .unwrap();
        assert!(
            output.status.code() == Some(1) && text(&output).contains(says),
            "{target}: {}",
            text(&output)
        );
    }
    // Killing one of two voters stops all decisions, so the promotion must wait.
    let leader = running.leader().await;
    assert!(left.contains(&leader), "{leader} leads, but is not a voter");
    running.kill(&leader).await;
    tool.kill().unwrap();
    tool.wait().unwrap();
    until("the pending promotion", async || {
        let said = text(&running.chaos(&["status"]).output().unwrap());
        said.contains("promote-")
    })
    .await;
    running.start_process(&leader).await;
    voters_are(running, 3).await;
    until("the promotion", async || active(running) == 0).await;
    all_run(running).await;
}

/// Invalid faults are rejected with a reason.
fn refusals(running: &Running) {
    for (arguments, code, says) in [
        (
            &["inject", "process.sleep", "--target", "leader"][..],
            2,
            "process.pause",
        ),
        (
            &["inject", "process.kill", "--target", "edge:"],
            2,
            "invalid target",
        ),
        (
            &["inject", "process.kill", "--target", "edge:mars"],
            1,
            "no process matches",
        ),
        (
            &[
                "inject",
                "link.latency",
                "--target",
                "leader",
                "--set",
                "delay=3",
            ],
            2,
            "latency, jitter",
        ),
        (
            &[
                "inject",
                "process.kill",
                "--target",
                "leader",
                "--for",
                "10",
            ],
            2,
            "500ms, 10s, 5m or 1h",
        ),
        (
            &["inject", "disk.full", "--target", "edge"],
            1,
            "cannot have this fault",
        ),
        (
            &["inject", "disk.corrupt", "--target", "follower"],
            1,
            "only one of 3 or more inventory nodes",
        ),
        (
            &["inject", "partition.ring", "--target", "leader"],
            1,
            "needs 5 regions",
        ),
    ] {
        let output = running.chaos(arguments).output().unwrap();
        assert!(
            output.status.code() == Some(code) && text(&output).contains(says),
            "{arguments:?}: {}",
            text(&output)
        );
        assert_eq!(active(running), 0);
    }
}
