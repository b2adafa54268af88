//! The certificate of a public port. Its clients present none.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, PoisonError, RwLock},
};

use rustls::{
    ServerConfig,
    crypto::ring::Ticketer,
    server::{ClientHello, ResolvesServerCert},
    sign::CertifiedKey,
};

use crate::{
    TlsError,
    files::{Stamp, certified_key, provider, read},
    reload::{Reloadable, reload_on_change},
    tickets::SharedTickets,
};

/// A public certificate. Clones are cheap, and each new connection uses the files that were loaded
/// last.
#[derive(Clone, Debug)]
pub struct PublicTls(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    cert: PathBuf,
    key: PathBuf,
    current: RwLock<Arc<CertifiedKey>>,
}

impl PublicTls {
    /// Loads a certificate chain and its private key. The error names the file that is wrong.
    pub fn open(cert: &Path, key: &Path) -> Result<Self, TlsError> {
        let current = RwLock::new(Arc::new(certified_key(cert, key)?));
        Ok(Self(Arc::new(Inner {
            cert: cert.to_owned(),
            key: key.to_owned(),
            current,
        })))
    }

    /// Checks the files for changes every 2 s, until the last clone is dropped. Requires a Tokio
    /// runtime.
    #[must_use]
    pub fn reloading(self) -> Self {
        tokio::spawn(reload_on_change(Arc::downgrade(&self.0), self.0.stamp()));
        self
    }

    /// The certificate that a new connection gets.
    pub fn current(&self) -> Arc<CertifiedKey> {
        let current = self.0.current.read();
        current.unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Configures TLS 1.2 and 1.3 with these protocols, the preferred one first. Early data stays
    /// disabled, because an attacker could replay it. With the same `ticket_secret`, several
    /// servers can resume each other's sessions of TLS 1.3.
    pub fn server_config(
        &self,
        protocols: &[&[u8]],
        ticket_secret: Option<&Path>,
    ) -> Result<Arc<ServerConfig>, TlsError> {
        let unusable = |error: rustls::Error| TlsError::Unusable {
            path: self.0.cert.clone(),
            reason: error.to_string(),
        };
        let builder = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(unusable)?;
        let mut config = builder
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(self.clone()));
        config.ticketer = match ticket_secret {
            Some(secret) => Arc::new(SharedTickets::new(&read(secret)?)),
            None => Ticketer::new().map_err(unusable)?,
        };
        // Browsers need one connection for HTTP/2, and get a new ticket with each.
        config.send_tls13_tickets = 1;
        config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
        Ok(Arc::new(config))
    }
}

impl Reloadable for Inner {
    fn stamp(&self) -> Stamp {
        Stamp::of(&[&self.cert, &self.key])
    }

    /// Publishes nothing: operators monitor the expiry of a public certificate from outside, as
    /// clients see it.
    fn publish_metrics(&self) {}

    fn reload(&self) -> bool {
        match certified_key(&self.cert, &self.key) {
            Ok(new) => {
                *self.current.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(new);
                tracing::info!(certificate = %self.cert.display(), "loaded the new public certificate");
                true
            }
            Err(error) => {
                tracing::error!(%error, "cannot load the new public certificate; the old one stays in use");
                false
            }
        }
    }
}

impl ResolvesServerCert for PublicTls {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current())
    }
}
