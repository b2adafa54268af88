//! Measures how soon after a disturbance shoppers can sign in, and staff can ship.

use std::{convert::Infallible, future::pending, time::Duration};

use deploy_api::{Process, ProcessKind, Topology};
use futures_util::{StreamExt, stream::FuturesUnordered};
use tokio::{
    sync::watch,
    time::{interval, sleep},
};
use uuid::Uuid;

use super::{Journeys, shopper::Customer, staff::Dashboard};
use crate::{
    run::{Fault, Task, Trial},
    workload::{Meter, staff::running},
};

/// Attempts begin at this interval, also while earlier ones still wait.
const INTERVAL: Duration = Duration::from_secs(2);

/// Trials of each task in a run. A client gets 500 sign-in codes in an hour, and the load needs most.
const MAX_TRIALS: usize = 60;

/// Each trial ships one unit of an order.
const UNITS: u32 = 5;

struct Attempts<'a> {
    topology: &'a Topology,
    meter: &'a Meter,
    disturbed: watch::Receiver<Vec<Fault>>,
    trials: &'a mut Vec<Trial>,
}

impl<'a> Attempts<'a> {
    /// A process of this kind. They take turns, and regions without a fault are preferred.
    fn process(&self, kind: ProcessKind, nth: usize) -> Option<&'a Process> {
        let faults = self.disturbed.borrow();
        let targets = faults.iter().flat_map(Fault::targets);
        let hit = Vec::from_iter(targets.filter_map(|name| self.topology.process(name)));
        let all = Vec::from_iter(running(self.topology, kind));
        let mut spared = all.clone();
        spared.retain(|process| hit.iter().all(|of| of.region != process.region));
        let choice = if spared.is_empty() { all } else { spared };
        choice.into_iter().cycle().nth(nth)
    }

    /// Waits for a disturbance, and then makes attempts until one succeeds.
    async fn trial<F: Future<Output = anyhow::Result<()>>>(
        &mut self,
        task: Task,
        kind: ProcessKind,
        attempt: impl Fn(&'a Process) -> F,
    ) {
        if self.trials.len() == MAX_TRIALS || self.disturbed.changed().await.is_err() {
            return pending().await;
        }
        let now_ms = || self.meter.now() / 1_000_000;
        let own = self.trials.len();
        self.trials.push(Trial {
            task,
            from_ms: now_ms(),
            to_ms: None,
            attempts: 0,
        });
        let mut open = FuturesUnordered::new();
        let mut turns = interval(INTERVAL);
        loop {
            tokio::select! {
                _ = turns.tick() => {
                    let nth = self.trials[own].attempts as usize;
                    open.extend(self.process(kind, nth).map(&attempt));
                    self.trials[own].attempts += 1;
                }
                Some(done) = open.next() => if done.is_ok() {
                    self.trials[own].to_ms = Some(now_ms());
                    return;
                },
            }
        }
    }
}

impl Journeys {
    /// Never returns. A shop without a mailbox or a dashboard has no trials of that task.
    pub(crate) async fn trials(
        &self,
        topology: &Topology,
        meter: &Meter,
        disturbed: &watch::Receiver<Vec<Fault>>,
        [sign_ins, shipments]: &mut [Vec<Trial>; 2],
    ) -> Infallible {
        let attempts = |trials| Attempts {
            topology,
            meter,
            disturbed: disturbed.clone(),
            trials,
        };
        tokio::join!(
            self.sign_ins(attempts(sign_ins)),
            self.shipments(attempts(shipments))
        );
        pending().await
    }

    async fn sign_ins(&self, mut attempts: Attempts<'_>) -> Option<()> {
        let mailbox = running(attempts.topology, ProcessKind::Mailbox).next()?;
        loop {
            let sign_in = async |edge: &Process| {
                let mut customer = Customer::new(&self.http, &edge.http, false);
                customer.sign_in(&mailbox.http).await
            };
            attempts
                .trial(Task::SignIn, ProcessKind::Edge, sign_in)
                .await;
        }
    }

    async fn shipments(&self, mut attempts: Attempts<'_>) -> Option<()> {
        let topology = attempts.topology;
        running(topology, ProcessKind::Admin).next()?;
        self.key.save(topology).await.ok()?;
        for nth in 0.. {
            let edge = attempts.process(ProcessKind::Edge, nth)?;
            let mut customer = Customer::new(&self.http, &edge.http, topology.sandbox().is_some());
            let bought = async {
                let order = customer.buy(&self.offer, UNITS).await?;
                customer.until_shippable(order).await.map(|()| order)
            };
            let Ok(order) = bought.await else {
                sleep(INTERVAL).await;
                continue;
            };
            for _ in 0..UNITS {
                // All attempts of a trial are one shipment.
                let key = Uuid::new_v4();
                let ship = async |admin: &Process| {
                    let dashboard = Dashboard::new(&self.http, &admin.http, &self.key);
                    dashboard.ship(order, &self.offer, key).await
                };
                attempts.trial(Task::Ship, ProcessKind::Admin, ship).await;
            }
        }
        None
    }
}
