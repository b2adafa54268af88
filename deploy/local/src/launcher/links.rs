//! Plans the links of a topology: which connections pass through the fault proxy, and how much
//! latency they have.
//!
//! A link connects one process with one port of another. Most callers get the link's address
//! instead of the real one. But every process knows an inventory node by the same address, so its
//! callers get an override (`--via`).

use std::{cell::RefCell, collections::BTreeMap, net::SocketAddr, time::Duration};

use anyhow::{Context, ensure};
use deploy_api::{
    Link, NO_REGION, ProcessKind,
    links::{Condition, Impairment, Items, LinkSpec},
};
use http::{Request, header};
use storefront_failover::Peers;
use storefront_types::CallContext;
use uuid::Uuid;

use crate::{
    config::{
        topology::Spec,
        topology_dir::{Assigned, Ports, TopologyDir},
    },
    launcher::process_runner::Service,
};

/// Name of the fault proxy.
pub(crate) const NAME: &str = "links";

/// The proxy needs milliseconds to open the links of a region.
const OPEN_LIMIT: Duration = Duration::from_secs(10);

/// A process at one end of a link.
#[derive(Clone, Copy, Debug)]
pub(crate) struct End<'a> {
    pub(crate) name: &'a str,
    pub(crate) region: &'a str,
}

impl<'a> End<'a> {
    pub(crate) fn new(name: &'a str, region: &'a str) -> Self {
        Self { name, region }
    }
}

/// Collects the links while the launcher plans the processes.
pub(crate) struct Links<'a> {
    spec: &'a Spec,
    ports: RefCell<Ports>,
    links: RefCell<BTreeMap<String, Link>>,
    /// Port of the proxy's control API. `None` if the topology has no links.
    control: Option<u16>,
}

impl<'a> Links<'a> {
    pub(crate) fn new(spec: &'a Spec, mut ports: Ports) -> anyhow::Result<Self> {
        let control = if spec.has_fault_proxy() {
            Some(ports.take(NAME)?)
        } else {
            None
        };
        Ok(Self {
            spec,
            ports: RefCell::new(ports),
            links: RefCell::default(),
            control,
        })
    }

    /// The port at which `from` reaches `to`, which listens on `port`. `purpose` distinguishes
    /// several ports of one process.
    pub(crate) fn port(
        &self,
        from: End<'_>,
        to: End<'_>,
        purpose: &str,
        port: u16,
    ) -> anyhow::Result<u16> {
        let stand_ins = &self.spec.stand_in_round_trips;
        let to_stand_in = stand_ins.get(to.name).or(stand_ins.get(from.name));
        let is_linked = self.spec.has_links() || to_stand_in.is_some();
        let Some(control) = self.control.filter(|_| is_linked) else {
            return Ok(port);
        };
        let round_trip_ms = match to_stand_in {
            Some(round_trip) => round_trip.as_millis().try_into()?,
            None => self.spec.round_trip_ms(from.region, to.region),
        };
        let separator = if purpose.is_empty() { "" } else { ":" };
        let name = format!("{}>{}{separator}{purpose}", from.name, to.name);
        let address = self.ports.borrow_mut().take(&format!("link {name}"))?;
        let at = |port: u16| format!("127.0.0.1:{port}");
        let link = Link {
            name: name.clone(),
            from: from.name.to_owned(),
            to: to.name.to_owned(),
            from_region: from.region.to_owned(),
            to_region: to.region.to_owned(),
            address: at(address),
            target: at(port),
            control: at(control),
            round_trip_ms,
        };
        self.links.borrow_mut().entry(name).or_insert(link);
        Ok(address)
    }

    /// Returns all links, the fault proxy, and all ports of the topology.
    pub(crate) fn finish(
        self,
        dir: &TopologyDir,
        token: &str,
    ) -> anyhow::Result<(Vec<Link>, Option<Service>, Assigned)> {
        let ports = self.ports.into_inner().save()?;
        let links: Vec<Link> = self.links.into_inner().into_values().collect();
        let Some(control) = self.control else {
            return Ok((links, None, ports));
        };
        let specs = links
            .iter()
            .map(spec_of)
            .collect::<anyhow::Result<Vec<LinkSpec>>>()?;
        let data = dir.data_of(NAME);
        std::fs::create_dir_all(&data)?;
        let file = data.join("links.json");
        std::fs::write(&file, serde_json::to_vec_pretty(&specs)?)
            .with_context(|| file.display().to_string())?;
        let control = format!("127.0.0.1:{control}");
        let service = Service {
            name: NAME.to_owned(),
            kind: ProcessKind::Links,
            region: NO_REGION.to_owned(),
            program: "fault-proxy",
            arguments: ["--links", &file.to_string_lossy(), "--control", &control]
                .map(str::to_owned)
                .to_vec(),
            // The proxy uses the same token as the supervisor.
            environment: vec![("FAULT_PROXY_TOKEN", token.to_owned())],
            ignored: Vec::new(),
            http: control.clone(),
            admin: control,
            data_dir: Some(data),
            node: None,
        };
        Ok((links, Some(service), ports))
    }
}

/// Makes the running fault proxy open those of the links that it lacks.
pub(crate) fn open(links: &[Link], token: &str) -> anyhow::Result<()> {
    let Some(first) = links.first() else {
        return Ok(());
    };
    let items = links.iter().map(spec_of).collect::<anyhow::Result<_>>()?;
    let request = Request::post("/v1/links")
        .header(header::AUTHORIZATION, format!("Bearer {token}"))
        .header(header::CONTENT_TYPE, "application/json")
        .body(serde_json::to_vec(&Items { items })?.into())?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let response = runtime.block_on(async {
        let proxy = Peers::in_plaintext(std::slice::from_ref(&first.control), OPEN_LIMIT);
        let context = CallContext::background(Uuid::new_v4());
        proxy.send(&context, &request, true).await
    });
    let response = response.with_context(|| format!("the process {NAME:?} does not respond"))?;
    ensure!(
        response.status().is_success(),
        "the fault proxy refused the links: {}",
        String::from_utf8_lossy(response.body())
    );
    Ok(())
}

fn spec_of(link: &Link) -> anyhow::Result<LinkSpec> {
    let address = |text: &str| {
        text.parse::<SocketAddr>()
            .with_context(|| format!("{text:?} is not an address"))
    };
    let half = Impairment {
        latency_us: link.round_trip_ms * 1_000 / 2,
        ..Impairment::default()
    };
    Ok(LinkSpec {
        name: link.name.clone(),
        from: link.from.clone(),
        to: link.to.clone(),
        listen: address(&link.address)?,
        target: address(&link.target)?,
        base: Condition::both_ways(half),
    })
}
