//! Records what happens to the shop during a run, whoever causes it: faults, changes of PostgreSQL's
//! primary, and alarms.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    path::Path,
    time::Duration,
};

use deploy_api::Topology;
use storefront_failover::{Overview, Report, ShopProblem};
use tokio::{sync::watch, time::sleep};

use super::step::{Event, StepRunner};
use crate::{
    fault::{Announcement, Snapshot, describe, health, primary},
    run::{Alarm, Fault, Primary},
};

/// Announcements are files, and cheap to read.
const ANNOUNCEMENT_INTERVAL: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The names of faults that nobody has announced.
pub(super) const DOWN: &str = "process.down";
const DRAINED: &str = "region.drained";

#[derive(Default)]
pub(super) struct Observed {
    /// Those that other programs have announced, by id and begin.
    announced: BTreeMap<String, Fault>,
    noticed: Vec<Fault>,
    pub(super) primaries: Vec<Primary>,
    pub(super) alarms: Option<Vec<Alarm>>,
}

impl Observed {
    /// The faults that the run has not injected.
    pub(super) fn faults(&self) -> impl Iterator<Item = Fault> {
        let all = self.announced.values().chain(&self.noticed);
        all.map(|fault| Fault {
            is_outside: true,
            ..fault.clone()
        })
    }

    /// Never returns. Sends the faults that are active at each disturbance: the begin of a fault, or
    /// the loss of the primary.
    pub(super) async fn follow(
        &mut self,
        runner: &StepRunner<'_>,
        state_file: &Path,
        disturbed: &watch::Sender<Vec<Fault>>,
    ) -> Infallible {
        let polls = async {
            let http = reqwest::Client::new();
            let mut before = None;
            loop {
                if let Some(now) = Look::at(runner, &http).await {
                    let at_ms = runner.now_ms();
                    let has_lost_primary = now.note_primary(&mut self.primaries, at_ms);
                    let known = self.noticed.len();
                    if let Some(before) = &before {
                        now.note_faults(before, &mut self.noticed, runner);
                    }
                    if has_lost_primary || self.noticed.len() > known {
                        disturbed.send_modify(|_| {});
                    }
                    if !now.reports.is_empty() || self.alarms.is_some() {
                        let problems = health::shop_problems(&now.reports, state_file);
                        note_alarms(self.alarms.get_or_insert_default(), &problems, at_ms);
                    }
                    before = Some(now);
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            never = follow_announcements(runner, &mut self.announced, disturbed) => never,
            never = polls => never,
        }
    }
}

async fn follow_announcements(
    runner: &StepRunner<'_>,
    outside: &mut BTreeMap<String, Fault>,
    disturbed: &watch::Sender<Vec<Fault>>,
) -> Infallible {
    let key = |of: &Announcement| format!("{} {:?}", of.id, of.began);
    let mut known = BTreeSet::new();
    loop {
        let mut active = runner.injector.announced();
        // A power cut is announced ahead.
        active.retain(|announcement| announcement.began.elapsed().is_ok());
        let now_ms = runner.now_ms();
        for announcement in active.iter().filter(|of| !of.is_own()) {
            let fault = outside.entry(key(announcement)).or_insert_with(|| {
                (runner.tell)(&Event::Outside {
                    what: announcement.fault.label(),
                });
                let age_ms = announcement.began.elapsed().unwrap_or_default().as_millis();
                Fault {
                    from_ms: now_ms.saturating_sub(age_ms.try_into().unwrap_or(u64::MAX)),
                    ..announcement.fault.clone()
                }
            });
            fault.proof.clone_from(&announcement.fault.proof);
        }
        let keys = BTreeSet::from_iter(active.iter().map(key));
        for (_, fault) in outside.iter_mut().filter(|(key, _)| !keys.contains(*key)) {
            fault.to_ms.get_or_insert(now_ms);
        }
        disturbed.send_if_modified(|faults| {
            *faults = active.into_iter().map(|of| of.fault).collect();
            !keys.is_subset(&known)
        });
        known = keys;
        sleep(ANNOUNCEMENT_INTERVAL).await;
    }
}

/// The shop at one time.
struct Look {
    at_ms: u64,
    topology: Topology,
    /// The targets of announced faults, just before and after the topology was read.
    faulty: BTreeSet<String>,
    reports: Vec<Report>,
    /// The outer `None`: it is unknown.
    primary: Option<Option<String>>,
}

impl Look {
    async fn at(runner: &StepRunner<'_>, http: &reqwest::Client) -> Option<Self> {
        let injector = runner.injector;
        let mut announced = injector.announced();
        let topology = injector.topology().await.ok()?;
        let at_ms = runner.now_ms();
        announced.extend(injector.announced());
        let faulty = announced.iter().flat_map(|of| of.fault.targets());
        let reports = health::reports(http, &topology).await;
        let primary = match (injector.site(), Overview::of(&reports)) {
            // A site file has no addresses at which to ask PostgreSQL.
            (Some(_), seen) if seen.has_database => seen.primary.map(Some),
            (Some(_), _) => (!reports.is_empty()).then_some(None),
            (None, _) => match primary::find(&topology).await {
                // One slow response of Patroni is no failover.
                None => Some(primary::find(&topology).await),
                found => Some(found),
            },
        };
        Some(Self {
            at_ms,
            faulty: faulty.map(str::to_owned).collect(),
            topology,
            reports,
            primary,
        })
    }

    /// Returns true if the shop has just lost its primary.
    fn note_primary(&self, seen: &mut Vec<Primary>, at_ms: u64) -> bool {
        let is_new =
            |primary: &Option<String>| seen.last().is_none_or(|last| last.primary != *primary);
        let Some(primary) = self.primary.clone().filter(is_new) else {
            return false;
        };
        let had_one = seen.last().is_some_and(|last| last.primary.is_some());
        seen.push(Primary { at_ms, primary });
        had_one
    }

    fn runs(&self, name: &str) -> bool {
        self.topology
            .process(name)
            .is_some_and(|process| process.pid.is_some())
    }

    fn is_drained(&self, process: &str) -> bool {
        let region = self.topology.process(process).map(|of| of.region.as_str());
        region.is_some_and(|region| storefront_failover::is_drained(&self.reports, region))
    }

    /// Notes the faults that only their effect gives away. They began after the look `before`.
    fn note_faults(&self, before: &Self, faults: &mut Vec<Fault>, runner: &StepRunner<'_>) {
        let has = |look: &Self, fault: &str, name: &str| match fault {
            DOWN => !look.runs(name),
            _ => look.is_drained(name),
        };
        for fault in faults.iter_mut().filter(|fault| fault.to_ms.is_none()) {
            let is_known = fault.name == DOWN || !self.reports.is_empty();
            if is_known && !fault.targets().any(|name| has(self, &fault.name, name)) {
                fault.to_ms = Some(self.at_ms);
            }
        }
        for kind in [DOWN, DRAINED] {
            let is_new = |name: &String| {
                let is_announced = kind == DOWN && self.faulty.contains(name);
                let is_noted = faults.iter().any(|of| {
                    of.name == kind && of.to_ms.is_none() && of.targets().any(|of| of == name)
                });
                has(self, kind, name) && !has(before, kind, name) && !is_announced && !is_noted
            };
            let names = self.topology.processes.iter().map(|of| of.name.clone());
            let names = Vec::from_iter(names.filter(is_new));
            if !names.is_empty() {
                let fault = describe(kind, &names, &Snapshot::of(self.topology.clone(), None));
                (runner.tell)(&Event::Outside {
                    what: fault.label(),
                });
                faults.push(Fault {
                    from_ms: before.at_ms,
                    ..fault
                });
            }
        }
    }
}

fn note_alarms(alarms: &mut Vec<Alarm>, problems: &[ShopProblem], at_ms: u64) {
    for alarm in alarms.iter_mut().filter(|alarm| alarm.to_ms.is_none()) {
        alarm.to_ms = problems
            .iter()
            .all(|of| of.code != alarm.code)
            .then_some(at_ms);
    }
    for problem in problems {
        if !alarms
            .iter()
            .any(|of| of.code == problem.code && of.to_ms.is_none())
        {
            alarms.push(Alarm {
                code: problem.code.clone(),
                text: problem.to_string(),
                from_ms: at_ms,
                to_ms: None,
            });
        }
    }
}
