//! Injects planned faults, and renews their leases while this program runs.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, SystemTime},
};

use anyhow::ensure;
use deploy_api::{MAX_LEASE, POWER_CUT_DELAY, ProcessFault};
use tokio::{task::JoinHandle, time::Instant};

use super::{
    announcement::Announced,
    injector::{Injector, Planned},
    plan::Action,
    proof::{self, Baseline, Proof},
};

/// An active fault. Drop stops the renewals, so the fault heals when its lease expires.
pub struct Injected {
    injector: Injector,
    id: String,
    action: Action,
    baseline: Baseline,
    renewer: Option<JoinHandle<()>>,
    lost: Arc<AtomicBool>,
    lease: Duration,
    began: Instant,
    announced: Announced,
}

impl Drop for Injected {
    fn drop(&mut self) {
        if let Some(renewer) = &self.renewer {
            renewer.abort();
        }
    }
}

impl Injector {
    /// Injects a fault. It heals `lease` after the last renewal.
    pub async fn inject(
        &self,
        id: &str,
        planned: Planned,
        lease: Duration,
    ) -> anyhow::Result<Injected> {
        let Planned {
            action,
            fault,
            time,
            ..
        } = planned;
        ensure!(
            !lease.is_zero() && lease <= MAX_LEASE,
            "a lease must be at most {} s",
            MAX_LEASE.as_secs()
        );
        let baseline = Baseline::take(self, &action).await?;
        if let Err(error) = self.prepare(id, &action, lease).await {
            let _ = self.end(id, &action).await;
            return Err(error);
        }
        let lost = Arc::new(AtomicBool::new(false));
        let injector = self.clone();
        let id_of = id.to_owned();
        let delay = match action {
            Action::Processes {
                fault: ProcessFault::PowerCut,
                ..
            } => POWER_CUT_DELAY,
            _ => Duration::ZERO,
        };
        let began = Instant::now() + delay;
        let folder = self.folder_of_announcements();
        let announced = Announced::new(&folder, id, fault, SystemTime::now() + delay);
        announced.publish();
        let mut injected = Injected {
            injector,
            id: id_of,
            action,
            baseline,
            renewer: None,
            lost: lost.clone(),
            lease,
            began,
            announced,
        };
        if let Err(error) = self.begin(id, &injected.action, lease).await {
            // A part of the fault may already be active.
            let _ = self.end(id, &injected.action).await;
            return Err(error);
        }
        injected.announced.announcement.ends = time.map(|time| SystemTime::now() + time);
        injected.announced.publish();
        if injected.lasts() {
            let injector = self.clone();
            let id = id.to_owned();
            let action = injected.action.clone();
            injected.renewer = Some(tokio::spawn(async move {
                injector.renew(&id, &action, lease, &lost).await
            }));
        }
        Ok(injected)
    }
}

impl Injected {
    /// When the fault began, after the check of the state before.
    pub fn began(&self) -> Instant {
        self.began
    }

    /// Verifies the effect of the fault.
    pub async fn proof(&mut self) -> anyhow::Result<Proof> {
        let proof = proof::prove(&self.injector, (&self.id, &self.action), &self.baseline).await?;
        if self.lease_expired() {
            return Ok(Proof::NotObserved("its lease expired too early".to_owned()));
        }
        self.announced.announcement.fault.proof = proof.effect().map(str::to_owned);
        self.announced.publish();
        Ok(proof)
    }

    /// True if a renewal failed. The fault may have healed too early.
    fn lease_expired(&self) -> bool {
        self.lost.load(Ordering::Relaxed)
    }

    /// True if the fault lasts until it is healed.
    fn lasts(&self) -> bool {
        matches!(
            self.action,
            Action::Processes { .. } | Action::Links(_) | Action::Commands(_)
        )
    }

    /// Heals the fault. Returns false if it ended earlier, for example because another program
    /// healed it.
    pub async fn heal(mut self) -> anyhow::Result<bool> {
        if let Some(renewer) = self.renewer.take() {
            renewer.abort();
        }
        let was_there = !self.lasts()
            || self
                .injector
                .is_there(&self.id, &self.action, self.lease)
                .await;
        self.injector.end(&self.id, &self.action).await?;
        Ok(was_there && !self.lease_expired())
    }
}
