//! A pooled HTTP/1.1 client for mutual TLS and plaintext.

use std::{error::Error as StdError, fmt, time::Duration};

use http::{Request, Response};
use hyper::body::Incoming;
use hyper_util::{
    client::legacy::{Client, Error},
    rt::{TokioExecutor, TokioTimer},
};

use crate::{Connector, RequestBody, refusal};

/// Limit of idle connections per node. A burst may open more, which close afterwards.
const MAX_IDLE: usize = 256;

/// How long a client may keep an idle connection to a service. Services wait longer, because a
/// request that crosses their close has an unknown outcome.
pub const POOL_IDLE_TIMEOUT: Duration = Duration::from_secs(25);

/// An HTTP client. Clones are cheap and share their connections.
#[derive(Clone)]
pub struct HttpClient {
    client: Client<Connector, RequestBody>,
}

impl fmt::Debug for HttpClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpClient").finish_non_exhaustive()
    }
}

/// The reason why a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// One side rejected the other's certificate, so the server executed nothing.
    #[error("{0}")]
    Untrusted(String),
    /// The connection failed, so the server executed nothing.
    #[error("no connection: {}", root(.0))]
    NoConnection(#[source] Error),
    /// The connection ended before the response. The server may have executed the request.
    #[error("no answer: {}", root(.0))]
    NoAnswer(#[source] Error),
}

/// Returns the innermost cause, which names the actual failure.
fn root(error: &Error) -> String {
    let mut cause: &dyn StdError = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string()
}

fn classify(error: Error) -> RequestError {
    match refusal::refused_us(&error).or_else(|| refusal::refused_them(&error)) {
        Some(why) => RequestError::Untrusted(why),
        None if error.is_connect() => RequestError::NoConnection(error),
        None => RequestError::NoAnswer(error),
    }
}

impl HttpClient {
    pub fn new(connector: Connector) -> Self {
        let mut builder = Client::builder(TokioExecutor::new());
        builder
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(POOL_IDLE_TIMEOUT)
            .pool_max_idle_per_host(MAX_IDLE);
        Self {
            client: builder.build(connector),
        }
    }

    /// Sends a request. Its URI needs a host and a port. This function has no deadline: wrap it in
    /// a timeout.
    pub fn send(
        &self,
        request: Request<RequestBody>,
    ) -> impl Future<Output = Result<Response<Incoming>, RequestError>> + Send + use<> {
        // Each crate that awaits an `async` block compiles it again, so hyper is called outside.
        let response = self.client.request(request);
        async move { response.await.map_err(classify) }
    }
}
