//! Plans the command line and the variables of each process of the launcher.

mod demo;
mod loopback;
mod real_shop;

use std::path::Path;

use deploy_api::{Link, ProcessKind};

use crate::{
    config::{
        secrets::{Secrets, TokenKeys},
        topology::{Payments, Spec},
        topology_dir::{Assigned, Ports, TopologyDir},
        wiring::{self, Instance, Port, Wiring},
    },
    launcher::{
        certificates::Certificates,
        database::Database,
        inventory_node::{Addresses, InventoryNode},
        links::Links,
        node_ids::NodeIds,
        process_runner::Service,
        stores,
    },
};
use loopback::{Instances, Loopback, at};

/// Scheduling delay at which an edge rejects requests. Many processes share its machine, so a
/// delay does not mean that the edge is overloaded.
pub(crate) const MAX_LAG_MS: &str = "500";

/// All processes of a topology and their addresses.
pub(crate) struct Plan {
    pub(crate) services: Vec<Service>,
    pub(crate) database: Database,
    /// Region and port.
    pub(crate) redis: Vec<(String, u16)>,
    pub(crate) redis_password: String,
    pub(crate) links: Vec<Link>,
    pub(crate) ports: Assigned,
}

struct Nodes<'a> {
    spec: &'a Spec,
    dir: &'a TopologyDir,
    network: &'a Loopback<'a>,
    wiring: Wiring<'a>,
    certificates: Certificates,
    /// HTTP, admin and SMTP port.
    mailbox: (u16, u16, u16),
    /// HTTP and admin port of the test payment provider, if there is one.
    payments: Option<(u16, u16)>,
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

/// `in_use` has the ports of the topology if it already runs.
pub(crate) fn plan(
    dir: &TopologyDir,
    spec: &Spec,
    secrets: &Secrets,
    in_use: Assigned,
) -> anyhow::Result<Plan> {
    let data = dir.data_of("");
    let keys = TokenKeys::load_or_make(&data)?;
    let certificates = Certificates::open(dir, spec.inventory.plaintext)?;
    let mut ports = Ports::load(dir, in_use)?;
    real_shop::pin_ports(spec, &mut ports);
    let names = Vec::from_iter(spec.regions.iter().map(|region| region.name.as_str()));
    NodeIds::assign(dir, &names, &ports.earlier("inventory", &names))?;
    let instances = Instances::plan(spec, &mut ports)?;
    let mailbox = (
        ports.take("mailbox")?,
        ports.take("mailbox-admin")?,
        ports.take("mailbox-smtp")?,
    );
    let mut database = Database::plan(spec, &mut ports)?;
    let payments = match spec.payments {
        Payments::None => None,
        Payments::Sandbox => Some((
            ports.take("payment-sandbox")?,
            ports.take("payment-sandbox-admin")?,
        )),
    };
    let links = Links::new(spec, ports)?;
    database.use_links(&links)?;
    let redis_password = Secrets::redis(&data)?;
    let network = Loopback {
        spec,
        instances: &instances,
        links: &links,
        database: &database,
        passwords: secrets.databases(&data)?.into(),
        redis_password: &redis_password,
    };
    let nodes = Nodes {
        spec,
        dir,
        network: &network,
        wiring: Wiring {
            instances: &instances.all,
            network: &network,
            keys: &keys,
            database_region: spec.database_region(),
            leader_regions: spec.leader_regions(),
            heartbeat_ms: spec.inventory.heartbeat.0,
            election_ms: spec.inventory.election.0,
        },
        certificates,
        mailbox,
        payments,
    };
    let mut services = Vec::new();
    let mut redis = Vec::new();
    for instance in &instances.all {
        match instance.kind {
            ProcessKind::Redis => {
                let port = instances.port(instance, Port::Main)?;
                redis.push((instance.region.clone(), port));
            }
            _ => services.push(nodes.service(instance)?),
        }
    }
    match &spec.settings {
        Some(settings) => nodes.apply(settings, &mut services)?,
        None => services.push(nodes.mailbox()),
    }
    services.extend(nodes.payment_sandbox()?);
    let (links, proxy, ports) = links.finish(dir, &secrets.control)?;
    services.extend(proxy);
    let admin_token = Secrets::admin_token(&data)?;
    for service in &mut services {
        let variable = ("ADMIN_TOKEN", admin_token.clone());
        service.environment.push(variable);
    }
    Ok(Plan {
        services,
        database,
        redis,
        redis_password,
        links,
        ports,
    })
}

impl Service {
    fn listening(own: &Instance, program: &'static str, http: u16, admin: u16) -> Self {
        let mut service = Self {
            name: own.name.clone(),
            kind: own.kind,
            region: own.region.clone(),
            program,
            arguments: Vec::new(),
            environment: Vec::new(),
            ignored: Vec::new(),
            http: at(http),
            admin: at(admin),
            data_dir: None,
            node: None,
        };
        service.flag("--listen", &at(http));
        service.flag("--admin", &at(admin));
        service
    }

    fn flag(&mut self, name: &str, value: &str) {
        self.arguments.extend([name.to_owned(), value.to_owned()]);
    }
}

impl Nodes<'_> {
    /// Settings are variables, because `bench --compare` also starts other commits, which
    /// would refuse a newer flag.
    fn service(&self, own: &Instance) -> anyhow::Result<Service> {
        let port = |port| self.network.instances.port(own, port);
        let program = wiring::program(own.kind);
        let mut service = Service::listening(own, program, port(Port::Main)?, port(Port::Admin)?);
        if wiring::has_database(own.kind) {
            service.arguments.insert(0, "serve".to_owned());
        }
        service.flag("--region", &own.region);
        service.environment = self.wiring.variables(own)?;
        if self.spec.settings.is_none() {
            service.environment.extend(self.demo_variables(own)?);
        }
        let data = self.dir.data_of(&own.name);
        match own.kind {
            ProcessKind::Inventory => return self.node(own, service),
            ProcessKind::Catalog => {
                let is_first = own.region == self.spec.regions[0].name;
                let images = stores::images_of(self.dir, &own.name, is_first)?;
                service.flag("--data-dir", &text(&data));
                service.flag("--pictures", &text(&images));
                service.data_dir = Some(data);
            }
            ProcessKind::Edge => service.flag("--max-lag-ms", MAX_LAG_MS),
            ProcessKind::Admin => {
                let drills = deploy_api::installation::folder_of_drills();
                service.flag("--drills", &text(&drills));
                let problems = text(&self.dir.problems_file());
                service.environment.push(("PROBLEMS_FILE", problems));
            }
            _ => {}
        }
        if [ProcessKind::Catalog, ProcessKind::Orders, ProcessKind::Edge].contains(&own.kind) {
            let flags = self.certificates.client(&own.name)?;
            service.arguments.extend(flags);
        }
        if self.spec.service_tls {
            let flags = self.certificates.service(&own.name)?;
            service.arguments.extend(flags);
        }
        Ok(service)
    }

    fn node(&self, own: &Instance, mut service: Service) -> anyhow::Result<Service> {
        let instances = self.network.instances;
        let addresses = |node: &Instance| {
            anyhow::Ok(Addresses {
                region: node.region.clone(),
                client: at(instances.port(node, Port::Main)?),
                raft: at(instances.port(node, Port::Peer)?),
            })
        };
        let all = instances.of_kind(ProcessKind::Inventory).map(addresses);
        let data = self.dir.data_of(&own.name);
        service.flag("--data-dir", &text(&data));
        service.node = Some(InventoryNode {
            dir: self.dir.clone(),
            plaintext: self.spec.inventory.plaintext,
            all: all.collect::<anyhow::Result<_>>()?,
            own: addresses(own)?,
        });
        service.data_dir = Some(data);
        Ok(service)
    }
}
