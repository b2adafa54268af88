//! A certificate in memory and in the edge's folder.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use tokio_rustls::rustls::{
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    sign::CertifiedKey,
};

/// The file with the private key and the certificate chain for exactly these names.
pub(super) fn file_of(folder: &Path, names: &[String]) -> PathBuf {
    folder.join(format!("{}.pem", names.join("+")))
}

/// Replaces the file as a whole, so that key and certificate always belong together.
pub(super) fn store(file: &Path, pem: &str) -> io::Result<()> {
    let new = file.with_extension("new");
    let mut output = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&new)?;
    output.write_all(pem.as_bytes())?;
    output.sync_all()?;
    fs::rename(new, file)
}

#[derive(Clone, Debug)]
struct Issued {
    key: Arc<CertifiedKey>,
    not_before_s: i64,
    not_after_s: i64,
}

impl Issued {
    fn parse(pem: &[u8]) -> anyhow::Result<Self> {
        let chain = CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>()?;
        let secret = PrivateKeyDer::from_pem_slice(pem)?;
        let provider = storefront_tls::crypto_provider();
        let key = Arc::new(CertifiedKey::from_der(chain, secret, &provider)?);
        let (_, parsed) = x509_parser::parse_x509_certificate(key.end_entity_cert()?)?;
        Ok(Self {
            key: key.clone(),
            not_before_s: parsed.validity().not_before.timestamp(),
            not_after_s: parsed.validity().not_after.timestamp(),
        })
    }
}

#[derive(Debug)]
pub(super) struct Certificate {
    pub(super) names: Vec<String>,
    file: PathBuf,
    /// A file that covers these names among others. It serves until it is due.
    combined_file: Option<PathBuf>,
    current: RwLock<Option<Issued>>,
}

impl Certificate {
    pub(super) fn open(folder: &Path, names: Vec<String>, combined_file: Option<&Path>) -> Self {
        let certificate = Self {
            file: file_of(folder, &names),
            names,
            combined_file: combined_file.map(Path::to_path_buf),
            current: RwLock::new(None),
        };
        certificate.reload();
        certificate
    }

    pub(super) fn covers(&self, name: &str) -> bool {
        self.names.iter().any(|own| own.eq_ignore_ascii_case(name))
    }

    fn current(&self) -> Option<Issued> {
        let current = self.current.read().unwrap_or_else(PoisonError::into_inner);
        current.clone()
    }

    fn serve(&self, issued: Issued) {
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = Some(issued);
    }

    pub(super) fn key(&self) -> Option<Arc<CertifiedKey>> {
        self.current().map(|issued| issued.key)
    }

    /// Serves a newer certificate from the folder, which another edge may have stored.
    pub(super) fn reload(&self) {
        for file in std::iter::once(&self.file).chain(&self.combined_file) {
            if let Ok(pem) = fs::read(file)
                && let Ok(stored) = Issued::parse(&pem)
                && self
                    .current()
                    .is_none_or(|current| current.not_before_s < stored.not_before_s)
            {
                self.serve(stored);
            }
        }
    }

    /// Also serves a certificate that it cannot store, because authorities limit their number.
    pub(super) fn replace(&self, pem: &str) -> anyhow::Result<()> {
        self.serve(Issued::parse(pem.as_bytes())?);
        if let Err(error) = store(&self.file, pem) {
            let file = self.file.display();
            tracing::error!(%error, %file, "cannot store the certificate, so each start orders another; make the folder writable");
        }
        Ok(())
    }

    /// Returns the time until a third of the validity is left.
    pub(super) fn time_to_renewal(&self) -> Duration {
        let due_s = self.current().map_or(0, |issued| {
            issued.not_after_s - (issued.not_after_s - issued.not_before_s) / 3
        });
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        Duration::from_secs(u64::try_from(due_s).unwrap_or_default()).saturating_sub(now)
    }
}
