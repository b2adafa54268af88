//! A development CA in a directory, for clusters on one machine and for tests.
//!
//! It cannot revoke certificates. Operators of a real cluster use their own CA.

mod files;

use std::{
    io,
    ops::Range,
    path::{Path, PathBuf},
};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, SanType,
};
use storefront_tls::{PeerName, Tls, TlsPaths};
use time::{Duration, OffsetDateTime};

/// With rcgen's default, P-384, a handshake takes many times as long. After an election, the new
/// connections then delay the heartbeats, and cause the next election.
const KEY_TYPE: &rcgen::SignatureAlgorithm = &rcgen::PKCS_ECDSA_P256_SHA256;

/// Validity of the CA certificate. Remove its directory to get a new CA.
const CA_LIFE: Duration = Duration::days(20 * 365);

/// Validity of an issued certificate, and the remaining validity at which it is replaced.
const VALIDITY: Duration = Duration::days(365);
const RENEW_BEFORE: Duration = Duration::days(90);

/// Certificates become valid one hour before they are issued, because the clocks of containers
/// differ.
const CLOCKS_DIFFER: Duration = Duration::hours(1);

#[derive(Debug, thiserror::Error)]
pub enum DevCaError {
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error(
        "{path} is damaged ({reason}); remove {directory} and restart the topology to create a new CA"
    )]
    Damaged {
        path: PathBuf,
        directory: PathBuf,
        reason: String,
    },
    #[error("cannot create a certificate: {0}")]
    NotMade(#[from] rcgen::Error),
}

/// A certificate authority. Only its owner can read the keys.
pub struct DevCa {
    directory: PathBuf,
    issuer: Issuer<'static, KeyPair>,
}

impl DevCa {
    /// Opens the CA in a directory, or creates one.
    pub fn open(directory: &Path) -> Result<Self, DevCaError> {
        files::make_private(directory)?;
        let key_file = directory.join("ca.key");
        let certificate_file = directory.join("ca.pem");
        let directory = directory.to_owned();
        if let Some(pem) = files::read(&key_file)? {
            let damaged = |path: &Path, reason: String| DevCaError::Damaged {
                path: path.to_owned(),
                directory: directory.clone(),
                reason,
            };
            let key =
                KeyPair::from_pem(&pem).map_err(|error| damaged(&key_file, error.to_string()))?;
            if files::read(&certificate_file)?.is_some() {
                return Ok(Self {
                    directory,
                    issuer: Issuer::new(authority(), key),
                });
            }
            return Err(damaged(&certificate_file, "it is missing".to_owned()));
        }
        let key = KeyPair::generate_for(KEY_TYPE)?;
        let now = OffsetDateTime::now_utc();
        let mut params = authority();
        (params.not_before, params.not_after) = (now - CLOCKS_DIFFER, now + CA_LIFE);
        let certificate = params.self_signed(&key)?;
        files::write(&certificate_file, certificate.pem().as_bytes(), false)?;
        // Write the key last: a CA that has its key is complete.
        files::write(&key_file, key.serialize_pem().as_bytes(), true)?;
        Ok(Self {
            directory,
            issuer: Issuer::new(authority(), key),
        })
    }

    /// Returns the certificate and key files with this stem. Issues a new certificate if there is
    /// none, if it names another identity, or if it expires soon.
    pub fn identity(&self, stem: &str, name: &PeerName) -> Result<TlsPaths, DevCaError> {
        let now = OffsetDateTime::now_utc();
        let paths = self.paths(stem);
        let enough = u64::try_from((now + RENEW_BEFORE).unix_timestamp()).unwrap_or_default();
        let is_good =
            |found: &Tls| found.name() == *name && found.not_after().is_none_or(|end| end > enough);
        if Tls::open(paths.clone()).is_ok_and(|found| is_good(&found)) {
            return Ok(paths);
        }
        self.issue(stem, name, now - CLOCKS_DIFFER..now + VALIDITY)
    }

    /// Issues a new certificate for this period. Processes that use the files reload them.
    pub fn issue(
        &self,
        stem: &str,
        name: &PeerName,
        valid: Range<OffsetDateTime>,
    ) -> Result<TlsPaths, DevCaError> {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::CommonName, name.to_string());
        params.subject_alt_names = vec![SanType::URI(name.to_string().try_into()?)];
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // Services serve each other too. A caller checks the name in the certificate.
        params.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ClientAuth,
            ExtendedKeyUsagePurpose::ServerAuth,
        ];
        params.use_authority_key_identifier_extension = true;
        (params.not_before, params.not_after) = (valid.start, valid.end);
        let key = KeyPair::generate_for(KEY_TYPE)?;
        let certificate = params.signed_by(&key, &self.issuer)?;
        let paths = self.paths(stem);
        files::write(&paths.key, key.serialize_pem().as_bytes(), true)?;
        files::write(&paths.cert, certificate.pem().as_bytes(), false)?;
        Ok(paths)
    }

    fn paths(&self, stem: &str) -> TlsPaths {
        let of = |ending: &str| self.directory.join(format!("{stem}.{ending}"));
        TlsPaths {
            ca: self.directory.join("ca.pem"),
            cert: of("pem"),
            key: of("key"),
        }
    }
}

/// Creates the CA's parameters. They are constant except for the validity, so the key alone is
/// enough to restore the issuer.
fn authority() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params
        .distinguished_name
        .push(DnType::CommonName, "storefront development authority");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    fn name(text: &str) -> PeerName {
        text.parse().unwrap()
    }

    #[test]
    fn all_keys_are_p256() {
        let folder = tempfile::tempdir().unwrap();
        let ca = DevCa::open(folder.path()).unwrap();
        let node = ca.identity("node-1", &name("storefront://c/node/1"));
        for file in [node.unwrap().key, folder.path().join("ca.key")] {
            let key = KeyPair::from_pem(&fs::read_to_string(file).unwrap()).unwrap();
            assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
        }
    }

    #[test]
    fn reuses_the_ca_and_valid_certificates() {
        let folder = tempfile::tempdir().unwrap();
        let directory = folder.path().join("tls");
        let one = name("storefront://c/node/1");
        let first = DevCa::open(&directory)
            .unwrap()
            .identity("node-1", &one)
            .unwrap();
        let contents = || [&first.ca, &first.cert, &first.key].map(|file| fs::read(file).unwrap());
        let before = contents();
        let ca = DevCa::open(&directory).unwrap();
        assert_eq!(ca.identity("node-1", &one).unwrap(), first);
        assert_eq!(contents(), before);
        for file in [&first.key, &directory.join("ca.key")] {
            assert_eq!(
                fs::metadata(file).unwrap().permissions().mode() & 0o777,
                0o600,
                "{}",
                file.display()
            );
        }
        assert_eq!(
            fs::metadata(&directory).unwrap().permissions().mode() & 0o777,
            0o700
        );
        // Another identity, an early expiry or a missing file lead to a new certificate from the
        // same CA.
        let two = name("storefront://c/node/2");
        assert_eq!(
            Tls::open(ca.identity("node-1", &two).unwrap())
                .unwrap()
                .name(),
            two
        );
        let now = OffsetDateTime::now_utc();
        let short = ca
            .issue(
                "node-1",
                &two,
                now - CLOCKS_DIFFER..now + Duration::days(30),
            )
            .unwrap();
        let end = Tls::open(short.clone()).unwrap().not_after().unwrap();
        assert!(
            Tls::open(ca.identity("node-1", &two).unwrap())
                .unwrap()
                .not_after()
                .unwrap()
                > end
        );
        fs::remove_file(&short.key).unwrap();
        assert!(Tls::open(ca.identity("node-1", &two).unwrap()).is_ok());
        assert_eq!(fs::read(&first.ca).unwrap(), before[0]);
    }

    #[test]
    fn the_error_names_a_damaged_ca() {
        let folder = tempfile::tempdir().unwrap();
        DevCa::open(folder.path()).unwrap();
        let key = folder.path().join("ca.key");
        fs::write(&key, "no key").unwrap();
        let Err(error) = DevCa::open(folder.path()) else {
            panic!("accepted a damaged key")
        };
        assert!(error.to_string().contains("ca.key is damaged"), "{error}");
    }
}
