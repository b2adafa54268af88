//! The TLS identity of a process. It reloads its certificate files when they change.

use std::sync::Arc;

use rustls::{
    ClientConfig, ServerConfig,
    client::{ResolvesClientCert, Resumption},
    server::{ClientHello, NoServerSessionStorage, ResolvesServerCert},
    sign::CertifiedKey,
    version::TLS13,
};

use crate::{
    Acceptor, PeerName, TlsError, TlsPaths,
    current_files::CurrentFiles,
    files::provider,
    reload::reload_on_change,
    verify::{ExpectedPeer, Verifier},
};

/// An identity. Clones are cheap, and each new connection uses the files that were loaded last.
#[derive(Clone, Debug)]
pub struct Tls(Arc<CurrentFiles>);

impl Tls {
    /// Loads the files. Checks that the key belongs to the certificate, that a CA certificate has
    /// signed it, and that it is valid now. The error names the file that is wrong.
    pub fn open(paths: TlsPaths) -> Result<Self, TlsError> {
        Ok(Self(Arc::new(CurrentFiles::open(paths)?)))
    }

    /// Loads the files like [`Tls::open`], and also checks that the certificate names this node.
    pub fn open_node(paths: TlsPaths, cluster: &str, id: u64) -> Result<Self, TlsError> {
        let wanted = PeerName::node(cluster, id).map_err(|source| TlsError::Name {
            path: paths.cert.clone(),
            source,
        })?;
        let tls = Self::open(paths)?;
        let found = tls.name();
        if found != wanted {
            return Err(TlsError::OtherName {
                path: tls.0.paths().cert.clone(),
                found,
                wanted: wanted.to_string(),
            });
        }
        Ok(tls)
    }

    pub fn name(&self) -> PeerName {
        self.0.current().name.clone()
    }

    /// Returns the expiry of this process's certificate in seconds since 1970, if it has one.
    pub fn not_after(&self) -> Option<u64> {
        self.0.current().not_after
    }

    /// The same for the CA that has signed it.
    pub fn ca_not_after(&self) -> Option<u64> {
        self.0.current().ca_not_after
    }

    /// Checks the files for changes every 2 s, until the last clone is dropped. Requires a Tokio
    /// runtime.
    #[must_use]
    pub fn reloading(self) -> Self {
        tokio::spawn(reload_on_change(
            Arc::downgrade(&self.0),
            self.0.paths().stamp(),
        ));
        self
    }

    /// Creates the acceptor of a port. `port` becomes the label of its metrics.
    pub fn acceptor(&self, wanted: ExpectedPeer, port: &'static str) -> Acceptor {
        let resolver = Arc::new(Resolver(self.0.clone()));
        let verifier = Arc::new(Verifier::new(self.0.clone(), wanted));
        let builder =
            ServerConfig::builder_with_provider(provider()).with_protocol_versions(&[&TLS13]);
        // ring implements TLS 1.3, so this cannot fail.
        let builder = builder.unwrap_or_else(|error| unreachable!("ring and TLS 1.3: {error}"));
        let mut config = builder
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(resolver);
        // A resumed session would skip the certificate check, and so accept a certificate that is
        // no longer trusted.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Acceptor::new(Arc::new(config), port)
    }

    /// Creates the configuration for connections to the peer that `wanted` describes.
    pub(crate) fn client_config(&self, wanted: ExpectedPeer) -> Arc<ClientConfig> {
        let resolver = Arc::new(Resolver(self.0.clone()));
        let verifier = Arc::new(Verifier::new(self.0.clone(), wanted));
        let builder =
            ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[&TLS13]);
        let builder = builder.unwrap_or_else(|error| unreachable!("ring and TLS 1.3: {error}"));
        let builder = builder
            .dangerous()
            .with_custom_certificate_verifier(verifier);
        let mut config = builder.with_client_cert_resolver(resolver);
        config.resumption = Resumption::disabled();
        config.enable_sni = false;
        Arc::new(config)
    }
}

/// Presents the certificate that was loaded last.
#[derive(Debug)]
struct Resolver(Arc<CurrentFiles>);

impl ResolvesServerCert for Resolver {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.0.current().key.clone())
    }
}

impl ResolvesClientCert for Resolver {
    fn resolve(&self, _: &[&[u8]], _: &[rustls::SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.0.current().key.clone())
    }

    fn has_certs(&self) -> bool {
        true
    }
}
