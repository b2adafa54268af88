//! etcd elects PostgreSQL's primary. It also has the revision of the shop's settings, so that two
//! changes cannot overwrite each other, and the lock that lets one machine change at a time.

use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Stdio},
    sync::mpsc::{self, RecvTimeoutError},
    thread,
    time::Duration,
};

use anyhow::{Context, bail};
use deploy_api::ProcessKind;
use local_servers::{guarded, readiness};
use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{
    machine::{Build, Machine},
    servers::etcd_peer_url,
    shared::{Region, Revision},
    system,
};
use crate::{config::wiring::Port, launcher::show::step};

const REVISION: &str = "/storefront/revision";
const LOCK: &str = "/storefront/lock";

/// Longer than an election.
const TIMEOUT: &str = "--command-timeout=8s";

/// The other machine may be upgrading all its services.
const LOCK_LIMIT: Duration = Duration::from_secs(15 * 60);
const LOCK_NOTICE: Duration = Duration::from_secs(3);
const UNLOCK_LIMIT: Duration = Duration::from_secs(5);

/// A member that has a quorum.
pub(super) struct Etcd(String);

#[derive(Clone, Deserialize)]
pub(super) struct Member {
    #[serde(rename = "ID")]
    id: u64,
    /// Empty until its first start.
    #[serde(default)]
    pub(super) name: String,
    #[serde(rename = "peerURLs")]
    urls: Vec<String>,
    #[serde(default, rename = "isLearner")]
    pub(super) is_learner: bool,
}

impl Member {
    pub(super) fn is_of(&self, region: &Region) -> bool {
        self.urls.contains(&etcd_peer_url(region))
    }
}

/// What a machine runs, since its last `apply`.
#[derive(Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) revision: Revision,
    pub(super) services: Build,
    pub(super) inventory: Build,
}

fn report_key(region: &Region) -> String {
    format!("/storefront/machines/{}", region.node_id)
}

pub(super) fn is_healthy(region: &Region) -> anyhow::Result<()> {
    let health = readiness::get(&region.at(ProcessKind::Etcd, Port::Main), "/health");
    health.map(drop).map_err(anyhow::Error::msg)
}

impl Etcd {
    /// Prefers this machine's member.
    pub(super) fn find(machine: &Machine) -> Option<Self> {
        let regions = Vec::from_iter([&machine.own].into_iter().chain(machine.others()));
        let at = |region: &Region| region.at(ProcessKind::Etcd, Port::Main);
        let usable = |region: &Region| {
            readiness::ask(&at(region), "/version").ok()?;
            let etcd = Self(format!("--endpoints=http://{}", at(region)));
            etcd.revision().is_ok().then_some(etcd)
        };
        let others = || crate::launcher::parallel::ask_all(&regions[1..], |region| usable(region));
        usable(regions[0]).or_else(|| others().into_iter().flatten().next())
    }

    fn run(&self, arguments: &[&str]) -> anyhow::Result<String> {
        system::run(
            "etcdctl",
            &[&[self.0.as_str(), TIMEOUT], arguments].concat(),
        )
    }

    fn get<T: DeserializeOwned>(&self, key: &str) -> anyhow::Result<Option<T>> {
        let value = self.run(&["get", "--print-value-only", key])?;
        let value = Some(value.trim()).filter(|value| !value.is_empty());
        let parsed = value.map(serde_json::from_str).transpose();
        parsed.with_context(|| format!("etcd's {key} is damaged"))
    }

    fn put(&self, key: &str, value: &impl Serialize) -> anyhow::Result<()> {
        self.run(&["put", key, &serde_json::to_string(value)?])
            .map(drop)
    }

    pub(super) fn revision(&self) -> anyhow::Result<Option<Revision>> {
        self.get(REVISION)
    }

    /// Makes the machine's settings those of the shop. The caller has the lock, and has compared the
    /// revisions.
    pub(super) fn publish(&self, machine: &mut Machine) -> anyhow::Result<()> {
        if machine.state.published != machine.shared.revision {
            self.put(REVISION, &machine.shared.revision)?;
            machine.state.published = machine.shared.revision.clone();
            machine.save()?;
        }
        Ok(())
    }

    pub(super) fn report_of(&self, region: &Region) -> anyhow::Result<Option<Report>> {
        self.get(&report_key(region))
    }

    pub(super) fn report(&self, machine: &Machine) -> anyhow::Result<()> {
        let report = Report {
            revision: machine.shared.revision.clone(),
            services: machine.state.services.clone(),
            inventory: machine.state.inventory.clone(),
        };
        self.put(&report_key(&machine.own), &report)
    }

    pub(super) fn members(&self) -> anyhow::Result<Vec<Member>> {
        #[derive(Deserialize)]
        struct List {
            members: Vec<Member>,
        }
        let list = self.run(&["member", "list", "--write-out=json"])?;
        Ok(serde_json::from_str::<List>(&list)?.members)
    }

    pub(super) fn member_of(&self, region: &Region) -> anyhow::Result<Option<Member>> {
        Ok(self.members()?.into_iter().find(|at| at.is_of(region)))
    }

    pub(super) fn add_learner(&self, region: &Region) -> anyhow::Result<()> {
        if self.member_of(region)?.is_none() {
            let url = format!("--peer-urls={}", etcd_peer_url(region));
            self.run(&["member", "add", &region.name, &url, "--learner"])?;
        }
        Ok(())
    }

    pub(super) fn promote(&self, region: &Region) -> anyhow::Result<()> {
        let member = self.member_of(region)?.context("etcd has no such member")?;
        if member.is_learner {
            self.run(&["member", "promote", &format!("{:x}", member.id)])?;
        }
        Ok(())
    }

    pub(super) fn remove(&self, region: &Region) -> anyhow::Result<()> {
        if let Some(member) = self.member_of(region)? {
            self.run(&["member", "remove", &format!("{:x}", member.id)])?;
        }
        Ok(())
    }

    /// If this process or its machine dies, the lock ends with its lease.
    pub(super) fn lock(&self) -> anyhow::Result<Lock> {
        let mut etcdctl = guarded(Path::new("etcdctl"), None, "INT");
        etcdctl.args([self.0.as_str(), "lock", LOCK]);
        etcdctl.stdin(Stdio::null()).stderr(Stdio::null());
        let mut lock = Lock(etcdctl.stdout(Stdio::piped()).spawn()?);
        let output = lock.0.stdout.take().context("etcdctl has no output")?;
        let (printed, lines) = mpsc::channel();
        thread::spawn(move || {
            BufReader::new(output)
                .lines()
                .for_each(|line| drop(printed.send(line)))
        });
        let mut taken = lines.recv_timeout(LOCK_NOTICE);
        if matches!(taken, Err(RecvTimeoutError::Timeout)) {
            step("Waiting", "until another machine has finished its change");
            taken = lines.recv_timeout(LOCK_LIMIT);
        }
        match taken {
            Ok(_) => Ok(lock),
            Err(RecvTimeoutError::Timeout) => {
                bail!(
                    "`storefront apply` still runs on another machine; try again when it has ended"
                )
            }
            Err(RecvTimeoutError::Disconnected) => bail!("etcd has lost its quorum; try again"),
        }
    }
}

pub(super) struct Lock(Child);

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_child(&self.0), Signal::INT);
        let _ = system::wait(UNLOCK_LIMIT, || self.0.try_wait()?.context("etcdctl runs"));
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
