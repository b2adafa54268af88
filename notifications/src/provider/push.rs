//! Messages in the shopper's browser (RFC 8030). Push services accept them without an account: a
//! signature says who sends them (RFC 8292).

use std::time::Duration;

use anyhow::Context;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use bytes::Bytes;
use http::{Request, StatusCode};
use orders_api::PushSubscription;
use ring::{
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair},
};
use serde_json::json;
use storefront_service::database::Pool;
use storefront_tls::PublicClient;
use time::OffsetDateTime;
use tokio::sync::OnceCell;
use url::{Host, Url};
use web_push_native::{Auth, WebPushBuilder, p256::PublicKey};

use super::error::SendError;
use crate::content::MessageContent;

/// A browser that is offline gets the message later.
const MESSAGE_TTL: Duration = Duration::from_secs(3 * 24 * 3600);

pub(crate) struct PushServices {
    http: PublicClient,
    sql: Pool,
    /// Domains of push services. Browsers choose the address, and it must not lead into the private
    /// network.
    domains: Vec<String>,
    /// `mailto:` address for the operators of push services.
    contact: String,
    key: OnceCell<EcdsaKeyPair>,
}

fn encoded(value: &serde_json::Value) -> String {
    BASE64.encode(value.to_string())
}

impl PushServices {
    pub(crate) fn new(
        sql: Pool,
        domains: Vec<String>,
        contact: &str,
        timeout: Duration,
    ) -> anyhow::Result<Self> {
        let http = PublicClient::only_public(timeout)?;
        let contact = format!("mailto:{contact}");
        Ok(Self {
            http,
            sql,
            domains,
            contact,
            key: OnceCell::new(),
        })
    }

    /// All instances sign with the same key, because browsers accept messages only from the key
    /// that they know.
    async fn key(&self) -> anyhow::Result<&EcdsaKeyPair> {
        let load = || async {
            let random = SystemRandom::new();
            let new = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random);
            let new = new.ok().context("the operating system has no randomness")?;
            let save = sqlx::query("insert into push_key (key) values ($1) on conflict do nothing")
                .bind(new.as_ref());
            save.execute(&self.sql).await?;
            let key: Vec<u8> = sqlx::query_scalar("select key from push_key")
                .fetch_one(&self.sql)
                .await?;
            EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &key, &random)
                .ok()
                .context("the push key is unreadable")
        };
        self.key.get_or_try_init(load).await
    }

    pub(crate) async fn public_key(&self) -> anyhow::Result<String> {
        Ok(BASE64.encode(self.key().await?.public_key()))
    }

    fn is_allowed(&self, endpoint: &Url) -> bool {
        let host = endpoint.host_str().unwrap_or_default();
        let is_known = self
            .domains
            .iter()
            .any(|domain| host == domain || host.ends_with(&format!(".{domain}")));
        is_known
            && (endpoint.scheme() == "https"
                || matches!(endpoint.host(), Some(Host::Ipv4(address)) if address.is_loopback()))
    }

    async fn authorization(&self, endpoint: &Url) -> anyhow::Result<String> {
        let expires_at = OffsetDateTime::now_utc() + Duration::from_secs(12 * 3600);
        let claims = json!({"aud": endpoint.origin().ascii_serialization(), "exp": expires_at.unix_timestamp(), "sub": self.contact});
        let signed = format!(
            "{}.{}",
            encoded(&json!({"typ": "JWT", "alg": "ES256"})),
            encoded(&claims)
        );
        let key = self.key().await?;
        let signature = key
            .sign(&SystemRandom::new(), signed.as_bytes())
            .ok()
            .context("the push key cannot sign")?;
        Ok(format!(
            "vapid t={signed}.{}, k={}",
            BASE64.encode(signature.as_ref()),
            BASE64.encode(key.public_key())
        ))
    }

    async fn request(
        &self,
        to: &PushSubscription,
        content: &MessageContent,
    ) -> anyhow::Result<Request<Bytes>> {
        let endpoint = Url::parse(&to.endpoint)?;
        anyhow::ensure!(
            self.is_allowed(&endpoint),
            "{} is no known push service",
            endpoint.host_str().unwrap_or_default()
        );
        let key = PublicKey::from_sec1_bytes(&BASE64.decode(&to.p256dh)?)?;
        let auth = BASE64.decode(&to.auth)?;
        let auth = <[u8; 16]>::try_from(auth)
            .ok()
            .context("the secret of a subscription has 16 bytes")?;
        let builder = WebPushBuilder::new(to.endpoint.parse()?, key, Auth::from(auth))
            .with_valid_duration(MESSAGE_TTL);
        let mut request = builder.build(content.push())?.map(Bytes::from);
        request.headers_mut().insert(
            "authorization",
            self.authorization(&endpoint).await?.parse()?,
        );
        Ok(request)
    }

    pub(crate) async fn send(
        &self,
        to: &PushSubscription,
        content: &MessageContent,
    ) -> Result<(), SendError> {
        let request = self
            .request(to, content)
            .await
            .map_err(|error| SendError::Bounced(format!("{error:#}")))?;
        let answer = self
            .http
            .send(request)
            .await
            .map_err(|error| SendError::Later(error.to_string()))?;
        match answer.status() {
            status if status.is_success() => Ok(()),
            status if status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error() => Err(
                SendError::Later(format!("the push service returned {status}")),
            ),
            // The shopper has withdrawn the permission.
            status => Err(SendError::Bounced(format!(
                "the push service returned {status}"
            ))),
        }
    }
}
