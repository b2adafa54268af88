//! Certificates for the processes of a topology. Their CA is in the topology's data directory.

use deploy_api::TlsFiles;
use dev_ca::DevCa;
use storefront_tls::{PeerName, TlsPaths};

use crate::{config::topology_dir::TopologyDir, launcher::node_ids::cluster_id};

/// The CA is created once. Each process has its own certificate, which is replaced long before it
/// expires.
pub(crate) struct Certificates {
    /// `None`: the inventory speaks plaintext.
    ca: Option<DevCa>,
    cluster: String,
}

impl Certificates {
    pub(crate) fn open(dir: &TopologyDir, plaintext: bool) -> anyhow::Result<Self> {
        let ca = if plaintext {
            None
        } else {
            Some(DevCa::open(&dir.data_of("tls"))?)
        };
        Ok(Self {
            ca,
            cluster: cluster_id(dir),
        })
    }

    fn files(&self, process: &str, role: &str) -> anyhow::Result<Option<TlsPaths>> {
        let Some(ca) = &self.ca else { return Ok(None) };
        let name: PeerName = format!("storefront://{}/{role}", self.cluster).parse()?;
        Ok(Some(ca.identity(process, &name)?))
    }

    /// Flags for an inventory node.
    pub(crate) fn node(&self, process: &str, id: u64) -> anyhow::Result<Vec<String>> {
        Ok(flags("", self.files(process, &format!("node/{id}"))?))
    }

    /// Flags for a service that calls the inventory.
    pub(crate) fn client(&self, process: &str) -> anyhow::Result<Vec<String>> {
        Ok(flags(
            "inventory-",
            self.files(process, &format!("client/{process}"))?,
        ))
    }

    /// Flags for a service that uses TLS with the other services.
    pub(crate) fn service(&self, process: &str) -> anyhow::Result<Vec<String>> {
        let files = self.files(process, &format!("client/{process}"))?;
        Ok(files
            .map(|files| flags("service-", Some(files)))
            .unwrap_or_default())
    }

    /// The certificate for people, and for tools outside the topology.
    pub(crate) fn operator(&self) -> anyhow::Result<Option<TlsFiles>> {
        let files = self.files("operator", "client/operator")?;
        Ok(files.map(|TlsPaths { ca, cert, key }| TlsFiles { ca, cert, key }))
    }
}

fn flags(prefix: &str, files: Option<TlsPaths>) -> Vec<String> {
    let Some(TlsPaths { ca, cert, key }) = files else {
        return vec![format!("--{prefix}plaintext")];
    };
    let flag = |(name, path): (&str, std::path::PathBuf)| {
        [
            format!("--{prefix}{name}"),
            path.to_string_lossy().into_owned(),
        ]
    };
    [("tls-ca", ca), ("tls-cert", cert), ("tls-key", key)]
        .into_iter()
        .flat_map(flag)
        .collect()
}
