//! Verifies that a fault took effect: it checks the state of processes, connects over links, and
//! makes nodes write a log entry. It also compares with the state before the fault.

mod disk;
mod site;
mod traffic;

use std::{collections::BTreeMap, fs, time::Duration};

use deploy_api::{Process, ProcessFault};
use fault_proxy::Condition;
use futures_util::future::join_all;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::{
    admin::{decided_without, prompt_view},
    injector::Injector,
    plan::{Action, LinkCondition},
    probe::{ProbeResult, probe},
};

/// Limit for the number of probed links.
const MAX_PROBED_LINKS: usize = 6;

/// Time limit for a response, far above the longest round trip.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// A pause lasts until it is verified, so the probe of a suspended process is short.
const PAUSED_PROBE_TIMEOUT: Duration = Duration::from_millis(200);

/// Round trips of a probe: the handshake, and the end of both sides.
const ROUND_TRIPS: u32 = 2;

/// Probes of each link. Only the fastest counts.
const PROBES: u32 = 3;

/// Most probes before a fault. A moment in which the machine is busy must not look like a slow
/// link.
const PROBES_BEFORE: u32 = 30;

/// Time limit for a fault to take effect.
const EFFECT_WITHIN: Duration = Duration::from_secs(15);

/// Pause between two checks of a slow effect, and of a fast one.
const SLOW_POLL: Duration = Duration::from_millis(100);
const FAST_POLL: Duration = Duration::from_millis(5);

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "proof", content = "reason")]
pub enum Proof {
    /// The fault had this effect.
    Verified(String),
    /// No effect was seen, so the run proves nothing.
    NotObserved(String),
    /// The fault had this effect, and the shop did not react as it must.
    Mishandled(String),
}

impl Proof {
    /// `None` if no effect was seen.
    pub fn effect(&self) -> Option<&str> {
        match self {
            Self::Verified(effect) | Self::Mishandled(effect) => Some(effect),
            Self::NotObserved(_) => None,
        }
    }
}

/// A link that answered a probe before the fault.
struct ProbedLink {
    name: String,
    address: String,
    /// The condition that the fault adds.
    condition: Condition,
    /// The round trip without faults.
    length: Duration,
    took: Duration,
}

/// The state before the fault.
pub(super) struct Baseline {
    pids: BTreeMap<String, Option<u32>>,
    leader: Option<(String, u64)>,
    /// Some of the fault's links, if they answered a probe.
    answered: Vec<ProbedLink>,
}

async fn leader(injector: &Injector) -> Option<(String, u64)> {
    let view = prompt_view(injector.admin(), &injector.topology().await.ok()?).await?;
    Some((view.leader?.address, view.term))
}

impl Baseline {
    pub(super) async fn take(injector: &Injector, action: &Action) -> anyhow::Result<Self> {
        let topology = injector.topology().await?;
        let pids = topology
            .processes
            .iter()
            .map(|process| (process.name.clone(), process.pid))
            .collect();
        let mut answered = Vec::new();
        if let Action::Links(conditions) = action {
            let probes = select_links(conditions)
                .into_iter()
                .filter_map(|(name, condition)| {
                    let link = topology.links.iter().find(|link| link.name == name)?;
                    Some((
                        name,
                        link.address.clone(),
                        condition,
                        Duration::from_millis(link.round_trip_ms),
                    ))
                });
            let probes = probes.map(async |(name, address, condition, length)| {
                // Only a fault that adds latency is compared with the time before.
                let fast = match condition.round_trip() {
                    Duration::ZERO => Duration::MAX,
                    added => length + added,
                };
                match fastest_probe(&address, PROBE_TIMEOUT, PROBES_BEFORE, fast).await {
                    ProbeResult::Answer(took) => Some(ProbedLink {
                        name,
                        address,
                        condition,
                        length,
                        took,
                    }),
                    _ => None,
                }
            });
            answered.extend(join_all(probes).await.into_iter().flatten());
        }
        let leader = match action {
            Action::Transfer { .. } => leader(injector).await,
            _ => None,
        };
        Ok(Self {
            pids,
            leader,
            answered,
        })
    }

    fn pid(&self, name: &str) -> Option<u32> {
        self.pids.get(name).copied().flatten()
    }
}

/// Selects a few links from each condition.
fn select_links(conditions: &[LinkCondition]) -> Vec<(String, Condition)> {
    let each = MAX_PROBED_LINKS.div_ceil(conditions.len().max(1));
    let of = |of: &LinkCondition| {
        let step = of.links.len().div_ceil(each).max(1);
        of.links
            .iter()
            .step_by(step)
            .map(|name| (name.clone(), of.condition))
            .collect::<Vec<_>>()
    };
    conditions.iter().flat_map(of).collect()
}

pub(super) async fn prove(
    injector: &Injector,
    (id, action): (&str, &Action),
    before: &Baseline,
) -> anyhow::Result<Proof> {
    match action {
        Action::Commands(script) => site::verify(injector, id, script).await,
        Action::Links(conditions) => links(injector, conditions, before).await,
        Action::Transfer { to } => transferred(injector, to, before).await,
        Action::Restart { processes } => {
            let topology = injector.topology().await?;
            let is_restarted = |name: &String| {
                let pid = topology.process(name).and_then(|process| process.pid);
                pid.is_some() && pid != before.pid(name)
            };
            Ok(all(processes, is_restarted, "restarted"))
        }
        Action::Processes { processes, fault } => {
            let topology = injector.topology().await?;
            let targets: Vec<&Process> = processes
                .iter()
                .filter_map(|name| topology.process(name))
                .collect();
            check_processes(injector, id, &targets, *fault, before).await
        }
    }
}

/// Returns `Verified` if `is_so` is true for every process.
fn all(names: &[String], is_so: impl Fn(&String) -> bool, what: &str) -> Proof {
    match names.iter().find(|name| !is_so(name)) {
        None => Proof::Verified(format!("{}: {what}", names.join(", "))),
        Some(other) => Proof::NotObserved(format!("{other}: not {what}")),
    }
}

async fn check_processes(
    injector: &Injector,
    id: &str,
    targets: &[&Process],
    fault: ProcessFault,
    before: &Baseline,
) -> anyhow::Result<Proof> {
    let mut seen = Vec::new();
    for process in targets {
        let observation = match fault {
            ProcessFault::Clock { .. }
            | ProcessFault::DiskFull
            | ProcessFault::SyncFails
            | ProcessFault::SlowDisk { .. } => {
                return disk::was_hit(injector, id, targets, fault).await;
            }
            ProcessFault::Corrupt(_) => return disk::refuses_damage(injector, id, process).await,
            ProcessFault::Down | ProcessFault::Stopped | ProcessFault::PowerCut => {
                is_gone(process, before).await
            }
            ProcessFault::Demoted => has_no_vote(injector, process).await?,
            // Another fault keeps it down.
            _ if before.pid(&process.name).is_none() => continue,
            ProcessFault::Paused => is_paused(process).await,
            ProcessFault::Slow { .. } => is_slow(process.pid).await,
            ProcessFault::SlowStart { .. } => {
                starts_slowly(injector, &process.name, before).await?
            }
        };
        match observation {
            Ok(what) => seen.push(format!("{}: {what}", process.name)),
            Err(why) => return Ok(Proof::NotObserved(format!("{}: {why}", process.name))),
        }
    }
    if fault == ProcessFault::PowerCut {
        seen.extend(disk::effects(injector, id).await?);
    }
    Ok(match seen.is_empty() {
        true => Proof::NotObserved("none of the processes runs".to_owned()),
        false => Proof::Verified(seen.join("; ")),
    })
}

type Observation = Result<String, String>;

async fn is_gone(process: &Process, before: &Baseline) -> Observation {
    let Some(was) = before.pid(&process.name).or(process.pid) else {
        return Ok("it stays down".to_owned());
    };
    if deploy_api::started(was).is_some() {
        return Err(format!("process {was} still runs"));
    }
    // Child processes with the same socket, such as those of PostgreSQL, end a moment after their
    // parent.
    let began = Instant::now();
    loop {
        match probe(&process.http, PROBE_TIMEOUT).await {
            ProbeResult::Refused => {
                return Ok(format!(
                    "process {was} has ended, and {} refuses connections",
                    process.http
                ));
            }
            result if began.elapsed() > EFFECT_WITHIN => {
                return Err(format!("a probe of its port returned {result:?}"));
            }
            _ => sleep(FAST_POLL).await,
        }
    }
}

/// The process state in proc_pid_stat(5). `T` means stopped.
pub(super) fn state(pid: u32) -> Option<char> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(") ").next()?.chars().next()
}

async fn is_paused(process: &Process) -> Observation {
    let pid = process.pid.ok_or("it does not run")?;
    // A thread of a busy process stops when it runs next.
    let began = Instant::now();
    let mut seen = state(pid);
    while seen != Some('T') && began.elapsed() < EFFECT_WITHIN {
        sleep(FAST_POLL).await;
        seen = state(pid);
    }
    if seen != Some('T') {
        return Err(format!("process {pid} is in state {seen:?}"));
    }
    match probe(&process.http, PAUSED_PROBE_TIMEOUT).await {
        ProbeResult::Silence => Ok(format!(
            "process {pid} is suspended; {} accepts connections, but does not respond",
            process.http
        )),
        result => Err(format!("a probe of its port returned {result:?}")),
    }
}

async fn is_slow(pid: Option<u32>) -> Observation {
    let pid = pid.ok_or("it does not run")?;
    let began = Instant::now();
    let mut stopped = 0_u32;
    let mut running = 0_u32;
    while began.elapsed() < EFFECT_WITHIN {
        *if state(pid) == Some('T') {
            &mut stopped
        } else {
            &mut running
        } += 1;
        if stopped > 0 && running > 0 {
            return Ok(format!("process {pid} is suspended and resumed repeatedly"));
        }
        sleep(FAST_POLL).await;
    }
    Err(format!(
        "process {pid} was suspended in {stopped} of {} checks",
        stopped + running
    ))
}

async fn starts_slowly(
    injector: &Injector,
    name: &str,
    before: &Baseline,
) -> anyhow::Result<Observation> {
    let began = Instant::now();
    while began.elapsed() < EFFECT_WITHIN {
        let pid = injector
            .topology()
            .await?
            .process(name)
            .and_then(|process| process.pid);
        if pid.is_some() && pid != before.pid(name) {
            return Ok(is_slow(pid).await);
        }
        sleep(SLOW_POLL).await;
    }
    Ok(Err("it did not start again".to_owned()))
}

async fn has_no_vote(injector: &Injector, process: &Process) -> anyhow::Result<Observation> {
    let began = Instant::now();
    let mut last = String::new();
    while began.elapsed() < EFFECT_WITHIN {
        match decided_without(injector.admin(), &process.http).await {
            Ok((index, voters)) => {
                return Ok(Ok(format!(
                    "{voters} other voters committed entry {index} without it"
                )));
            }
            Err(error) => last = format!("{error:#}"),
        }
        sleep(SLOW_POLL).await;
    }
    // The launcher may know why the membership has not changed.
    let (active, _) = injector.active().await?;
    let refused = active
        .into_iter()
        .find(|fault| fault.processes.contains(&process.name))
        .and_then(|fault| fault.reason);
    Ok(Err(refused.map_or(last.clone(), |refused| {
        format!("{last}: {refused}")
    })))
}

async fn transferred(injector: &Injector, to: &str, before: &Baseline) -> anyhow::Result<Proof> {
    let began = Instant::now();
    let mut last = None;
    while began.elapsed() < EFFECT_WITHIN {
        let topology = injector.topology().await?;
        let wanted = topology.process(to).map(|process| process.http.clone());
        last = leader(injector).await;
        let now = last.as_ref().map(|(_, term)| *term);
        let was = before.leader.as_ref().map(|(_, term)| *term);
        if wanted.is_some()
            && last.as_ref().map(|(address, _)| address) == wanted.as_ref()
            && now > was
        {
            return Ok(Proof::Verified(format!(
                "{to} leads in term {}",
                now.unwrap_or_default()
            )));
        }
        sleep(SLOW_POLL).await;
    }
    Ok(Proof::NotObserved(format!(
        "the leader is {last:?}, and was {:?} before",
        before.leader
    )))
}

async fn links(
    injector: &Injector,
    conditions: &[LinkCondition],
    before: &Baseline,
) -> anyhow::Result<Proof> {
    if conditions
        .iter()
        .any(|of| traffic::is_limited(&of.condition))
    {
        return traffic::verify_limit(injector, conditions).await;
    }
    if conditions
        .iter()
        .any(|of| of.condition.forward.loss_percent > 0)
    {
        return traffic::verify_loss(injector, conditions).await;
    }
    if before.answered.is_empty() {
        return Ok(Proof::NotObserved(
            "none of the links answered before the fault, so its effect cannot be verified"
                .to_owned(),
        ));
    }
    let probes = before.answered.iter().map(async |link| {
        let limit = PROBE_TIMEOUT + ROUND_TRIPS * (link.length + link.condition.round_trip());
        let mut result = fastest_probe(&link.address, limit, PROBES, Duration::ZERO).await;
        if link.condition.refuse && result == ProbeResult::Reset {
            // The connection was in the queue of the port while that closed.
            result = probe(&link.address, limit).await;
        }
        check_link(result, link)
            .map(|what| format!("{} {what}", link.name))
            .map_err(|why| format!("{} {why}", link.name))
    });
    let seen: Result<Vec<String>, String> = join_all(probes).await.into_iter().collect();
    Ok(seen.map_or_else(Proof::NotObserved, |seen| Proof::Verified(seen.join("; "))))
}

/// The fastest of several probes, or the first one below `fast`. A busy machine can delay a
/// response, but never speed it up.
async fn fastest_probe(address: &str, limit: Duration, probes: u32, fast: Duration) -> ProbeResult {
    let mut best = probe(address, limit).await;
    for _ in 1..probes {
        let ProbeResult::Answer(took) = best else {
            return best;
        };
        if took < fast {
            break;
        }
        let ProbeResult::Answer(again) = probe(address, limit).await else {
            return best;
        };
        best = ProbeResult::Answer(took.min(again));
    }
    best
}

/// Checks whether the result of a probe matches the link's condition.
fn check_link(result: ProbeResult, link: &ProbedLink) -> Observation {
    let ProbedLink {
        condition,
        length,
        took: before,
        ..
    } = link;
    let is_disconnected = !condition.connects();
    // The end of the client's side may arrive with the handshake, but the response needs another
    // round trip.
    let at_least = *length + condition.round_trip();
    match result {
        ProbeResult::Refused if condition.refuse => Ok("refuses connections".to_owned()),
        ProbeResult::Reset if condition.reset => Ok("resets connections".to_owned()),
        ProbeResult::Silence if is_disconnected => {
            Ok("accepts connections, but does not respond".to_owned())
        }
        ProbeResult::Answer(took)
            if !is_disconnected
                && !condition.reset
                && !condition.refuse
                && took >= at_least
                && *before < at_least =>
        {
            Ok(format!(
                "answers in {took:.0?}, and took {before:.0?} before"
            ))
        }
        result => Err(format!(
            "returned {result:?}, and answered in {before:.0?} before the fault"
        )),
    }
}

#[cfg(test)]
mod tests {
    use fault_proxy::Impairment;

    use super::*;

    fn link(condition: Condition) -> ProbedLink {
        let name = "a>b".to_owned();
        let address = String::new();
        ProbedLink {
            name,
            address,
            condition,
            length: Duration::from_millis(20),
            took: Duration::from_millis(41),
        }
    }

    #[test]
    fn a_link_that_answers_as_before_shows_no_effect() {
        let as_before = ProbeResult::Answer(Duration::from_millis(43));
        let late = |millis: u64| {
            Condition::both_ways(Impairment {
                latency_us: millis * 500,
                ..Impairment::default()
            })
        };
        let disconnected = Condition {
            forward: Impairment {
                black_hole: true,
                ..Impairment::default()
            },
            ..Condition::default()
        };
        let reset = Condition {
            reset: true,
            ..Condition::default()
        };
        let refuse = Condition {
            refuse: true,
            ..Condition::default()
        };
        for condition in [late(50), disconnected, reset, refuse] {
            assert!(
                check_link(as_before, &link(condition)).is_err(),
                "{condition:?}"
            );
        }
        assert!(
            check_link(
                ProbeResult::Answer(Duration::from_millis(71)),
                &link(late(50))
            )
            .is_ok()
        );
        assert!(
            check_link(
                ProbeResult::Answer(Duration::from_millis(69)),
                &link(late(50))
            )
            .is_err(),
            "a response takes at least 20 + 50 ms"
        );
        let slow_before = ProbedLink {
            took: Duration::from_millis(150),
            ..link(late(50))
        };
        assert!(
            check_link(
                ProbeResult::Answer(Duration::from_millis(151)),
                &slow_before
            )
            .is_err(),
            "it was as slow before"
        );
        assert!(
            check_link(ProbeResult::Silence, &link(disconnected)).is_ok()
                && check_link(ProbeResult::Reset, &link(reset)).is_ok()
        );
        assert!(
            check_link(ProbeResult::Refused, &link(refuse)).is_ok()
                && check_link(ProbeResult::Refused, &link(disconnected)).is_err()
        );
        assert!(check_link(ProbeResult::Silence, &link(late(50))).is_err());
    }
}
