//! Keeps the members of the launcher's etcd right: one that starts without data joins, and one of a
//! forgotten region leaves.

use std::{
    cell::Cell,
    fs,
    path::Path,
    process::Child,
    slice, thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use deploy_api::{Control, Process, ProcessKind, Topology};
use local_servers::{Etcd, readiness};
use serde::Deserialize;
use serde_json::{Value, json};

/// After an election or a start, etcd refuses changes of its members for five seconds.
const CHANGE_LIMIT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) struct EtcdMember {
    pub(crate) etcd: Etcd,
    /// The port of its proxy, if the members use one.
    pub(crate) proxy: Option<u16>,
    /// The client addresses of the other members.
    pub(crate) others: Vec<String>,
    /// etcd or PostgreSQL had no data at all when the topology started. Only for the first start.
    pub(crate) is_founder: Cell<bool>,
}

#[derive(Deserialize)]
struct Listed {
    #[serde(rename = "ID")]
    id: String,
    /// Empty for an added member until its first start.
    #[serde(default)]
    name: String,
    #[serde(rename = "peerURLs")]
    peer_urls: Vec<String>,
    /// Empty for each member until its first start.
    #[serde(default, rename = "clientURLs")]
    client_urls: Vec<String>,
}

impl Listed {
    fn peer(&self) -> Option<u16> {
        self.peer_urls.first()?.rsplit_once(':')?.1.parse().ok()
    }
}

/// The client address of a member with a quorum.
struct Cluster<'a>(&'a str);

impl<'a> Cluster<'a> {
    fn find(clients: &'a [String]) -> anyhow::Result<Self> {
        let is_healthy = |client: &&String| readiness::ask(client, "/health").is_ok();
        let found = clients.iter().find(is_healthy);
        Ok(Self(found.context("the other members have no quorum")?))
    }

    fn call(&self, action: &str, body: &Value) -> anyhow::Result<Vec<Listed>> {
        #[derive(Deserialize)]
        struct Response {
            members: Vec<Listed>,
        }
        let path = format!("/v3/cluster/member/{action}");
        let response = readiness::post(self.0, &path, &body.to_string());
        Ok(serde_json::from_str::<Response>(&response.map_err(anyhow::Error::msg)?)?.members)
    }

    /// Returns the remaining members.
    fn remove(&self, is_meant: impl Fn(&Listed) -> bool) -> anyhow::Result<Vec<Listed>> {
        let mut members = self.call("list", &json!({}))?;
        while let Some(member) = members.iter().find(|member| is_meant(member)) {
            members = self.call("remove", &json!({"ID": member.id}))?;
        }
        Ok(members)
    }
}

fn repeat<T>(change: impl Fn() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let began = Instant::now();
    loop {
        match change() {
            Err(_) if began.elapsed() < CHANGE_LIMIT => thread::sleep(POLL_INTERVAL),
            done => return done,
        }
    }
}

pub(crate) fn has_data(directory: &Path) -> bool {
    directory.join("data/member/wal").exists()
}

impl EtcdMember {
    pub(crate) fn client(&self) -> u16 {
        self.etcd.client
    }

    pub(crate) fn start(&self, log: &Path) -> anyhow::Result<Child> {
        let is_founder = self.is_founder.take();
        let founds = || is_founder && Cluster::find(&self.others).is_err();
        if has_data(&self.etcd.directory) || founds() {
            return Ok(self.etcd.start_behind(self.proxy, log)?);
        }
        let joined = repeat(|| self.join());
        let (etcd, proxy) = joined.context("it has no data, and cannot join etcd")?;
        Ok(etcd.join_behind(proxy, log)?)
    }

    /// Replaces a former member with this address, whose votes are lost. Each step can be repeated.
    fn join(&self) -> anyhow::Result<(Etcd, Option<u16>)> {
        let cluster = Cluster::find(&self.others)?;
        let is_own = |member: &Listed| {
            member.name == self.etcd.name || member.peer() == Some(self.etcd.peer)
        };
        // etcd adds no member while one is down. It can still list those of removed regions.
        let is_planned = |member: &Listed| {
            let mut planned = self.etcd.members.iter();
            planned.any(|(name, peer)| member.name == *name || member.peer() == Some(*peer))
        };
        let is_former = |member: &Listed| is_own(member) && !member.client_urls.is_empty();
        let mut members = cluster.remove(|member| is_former(member) || !is_planned(member))?;
        let Some(other) = members.iter().find(|member| !is_own(member)) else {
            bail!("etcd lists no other member");
        };
        // A cluster that was founded without proxies stays so.
        let is_proxied = |peer| other.peer_urls[0].ends_with(&Etcd::proxied_host(peer));
        let proxy = self.proxy.filter(|_| other.peer().is_some_and(is_proxied));
        if !members.iter().any(is_own) {
            let url = Etcd::peer_url(proxy, self.etcd.peer);
            members = cluster.call("add", &json!({"peerURLs": [url]}))?;
        }
        let named = |member: &Listed| {
            let name = match (is_own(member), member.name.as_str()) {
                (true, _) => &self.etcd.name,
                (false, "") => &member.id,
                (false, _) => &member.name,
            };
            Some((name.clone(), member.peer()?))
        };
        let etcd = Etcd {
            members: members.iter().filter_map(named).collect(),
            ..self.etcd.clone()
        };
        Ok((etcd, proxy))
    }
}

/// Removes a member from the cluster, and stops it. It joins anew at its next start.
pub(crate) fn retire_etcd(
    control: &Control,
    topology: &Topology,
    member: &Process,
) -> anyhow::Result<()> {
    let mut others = topology.http_of(ProcessKind::Etcd);
    others.retain(|client| *client != member.http);
    control.stop(slice::from_ref(&member.name))?;
    // First, because a removed member with data cannot start.
    let own = member.data_dir.as_ref().context("the member has no data")?;
    let aside = own.with_extension(format!("before-{}", uuid::Uuid::now_v7().simple()));
    if own.exists() {
        fs::rename(own, aside).with_context(|| format!("cannot move {}", own.display()))?;
    }
    let is_gone = |listed: &Listed| listed.name == member.name || listed.name.is_empty();
    repeat(|| Cluster::find(&others)?.remove(is_gone)).map(drop)
}
