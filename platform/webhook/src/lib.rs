//! Signed requests to URLs that staff enter. They follow <https://www.standardwebhooks.com>.

use std::time::Duration;

use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http::{Request, StatusCode};
use ring::hmac;
use storefront_tls::{PublicClient, PublicError, TlsError};
use time::OffsetDateTime;
use url::Url;

/// Returns the URL if it is encrypted and names no user. The client refuses private addresses later,
/// after it has asked DNS. `allows_private` lifts both rules, for tests and local shops.
pub fn checked_url(url: &str, allows_private: bool) -> Option<Url> {
    let is_encrypted =
        |url: &Url| url.scheme() == "https" || (allows_private && url.scheme() == "http");
    Url::parse(url)
        .ok()
        .filter(|url| url.has_host() && url.username().is_empty() && is_encrypted(url))
}

pub struct Payload<'a> {
    /// The same for each attempt.
    pub id: &'a str,
    pub content_type: &'static str,
    pub body: &'a str,
    pub secret: &'a [u8],
    /// Signs too, while the receiver may still have it.
    pub old_secret: Option<&'a [u8]>,
}

impl Payload<'_> {
    fn signatures(&self, timestamp: i64) -> String {
        let signed = format!("{}.{timestamp}.{}", self.id, self.body);
        let sign = |secret: &[u8]| {
            let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
            let signature = hmac::sign(&key, signed.as_bytes());
            format!("v1,{}", STANDARD.encode(signature))
        };
        let secrets = std::iter::once(self.secret).chain(self.old_secret);
        secrets.map(sign).collect::<Vec<_>>().join(" ")
    }
}

#[derive(Debug, thiserror::Error)]
pub enum SendError {
    #[error("use an address that begins with https://")]
    RefusedUrl,
    #[error(transparent)]
    InvalidRequest(#[from] http::Error),
    #[error(transparent)]
    NoResponse(#[from] PublicError),
}

/// Follows no redirects, and never retries. Cheap to clone.
#[derive(Clone, Debug)]
pub struct WebhookClient {
    http: PublicClient,
    allows_private: bool,
}

impl WebhookClient {
    pub fn new(timeout: Duration, allows_private: bool) -> Result<Self, TlsError> {
        let http = if allows_private {
            PublicClient::new(timeout)?
        } else {
            PublicClient::only_public(timeout)?
        };
        Ok(Self {
            http,
            allows_private,
        })
    }

    /// See [`checked_url`].
    pub fn checked_url(&self, url: &str) -> Option<Url> {
        checked_url(url, self.allows_private)
    }

    /// Returns the status, and the first `max_bytes` of the body.
    pub async fn send(
        &self,
        url: &str,
        payload: Payload<'_>,
        max_bytes: usize,
    ) -> Result<(StatusCode, Vec<u8>), SendError> {
        let url = self.checked_url(url).ok_or(SendError::RefusedUrl)?;
        let timestamp = OffsetDateTime::now_utc().unix_timestamp();
        let request = Request::post(url.as_str())
            .header("content-type", payload.content_type)
            .header("webhook-id", payload.id)
            .header("webhook-timestamp", timestamp)
            .header("webhook-signature", payload.signatures(timestamp))
            .body(Bytes::from(payload.body.to_owned()))?;
        Ok(self.http.send_and_peek(request, max_bytes).await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_that_of_the_standards_test_vector() {
        let secret = STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let payload = Payload {
            id: "msg_p5jXN8AQM9LWM0D4loKWxJek",
            content_type: "application/json",
            body: r#"{"test": 2432232314}"#,
            secret: &secret,
            old_secret: None,
        };
        assert_eq!(
            payload.signatures(1_614_265_330),
            "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
        );
    }

    #[test]
    fn only_a_local_shop_takes_unencrypted_urls() {
        assert!(checked_url("https://rates.example/quote", false).is_some());
        assert!(checked_url("http://rates.example/quote", false).is_none());
        assert!(checked_url("http://rates.example/quote", true).is_some());
        for url in ["https://ada@rates.example", "ftp://rates.example", "rates"] {
            assert!(checked_url(url, true).is_none(), "{url}");
        }
    }
}
