//! Requests to servers of other companies.

use std::{path::Path, time::Duration};

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use tokio::time::{Instant, timeout_at};

use crate::{Connector, HttpClient, RequestBody, TlsError};

/// Size limit of a response. The largest ones are images, which may be as large as uploaded ones.
const MAX_BYTES: usize = 15 * 1024 * 1024;

/// Servers on other continents need longer than our own.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct PublicError(String);

/// Trusts the certificate authorities of the operating system. Follows no redirects, because they
/// could lead into the private network. Cheap to clone.
#[derive(Clone, Debug)]
pub struct PublicClient {
    encrypted: HttpClient,
    /// For servers on the same machine.
    plain: HttpClient,
    limit: Duration,
}

impl PublicClient {
    /// `limit`: the time limit of each request.
    pub fn new(limit: Duration) -> Result<Self, TlsError> {
        Self::trusting(None, limit)
    }

    /// Like [`Self::new`]. With `ca`, it trusts only the certificate authorities in that file.
    pub fn trusting(ca: Option<&Path>, limit: Duration) -> Result<Self, TlsError> {
        let encrypted = HttpClient::new(Connector::public(ca)?.within(CONNECT_LIMIT));
        Ok(Self {
            encrypted,
            plain: HttpClient::new(Connector::plaintext()),
            limit,
        })
    }

    /// Like [`Self::new`], but refuses to send HTTPS requests to private addresses. Use it for URLs
    /// that shoppers or staff enter.
    pub fn only_public(limit: Duration) -> Result<Self, TlsError> {
        let mut connector = Connector::public(None)?.within(CONNECT_LIMIT);
        connector.only_public = true;
        Ok(Self {
            encrypted: HttpClient::new(connector),
            ..Self::new(limit)?
        })
    }

    /// Like [`Self::only_public`], and also refuses to send unencrypted requests to private
    /// addresses. Use it for URLs that come from other shops.
    pub fn of_strangers(limit: Duration) -> Result<Self, TlsError> {
        Ok(Self {
            plain: HttpClient::new(Connector::plaintext_to_public().within(CONNECT_LIMIT)),
            ..Self::only_public(limit)?
        })
    }

    pub async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, PublicError> {
        let exchange = async {
            let (parts, body) = self.start(request).await?.into_parts();
            let body = Limited::new(body, MAX_BYTES)
                .collect()
                .await
                .map_err(|error| PublicError(error.to_string()))?;
            Ok(Response::from_parts(parts, body.to_bytes()))
        };
        let late = |_| PublicError(format!("no response within {:?}", self.limit));
        tokio::time::timeout(self.limit, exchange)
            .await
            .map_err(late)?
    }

    /// Returns the status and the first `max` bytes of the body. The server may send the rest
    /// slowly or without end.
    pub async fn send_and_peek(
        &self,
        request: Request<Bytes>,
        max: usize,
    ) -> Result<(StatusCode, Vec<u8>), PublicError> {
        let deadline = Instant::now() + self.limit;
        let late = |_| PublicError(format!("no response within {:?}", self.limit));
        let response = timeout_at(deadline, self.start(request))
            .await
            .map_err(late)??;
        let status = response.status();
        let mut body = response.into_body();
        let mut start = Vec::new();
        while start.len() < max
            && let Ok(Some(Ok(frame))) = timeout_at(deadline, body.frame()).await
        {
            start.extend(frame.into_data().unwrap_or_default());
        }
        start.truncate(max);
        Ok((status, start))
    }

    async fn start(&self, request: Request<Bytes>) -> Result<Response<Incoming>, PublicError> {
        let http = if request.uri().scheme_str() == Some("https") {
            &self.encrypted
        } else {
            &self.plain
        };
        http.send(request.map(RequestBody::from))
            .await
            .map_err(|error| PublicError(error.to_string()))
    }
}
