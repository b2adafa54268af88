//! Whether the certificate that shoppers get is within its validity.

use std::{
    fmt,
    sync::Arc,
    time::{SystemTime, UNIX_EPOCH},
};

use tokio_rustls::rustls::sign::CertifiedKey;

/// An edge without a certificate presents one that has expired in this year.
pub(crate) const PLACEHOLDER_YEAR: i32 = 2000;

#[derive(Clone)]
pub struct PublicCertificate(Arc<dyn Fn() -> Option<Arc<CertifiedKey>> + Send + Sync>);

impl PublicCertificate {
    /// `presented` returns what a handshake for the shop's domain would get now.
    pub fn new(presented: impl Fn() -> Option<Arc<CertifiedKey>> + Send + Sync + 'static) -> Self {
        Self(Arc::new(presented))
    }

    /// Why browsers refuse it now. The text reveals nothing that a handshake would not.
    pub fn problem(&self) -> Option<String> {
        const MISSING: &str = "the edge has no certificate yet";
        let Some(key) = self.0() else {
            return Some(MISSING.to_owned());
        };
        let der = key.end_entity_cert().ok();
        let Some(Ok((_, parsed))) = der.map(|der| x509_parser::parse_x509_certificate(der)) else {
            return Some("the edge's certificate is malformed".to_owned());
        };
        let from = parsed.validity().not_before;
        let until = parsed.validity().not_after;
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let now_s = i64::try_from(now.unwrap_or_default().as_secs()).unwrap_or(i64::MAX);
        if until.to_datetime().year() == PLACEHOLDER_YEAR {
            Some(MISSING.to_owned())
        } else if now_s > until.timestamp() {
            Some(format!("the edge's certificate expired on {until}"))
        } else if now_s < from.timestamp() {
            Some(format!("the edge's certificate is not valid before {from}"))
        } else {
            None
        }
    }
}

impl fmt::Debug for PublicCertificate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("PublicCertificate")
    }
}
