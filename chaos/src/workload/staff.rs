//! Calls the admin API of a service, with the staff keys of a local topology.

use std::path::PathBuf;

use anyhow::Context;
use deploy_api::{ProcessKind, Topology};
use reqwest::{Client, Method, RequestBuilder};
use storefront_token::{Claims, Kind, Permission, SigningKeys};
use time::OffsetDateTime;
use uuid::Uuid;

use super::shopper::TIMEOUT;

const PERMISSIONS: [Permission; 3] = [
    Permission::Settings,
    Permission::Products,
    Permission::Prices,
];

#[derive(Debug)]
pub(super) struct Staff {
    http: Client,
    /// `host:port`.
    service: String,
    keys: PathBuf,
}

/// `host:port` of the running instances of a service.
pub(super) fn instances(topology: &Topology, kind: ProcessKind) -> impl Iterator<Item = &str> {
    let processes = topology.processes.iter();
    processes
        .filter(move |process| process.kind == kind && process.pid.is_some())
        .map(|process| process.http.as_str())
}

impl Staff {
    pub(super) fn of(topology: &Topology, kind: ProcessKind) -> anyhow::Result<Self> {
        let nodes = topology.processes.iter();
        let data = nodes
            .filter(|process| process.kind == ProcessKind::Inventory)
            .find_map(|node| node.data_dir.as_ref())
            .context("the topology has no keys of staff")?;
        let service = instances(topology, kind)
            .next()
            .with_context(|| format!("no instance of {kind:?} runs; start one"))?;
        Ok(Self {
            http: Client::new(),
            service: service.to_owned(),
            keys: data.with_file_name("staff-keys.json"),
        })
    }

    pub(super) fn request(&self, method: Method, path: &str) -> anyhow::Result<RequestBuilder> {
        let now = OffsetDateTime::now_utc();
        let claims = Claims::of_staff(
            Kind::Key,
            Uuid::nil(),
            PERMISSIONS.into(),
            &"eu".parse()?,
            now,
        );
        let token = SigningKeys::open(&self.keys)?.sign(&claims);
        let request = self
            .http
            .request(method, format!("http://{}{path}", self.service));
        Ok(request.bearer_auth(token).timeout(TIMEOUT))
    }
}
