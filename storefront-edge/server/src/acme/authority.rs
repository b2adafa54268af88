//! Orders certificates from the certificate authority.

use std::{path::Path, pin::Pin, time::Duration};

use anyhow::Context;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use bytes::Bytes;
use http::Request;
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, Error, Identifier,
    Key, NewOrder, OrderStatus, RetryPolicy,
};
use p256::{SecretKey, pkcs8::EncodePrivateKey};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use sha2::{Digest, Sha256};
use storefront_tls::{Connector, HttpClient, RequestBody};
use tokio::sync::OnceCell;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;

/// Timeouts for a connection to the authority, and for a whole order.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ORDER_TIMEOUT: Duration = Duration::from_secs(300);

/// The thumbprint of the account's public key (RFC 7638).
pub(super) fn thumbprint(key: &SecretKey) -> String {
    let point = key.public_key().to_sec1_bytes();
    let coordinate =
        |from: usize| BASE64_URL_SAFE_NO_PAD.encode(point.get(from..from + 32).unwrap_or_default());
    let json = format!(
        r#"{{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}}"#,
        coordinate(1),
        coordinate(33)
    );
    BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(json))
}

/// The default, P-384, makes each handshake many times as slow.
pub(super) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// Connects at the first order. Simultaneous orders share the account.
pub(super) struct Authority<'a> {
    url: &'a str,
    ca: Option<&'a Path>,
    account_key: &'a SecretKey,
    account: OnceCell<Account>,
}

impl<'a> Authority<'a> {
    pub(super) fn new(url: &'a str, ca: Option<&'a Path>, account_key: &'a SecretKey) -> Self {
        Self {
            url,
            ca,
            account_key,
            account: OnceCell::new(),
        }
    }

    /// Returns a new private key and its certificate chain, as PEM.
    pub(super) async fn order(&self, names: &[String]) -> anyhow::Result<String> {
        tokio::time::timeout(ORDER_TIMEOUT, self.order_without_timeout(names))
            .await
            .with_context(|| format!("no certificate within {ORDER_TIMEOUT:?}"))?
    }

    async fn open_account(&self) -> anyhow::Result<Account> {
        let connector = Connector::public(self.ca)?.within(CONNECT_TIMEOUT);
        let key = PrivatePkcs8KeyDer::from(self.account_key.to_pkcs8_der()?.as_bytes().to_vec());
        let key = (Key::from_pkcs8_der(key.clone_key())?, key.into());
        let account = Account::builder_with_http(Box::new(Client(HttpClient::new(connector))));
        let (account, _) = account.create_from_key(key, self.url.to_owned()).await?;
        Ok(account)
    }

    async fn order_without_timeout(&self, names: &[String]) -> anyhow::Result<String> {
        let account = self.account.get_or_try_init(|| self.open_account()).await?;
        let identifiers: Vec<Identifier> = names.iter().cloned().map(Identifier::Dns).collect();
        let mut order = account.new_order(&NewOrder::new(&identifiers)).await?;
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status != AuthorizationStatus::Valid {
                let challenge = authorization.challenge(ChallengeType::Http01);
                challenge
                    .context("the authority does not support HTTP-01")?
                    .set_ready()
                    .await?;
            }
        }
        let polling = RetryPolicy::default().timeout(ORDER_TIMEOUT);
        let status = order.poll_ready(&polling).await?;
        anyhow::ensure!(
            status == OrderStatus::Ready,
            "the authority could not verify the domain; check its DNS record and port 80"
        );
        let (key, request) = signing_request(names)?;
        order.finalize_csr(&request).await?;
        let chain = order.poll_certificate(&polling).await?;
        Ok(format!("{key}{chain}"))
    }
}

/// Returns a new key as PEM, and its certificate signing request as DER.
fn signing_request(names: &[String]) -> Result<(String, Vec<u8>), rcgen::Error> {
    let key = new_key()?;
    let mut params = CertificateParams::new(names.to_vec())?;
    params.distinguished_name = DistinguishedName::new();
    let request = params.serialize_request(&key)?;
    Ok((key.serialize_pem(), request.der().to_vec()))
}

struct Client(HttpClient);

impl instant_acme::HttpClient for Client {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let response = self.0.send(request.map(RequestBody::streamed));
        Box::pin(async move {
            response
                .await
                .map(BytesResponse::from)
                .map_err(|error| Error::Other(error.into()))
        })
    }
}
