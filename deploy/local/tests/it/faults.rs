//! Injects faults into processes and links.

use fault_proxy::{Condition, Fault, MAX_LEASE, ProxyClient};
use serde_json::Value;
use test_support::{tools::succeed, until};

use crate::{
    running::{Running, text},
    stores::stores_agree,
};

pub(crate) fn link_proxy(running: &Running) -> ProxyClient {
    ProxyClient::new(
        &running.topology().links[0].control,
        running.control.token(),
    )
    .unwrap()
}

/// Sets a condition until it is healed.
pub(crate) async fn impair(
    proxy: &ProxyClient,
    id: &'static str,
    links: Vec<String>,
    condition: Condition,
) {
    let lease_ms = u64::try_from(MAX_LEASE.as_millis()).unwrap();
    let fault = Fault {
        links,
        condition,
        lease_ms,
    };
    proxy.set(id, &fault).await.unwrap();
}

/// A fault, its target and its parameters.
pub(crate) type Row = (&'static str, &'static str, &'static [&'static str]);

/// The number of active faults of processes and links.
pub(crate) fn active(running: &Running) -> usize {
    let output = running
        .chaos(&["status", "--output", "json"])
        .output()
        .unwrap();
    let said: Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {}", text(&output)));
    ["processes", "links"]
        .iter()
        .map(|of| said["faults"][of].as_array().unwrap().len())
        .sum()
}

/// Waits until every process runs and none is paused.
pub(crate) async fn all_run(running: &Running) {
    until("everything to run", async || {
        running
            .topology()
            .processes
            .iter()
            .all(|process| process.pid.is_some_and(|pid| state(pid) != Some('T')))
    })
    .await;
    assert_eq!(active(running), 0);
}

fn state(pid: u32) -> Option<char> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(") ").next()?.chars().next()
}

/// Injects one fault after the other. `chaos inject` fails if it does not see the effect.
pub(crate) async fn take_effect_and_heal(running: &Running, faults: &[Row]) {
    for (fault, target, parameters) in faults {
        let mut arguments = vec![
            "inject", *fault, "--target", *target, "--for", "100ms", "--seed", "7",
        ];
        parameters
            .iter()
            .for_each(|parameter| arguments.extend(["--set", parameter]));
        running.leader().await;
        succeed(&mut running.chaos(&arguments));
        all_run(running).await;
    }
    stores_agree(running).await;
}
