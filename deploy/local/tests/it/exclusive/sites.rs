//! `chaos` knows the shop only from a site file, and breaks it only through that file's commands.

use std::{
    collections::BTreeMap,
    io::{BufRead, BufReader},
    process::Stdio,
};

use serde_json::Value;
use test_support::eventually;

use crate::{running::Running, site::Site};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_site_shows_its_commands_and_refuses_faults_that_it_lacks() {
    let running = Running::exclusive().await;
    let site = Site::of(&running, &BTreeMap::new(), "");
    let before = running.topology();

    let mut planned = site.chaos("run region-loss --region ap --dry-run --output json");
    let planned: Value = serde_json::from_slice(&planned.output().unwrap().stdout).unwrap();
    let step = &planned["steps"][0];
    let instances = step["instances"].as_array().unwrap();
    assert!(instances.contains(&"redis-ap".into()), "{step}");
    assert_eq!(step["commands"]["verify"], r#"test ! -e "/proc/$PID""#);
    let shown = site.run("run leader-pause --dry-run", 0).await;
    assert!(shown.contains("kill -CONT"), "{shown}");

    for (arguments, why) in [
        (
            "run region-partition",
            "has only process.kill, process.pause",
        ),
        ("run clock-skew", "has only process.kill, process.pause"),
        ("run region-loss --region mars", "no process matches"),
    ] {
        let refused = site.run(arguments, 1).await;
        assert!(refused.contains("nothing ran"), "{refused}");
        assert!(refused.contains(why), "{refused}");
    }
    site.run("audit --name default", 2).await;
    assert_eq!(running.topology(), before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fault_of_a_site_is_verified_and_heals_when_chaos_is_killed() {
    let running = Running::exclusive().await;
    let site = Site::of(&running, &BTreeMap::new(), "");
    let pid = || running.topology().process("inventory-ap").unwrap().pid;
    let mut inject = site.chaos("inject process.kill --target inventory:ap --for 5m --lease 60s");
    let mut inject = inject.stdout(Stdio::piped()).spawn().unwrap();
    let mut printed = BufReader::new(inject.stdout.take().unwrap()).lines();
    let proof = printed.next().and_then(Result::ok).unwrap_or_default();
    let during = pid();
    inject.kill().unwrap();
    inject.wait().unwrap();

    assert!(proof.contains("inventory-ap does not respond"), "{proof}");
    assert_eq!(during, None);
    eventually("the node to return", async || pid()).await;
    site.run("heal", 0).await;
    let healed = site.run("heal", 0).await;
    assert!(healed.contains("No fault is active"), "{healed}");
}
