//! The links of the proxy, and the active faults.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::{
    Leases, TooManyFaults,
    links::{Condition, Fault, FaultView, LinkSpec, LinkView},
};
use tokio::{sync::Notify, time::sleep_until};

use crate::{
    connection::{LinkListener, accept},
    link::{Direction, LinkState},
};

/// Without active faults, the expiry task wakes up this often.
const IDLE_LOOK: Duration = Duration::from_secs(3_600);

#[derive(Debug, thiserror::Error)]
pub enum SetFaultError {
    #[error("unknown link {0:?}; GET /v1/links lists all links")]
    UnknownLink(String),
    #[error("name at least one link")]
    NoLinks,
    #[error(transparent)]
    Full(#[from] TooManyFaults),
}

/// The links and their active faults.
pub struct Links {
    /// Never locked before `held`.
    links: Mutex<BTreeMap<String, Arc<LinkState>>>,
    held: Mutex<Leases<Fault>>,
    began: Instant,
    changed: Notify,
}

impl Links {
    /// Opens all listeners and starts to accept connections. Call it inside a Tokio runtime.
    pub fn open(specs: Vec<LinkSpec>) -> anyhow::Result<Arc<Self>> {
        let opened = Arc::new(Self {
            links: Mutex::default(),
            held: Mutex::default(),
            began: Instant::now(),
            changed: Notify::new(),
        });
        opened.add(specs)?;
        tokio::spawn(opened.clone().expire());
        Ok(opened)
    }

    /// Opens the links with new names. The others keep their connections and faults.
    pub(crate) fn add(&self, specs: Vec<LinkSpec>) -> anyhow::Result<()> {
        let mut links = self.links();
        let mut names = BTreeSet::new();
        for mut spec in specs {
            ensure!(
                names.insert(spec.name.clone()),
                "two links have the name {:?}",
                spec.name
            );
            if links.contains_key(&spec.name) {
                continue;
            }
            let refused = || {
                format!(
                    "the link {} cannot listen on {}; is the port taken?",
                    spec.name, spec.listen
                )
            };
            let port = LinkListener::open(spec.listen).with_context(refused)?;
            spec.listen = port.address();
            let shared = LinkState::new(spec);
            links.insert(shared.spec.name.clone(), shared.clone());
            tokio::spawn(accept(port, shared));
        }
        Ok(())
    }

    fn links(&self) -> MutexGuard<'_, BTreeMap<String, Arc<LinkState>>> {
        self.links.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn held(&self) -> MutexGuard<'_, Leases<Fault>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Heals faults whose leases expire.
    async fn expire(self: Arc<Self>) {
        loop {
            let next = self.held().iter().map(|(.., until)| until).min();
            let at = self.began + next.unwrap_or_else(|| self.began.elapsed() + IDLE_LOOK);
            tokio::select! {
                () = sleep_until(at.into()) => {}
                () = self.changed.notified() => {}
            }
            let mut held = self.held();
            let expired = held.expire(self.began.elapsed());
            for (id, _) in &expired {
                tracing::warn!(id, "the lease of a fault expired, so it heals");
            }
            if !expired.is_empty() {
                self.apply(&held);
            }
        }
    }

    /// Combines the active faults of each link, and applies the result.
    fn apply(&self, held: &Leases<Fault>) {
        let mut conditions: BTreeMap<&str, Condition> = BTreeMap::new();
        for (_, fault, _) in held.iter() {
            for name in &fault.links {
                let so_far = conditions.entry(name).or_default();
                *so_far = so_far.and(fault.condition);
            }
        }
        for (name, link) in self.links().iter() {
            let wanted = link
                .spec
                .base
                .and(conditions.get(name.as_str()).copied().unwrap_or_default());
            link.condition.send_if_modified(|now| {
                let is_new = *now != wanted;
                *now = wanted;
                is_new
            });
        }
    }

    /// Sets a fault until its lease expires, and replaces an earlier one with the same id.
    pub fn set(&self, id: &str, fault: Fault) -> Result<(), SetFaultError> {
        if let Some(unknown) = fault
            .links
            .iter()
            .find(|name| !self.links().contains_key(*name))
        {
            return Err(SetFaultError::UnknownLink(unknown.clone()));
        }
        if fault.links.is_empty() {
            return Err(SetFaultError::NoLinks);
        }
        // A fault that lists a link twice must not apply twice.
        let once: BTreeSet<String> = fault.links.into_iter().collect();
        let fault = Fault {
            links: once.into_iter().collect(),
            ..fault
        };
        let until = self.until(fault.lease_ms);
        let mut held = self.held();
        held.set(id, fault, until)?;
        self.apply(&held);
        self.changed.notify_one();
        Ok(())
    }

    fn until(&self, lease_ms: u64) -> Duration {
        self.began.elapsed() + Duration::from_millis(lease_ms)
    }

    /// Returns false if the fault does not exist.
    pub(crate) fn renew(&self, id: &str, lease_ms: u64) -> bool {
        self.held().renew(id, self.until(lease_ms))
    }

    /// Returns false if the fault did not exist.
    pub fn heal(&self, id: &str) -> bool {
        let mut held = self.held();
        let was = held.end(id).is_some();
        self.apply(&held);
        was
    }

    /// Returns the number of healed faults.
    pub(crate) fn heal_all(&self) -> usize {
        let mut held = self.held();
        let were = held.end_all().len();
        self.apply(&held);
        were
    }

    pub(crate) fn faults(&self) -> Vec<FaultView> {
        let now = self.began.elapsed();
        let view = |(id, fault, until): (&str, &Fault, Duration)| FaultView {
            id: id.to_owned(),
            links: fault.links.clone(),
            condition: fault.condition,
            left_ms: u64::try_from(until.saturating_sub(now).as_millis()).unwrap_or(u64::MAX),
        };
        self.held().iter().map(view).collect()
    }

    pub fn views(&self) -> Vec<LinkView> {
        use std::sync::atomic::Ordering::Relaxed;
        let held = self.held();
        let faults_of = |name: &str| {
            let on_it = held
                .iter()
                .filter(|(_, fault, _)| fault.links.iter().any(|link| link == name));
            on_it.map(|(id, ..)| id.to_owned()).collect()
        };
        let view = |link: &Arc<LinkState>| LinkView {
            name: link.spec.name.clone(),
            from: link.spec.from.clone(),
            to: link.spec.to.clone(),
            listen: link.spec.listen,
            target: link.spec.target,
            base: link.spec.base,
            now: *link.condition.borrow(),
            faults: faults_of(&link.spec.name),
            open_connections: link.open.load(Relaxed),
            accepted_connections: link.accepted.load(Relaxed),
            reset_connections: link.resets(),
            forward_bytes: link.bytes(Direction::Forward),
            backward_bytes: link.bytes(Direction::Backward),
            throttled: link.throttled.load(Relaxed),
            lost: link.lost.load(Relaxed),
        };
        self.links().values().map(view).collect()
    }
}
