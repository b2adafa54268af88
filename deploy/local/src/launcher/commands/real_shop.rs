//! Gives the services the settings of a real shop.

use deploy_api::ProcessKind;

use super::{Nodes, Service};
use crate::{
    config::{
        settings::{
            self, Https, Settings,
            variables::{Host, PublicEdge},
        },
        topology::Spec,
        topology_dir::Ports,
    },
    launcher::stores::ACME,
};

/// A proxy's configuration names the ports of the first region.
pub(super) fn pin_ports(spec: &Spec, ports: &mut Ports) {
    let https = spec.settings.as_ref().map(|settings| &settings.https);
    if let Some(Https::Proxy {
        shop_port,
        admin_port,
    }) = https
    {
        ports.pin(&format!("edge-{}", spec.regions[0].name), *shop_port);
        ports.pin("admin", *admin_port);
    }
}

impl Nodes<'_> {
    pub(super) fn apply(
        &self,
        settings: &Settings,
        services: &mut [Service],
    ) -> anyhow::Result<()> {
        let data = self.dir.data_of("");
        settings.write_secrets(&data)?;
        let host = Host {
            secrets: &data,
            networks: "127.0.0.1",
        };
        for service in services.iter_mut() {
            service.ignored = settings::names().collect();
            let variables = settings.variables(service.kind, &host);
            service.environment.extend(variables);
        }
        let first = services.iter().find(|at| at.kind == ProcessKind::Admin);
        let dashboard = first.map(|first| first.http.clone()).unwrap_or_default();
        let public = PublicEdge {
            acme_folder: &self.dir.data_of(ACME),
            dashboard: &dashboard,
            mapped: None,
        };
        // The machine has one port 443.
        if let Some(first) = services.iter_mut().find(|at| at.kind == ProcessKind::Edge) {
            first.environment.extend(settings.https_variables(&public));
        }
        Ok(())
    }
}
