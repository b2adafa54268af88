//! Plans the PostgreSQL of a topology: a single server, or a primary with standbys in other
//! regions. Standbys need Patroni, etcd and HAProxy.

mod primary;

use std::path::PathBuf;

use deploy_api::{NO_REGION, Process, ProcessKind};
use local_servers::{Etcd, Haproxy, HttpRouter, Location, Passwords, Patroni, Upstream};

use crate::{
    config::{
        secrets::{ReplicationSecrets, Secrets},
        settings::Bucket,
        topology::Spec,
        topology_dir::{Ports, TopologyDir},
    },
    launcher::{
        etcd_members::{self, EtcdMember},
        links::{End, Links},
        postgres_data,
        process_runner::Kind,
    },
};

pub(crate) use primary::{
    Member, create_databases, databases_script, missing_databases, primary, wait_for_etcd,
    wait_for_primary, wait_for_standby,
};

/// The HTTP proxy that leads the connections among etcd members into their links.
pub(crate) const ETCD_ROUTER: &str = "etcd-links";

struct Server {
    name: String,
    region: String,
    port: u16,
    /// Port of Patroni's REST API. `None` for a single server.
    rest: Option<u16>,
    /// Client ports of the etcd members for this server.
    etcd: Vec<u16>,
    /// The ports of PostgreSQL and Patroni for the other server, if they are links.
    linked: Option<(u16, u16)>,
}

struct EtcdPorts {
    name: String,
    region: String,
    client: u16,
    peer: u16,
    /// Its port of the [`ETCD_ROUTER`], if the topology has links.
    proxy: Option<u16>,
    /// The link for the host of each other member.
    routes: Vec<(String, u16)>,
}

struct Proxy {
    region: String,
    port: u16,
    admin: u16,
    /// The PostgreSQL servers for this proxy.
    upstreams: Vec<Upstream>,
}

/// The ports of PostgreSQL, and of the processes that manage it.
pub(crate) struct Database {
    servers: Vec<Server>,
    etcd: Vec<EtcdPorts>,
    /// One HAProxy in each region. So the loss of a region does not separate the others from the
    /// primary.
    proxies: Vec<Proxy>,
    /// The admin port of the [`ETCD_ROUTER`].
    router: Option<u16>,
    lease_s: u64,
}

fn at(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

impl Server {
    /// The ports at which another server reaches PostgreSQL and Patroni.
    fn ports_for(&self, other: &Self, links: &Links<'_>) -> anyhow::Result<(u16, u16)> {
        let from = End::new(&other.name, &other.region);
        let to = End::new(&self.name, &self.region);
        let rest = links.port(from, to, "patroni", self.rest.unwrap_or_default())?;
        Ok((links.port(from, to, "", self.port)?, rest))
    }

    fn location(&self) -> Location {
        let own = (self.port, self.rest.unwrap_or_default());
        let (port, rest) = self.linked.unwrap_or(own);
        Location {
            region: self.region.clone(),
            port,
            rest,
        }
    }
}

impl Database {
    pub(crate) fn plan(spec: &Spec, ports: &mut Ports) -> anyhow::Result<Self> {
        let Some(replicated) = &spec.postgres else {
            let region = spec.regions[0].name.clone();
            let name = "postgres".to_owned();
            let one = Server {
                name,
                region,
                port: ports.take("postgres")?,
                rest: None,
                etcd: Vec::new(),
                linked: None,
            };
            return Ok(Self {
                servers: vec![one],
                etcd: Vec::new(),
                proxies: Vec::new(),
                router: None,
                lease_s: 0,
            });
        };
        let mut servers = Vec::new();
        let mut etcd = Vec::new();
        let mut proxies = Vec::new();
        for region in &replicated.regions {
            let name = format!("postgres-{region}");
            let port = ports.take(&name)?;
            let rest = Some(ports.take(&format!("patroni-{region}"))?);
            servers.push(Server {
                name,
                region: region.clone(),
                port,
                rest,
                etcd: Vec::new(),
                linked: None,
            });
        }
        let regions: Vec<&str> = spec
            .regions
            .iter()
            .map(|region| region.name.as_str())
            .collect();
        for &region in &regions {
            let name = format!("etcd-{region}");
            let proxy = spec
                .has_links()
                .then(|| ports.take(&format!("etcd-proxy-{region}")));
            etcd.push(EtcdPorts {
                client: ports.take(&name)?,
                peer: ports.take(&format!("etcd-peer-{region}"))?,
                name,
                region: region.to_owned(),
                proxy: proxy.transpose()?,
                routes: Vec::new(),
            });
        }
        for region in regions.into_iter().map(str::to_owned) {
            let port = ports.take(&format!("haproxy-{region}"))?;
            let admin = ports.take(&format!("haproxy-admin-{region}"))?;
            proxies.push(Proxy {
                region,
                port,
                admin,
                upstreams: Vec::new(),
            });
        }
        Ok(Self {
            servers,
            etcd,
            proxies,
            router: spec
                .has_links()
                .then(|| ports.take(ETCD_ROUTER))
                .transpose()?,
            lease_s: Patroni::real_lease_s(replicated.lease.0 / 1_000),
        })
    }

    /// Sends all connections through links. A server has one address for all others, so replication
    /// among more than two has no links.
    pub(crate) fn use_links(&mut self, links: &Links<'_>) -> anyhow::Result<()> {
        if let [one, other] = &mut self.servers[..] {
            one.linked = Some(one.ports_for(other, links)?);
            other.linked = Some(other.ports_for(one, links)?);
        }
        for nth in 0..self.etcd.len() {
            let member = &self.etcd[nth];
            let from = End::new(&member.name, &member.region);
            let route = |to: &EtcdPorts| {
                let link = links.port(from, End::new(&to.name, &to.region), "", to.peer)?;
                Ok((Etcd::proxied_host(to.peer), link))
            };
            let others = self.etcd.iter().filter(|other| other.name != member.name);
            self.etcd[nth].routes = others.map(route).collect::<anyhow::Result<_>>()?;
        }
        for server in &mut self.servers {
            let from = End::new(&server.name, &server.region);
            let reach = |member: &EtcdPorts| {
                links.port(
                    from,
                    End::new(&member.name, &member.region),
                    "",
                    member.client,
                )
            };
            let mut members = Vec::from_iter(&self.etcd);
            members.sort_by_key(|member| member.region != server.region);
            server.etcd = members
                .into_iter()
                .map(reach)
                .collect::<anyhow::Result<_>>()?;
        }
        for proxy in &mut self.proxies {
            let name = format!("haproxy-{}", proxy.region);
            let from = End::new(&name, &proxy.region);
            for server in &self.servers {
                let Some(rest) = server.rest else { continue };
                let to = End::new(&server.name, &server.region);
                let port = links.port(from, to, "", server.port)?;
                let rest = links.port(from, to, "patroni", rest)?;
                proxy.upstreams.push(Upstream {
                    name: server.name.clone(),
                    port,
                    rest,
                });
            }
        }
        Ok(())
    }

    /// Name, region and port at which a region's services reach the primary.
    pub(crate) fn endpoint_for(&self, region: &str) -> (String, &str, u16) {
        let near = self.proxies.iter().find(|proxy| proxy.region == region);
        let near = near.map(|proxy| {
            (
                format!("haproxy-{region}"),
                proxy.region.as_str(),
                proxy.port,
            )
        });
        near.unwrap_or_else(|| {
            (
                self.servers[0].name.clone(),
                self.servers[0].region.as_str(),
                self.servers[0].port,
            )
        })
    }

    /// The port at which a region's services reach the primary.
    pub(crate) fn port_for(&self, region: &str) -> u16 {
        self.endpoint_for(region).2
    }

    /// The servers of PostgreSQL. Prepares their data for the start.
    pub(crate) fn servers(
        &self,
        dir: &TopologyDir,
        secrets: &Secrets,
        bucket: Option<&Bucket>,
    ) -> anyhow::Result<Vec<(Process, Kind)>> {
        let mut processes = Vec::new();
        let replication = match self.proxies.is_empty() {
            true => None,
            false => Some(ReplicationSecrets::load_or_make(&dir.data_of(""))?),
        };
        for server in &self.servers {
            let directory = dir.data_of(&server.name);
            postgres_data::wait_until_unused(&directory)?;
            let process = process(
                &server.name,
                ProcessKind::Postgres,
                &server.region,
                server.port,
                server.rest,
            );
            let kind = match &replication {
                None => {
                    postgres_data::move_to_installed(
                        &directory,
                        secrets,
                        &dir.log_of(&server.name),
                    )?;
                    Kind::Postgres {
                        parameters: postgres_data::archive(&directory, secrets, bucket)?,
                        directory: directory.clone(),
                        port: server.port,
                        password: secrets.postgres.clone(),
                    }
                }
                Some(replication) => {
                    let passwords = Passwords {
                        superuser: secrets.postgres.clone(),
                        replication: replication.replication.clone(),
                        rewind: replication.rewind.clone(),
                        rest: secrets.control.clone(),
                    };
                    Kind::Patroni(
                        Box::new(self.member(server, dir, directory.clone(), passwords)),
                        server.location(),
                    )
                }
            };
            processes.push((
                Process {
                    data_dir: Some(directory),
                    ..process
                },
                kind,
            ));
        }
        Ok(processes)
    }

    pub(crate) fn etcd(&self, dir: &TopologyDir) -> Vec<(Process, Kind)> {
        let mut processes = Vec::new();
        let has_data = |member: &EtcdPorts| etcd_members::has_data(&dir.data_of(&member.name));
        let is_created =
            |server: &Server| dir.data_of(&server.name).join("data/PG_VERSION").exists();
        let is_founder = !self.etcd.iter().any(has_data) || !self.servers.iter().any(is_created);
        for member in &self.etcd {
            let directory = dir.data_of(&member.name);
            let process = process(
                &member.name,
                ProcessKind::Etcd,
                &member.region,
                member.client,
                None,
            );
            let others = self.etcd.iter().filter(|other| other.name != member.name);
            let kind = Kind::Etcd(Box::new(EtcdMember {
                etcd: Etcd {
                    name: member.name.clone(),
                    cluster: dir.name.clone(),
                    directory: directory.clone(),
                    client: member.client,
                    peer: member.peer,
                    members: self
                        .etcd
                        .iter()
                        .map(|member| (member.name.clone(), member.peer))
                        .collect(),
                },
                proxy: member.proxy,
                others: others.map(|other| at(other.client)).collect(),
                is_founder: is_founder.into(),
            }));
            processes.push((
                Process {
                    data_dir: Some(directory),
                    ..process
                },
                kind,
            ));
        }
        if let Some(admin) = self.router {
            let routes = |member: &EtcdPorts| Some((member.proxy?, member.routes.clone()));
            let router = HttpRouter {
                directory: dir.data_of(ETCD_ROUTER),
                admin,
                routes: self.etcd.iter().filter_map(routes).collect(),
            };
            let process = process(ETCD_ROUTER, ProcessKind::Links, NO_REGION, admin, None);
            processes.push((process, Kind::Router(router)));
        }
        processes
    }

    pub(crate) fn proxies(&self, dir: &TopologyDir) -> Vec<(Process, Kind)> {
        let mut processes = Vec::new();
        for Proxy {
            region,
            port,
            admin,
            upstreams,
        } in &self.proxies
        {
            let name = format!("haproxy-{region}");
            let kind = Haproxy {
                directory: dir.data_of(&name),
                port: *port,
                admin: *admin,
                upstreams: upstreams.clone(),
            };
            let process = process(&name, ProcessKind::Haproxy, region, *port, Some(*admin));
            processes.push((process, Kind::Haproxy(Box::new(kind))));
        }
        processes
    }

    fn member(
        &self,
        server: &Server,
        dir: &TopologyDir,
        directory: PathBuf,
        passwords: Passwords,
    ) -> Patroni {
        Patroni {
            name: server.name.clone(),
            cluster: dir.name.clone(),
            directory,
            port: server.port,
            rest: server.rest.unwrap_or_default(),
            etcd: server.etcd.clone(),
            lease_s: self.lease_s,
            passwords,
        }
    }
}

fn process(name: &str, kind: ProcessKind, region: &str, port: u16, admin: Option<u16>) -> Process {
    Process {
        name: name.to_owned(),
        kind,
        region: region.to_owned(),
        pid: None,
        http: at(port),
        admin: admin.map(at),
        data_dir: None,
    }
}
