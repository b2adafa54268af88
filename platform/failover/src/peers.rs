//! Requests to the instances of another service.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use bytes::Bytes;
use http::{HeaderValue, Method, Request, Response, Uri, header};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use serde::Serialize;
use storefront_tls::{
    Connector, HttpClient, RequestBody, RequestError, keep_resolved, service_connector,
};
use storefront_types::CallContext;
use tokio::task::JoinSet;

use crate::{
    BreakerSettings, Failure, Health, Outcome, PROBE_OFTEN, PROBE_RARELY, Primary, Reached, Repeat,
    Target, first_answer, probe_instance,
};

/// Size limit of a response. A page of 200 products has about 1 MB.
const MAX_BYTES: usize = 16 * 1024 * 1024;

/// Services send each other few requests. So the first one without an answer already sends the next
/// ones to another instance, until a probe succeeds.
const FAILURES: u32 = 1;

#[derive(Debug, thiserror::Error)]
pub enum PeerError {
    /// No instance executed the request, or the caller may repeat it.
    #[error("no instance responded: {0}")]
    Unavailable(String),
    /// An instance may have executed the request.
    #[error("the outcome of the request is unknown: {0}")]
    Unknown(String),
}

impl Failure for PeerError {
    fn reached(&self) -> Reached {
        match self {
            Self::Unavailable(_) => Reached::Unsent,
            Self::Unknown(_) => Reached::Unknown,
        }
    }
}

fn unavailable(error: impl std::fmt::Display) -> PeerError {
    PeerError::Unavailable(error.to_string())
}

#[derive(Debug)]
struct Instance {
    /// `host:port`.
    address: String,
    health: Arc<Health>,
}

/// The instances of a service, the nearest first. The others get requests only while it fails.
/// Cheap to clone.
#[derive(Clone, Debug)]
pub struct Peers {
    http: HttpClient,
    instances: Arc<[Instance]>,
    /// Time limit for each instance.
    limit: Duration,
    /// Requests go to the instance that is nearest to it.
    primary: Option<Primary>,
    /// They begin with the first failure, unless the primary is followed, and end with the last clone.
    probes: Arc<OnceLock<JoinSet<()>>>,
}

impl Peers {
    /// Instances that expect the identity of a service.
    pub fn new(addresses: &[String], limit: Duration) -> Self {
        Self::over(service_connector(), addresses, limit)
    }

    /// Private ports without TLS, such as the admin ports of edges.
    pub fn in_plaintext(addresses: &[String], limit: Duration) -> Self {
        Self::over(Connector::plaintext(), addresses, limit)
    }

    fn over(connector: Connector, addresses: &[String], limit: Duration) -> Self {
        keep_resolved(addresses);
        let instance = |address: &String| Instance {
            address: address.clone(),
            health: Arc::new(Health::new(BreakerSettings {
                consecutive: FAILURES,
                ..BreakerSettings::default()
            })),
        };
        Self {
            http: HttpClient::new(connector),
            instances: addresses.iter().map(instance).collect(),
            limit,
            primary: None,
            probes: Arc::default(),
        }
    }

    /// For the instances of `orders`: follows their reports. Requires a Tokio runtime.
    pub fn find_primary(&self) -> Primary {
        self.start_probes(PROBE_OFTEN);
        Primary::measured_by(self.instances.iter().map(|at| at.health.clone()))
    }

    /// Prefers the instance that is nearest to the primary. Requires a Tokio runtime.
    #[must_use]
    pub fn beside(mut self, primary: &Primary) -> Self {
        self.start_probes(PROBE_RARELY);
        self.primary = Some(primary.clone());
        self
    }

    /// Probes with this pause, unless the probes run already. Requires a Tokio runtime.
    pub fn start_probes(&self, pause: Duration) {
        let probe = |instance: &Instance| {
            let http = self.http.clone();
            let address = instance.address.clone();
            let health = instance.health.clone();
            async move {
                let log = |state| _ = health.log_change(&address, state);
                probe_instance(&http, &address, &health, pause, log).await;
            }
        };
        self.probes
            .get_or_init(|| self.instances.iter().map(probe).collect());
    }

    /// The health of each instance, in the order of the addresses.
    pub fn health(&self) -> impl Iterator<Item = &Health> {
        self.instances.iter().map(|instance| &*instance.health)
    }

    fn targets(&self) -> Vec<Target<&Instance>> {
        let mut instances: Vec<&Instance> = self.instances.iter().collect();
        if let Some(primary) = &self.primary {
            primary.sort(&mut instances, |instance| instance.health.clone());
        }
        Target::in_order(instances, |instance| instance.health.clone())
    }

    /// Sends a request to the nearest instance that works, and to the next one if it does not
    /// answer. The URI has only a path.
    ///
    /// With `may_repeat`, also continues after a timeout or an error of the server.
    pub async fn send(
        &self,
        context: &CallContext,
        request: &Request<Bytes>,
        may_repeat: bool,
    ) -> Result<Response<Bytes>, PeerError> {
        let repeat = if may_repeat {
            Repeat::UntilSuccess
        } else {
            Repeat::IfUnsent
        };
        let ask = |target| self.send_to(target, context, request);
        let answer = first_answer(self.targets(), repeat, ask, || true).await;
        match answer.unwrap_or_else(|| Err(unavailable("there is no address"))) {
            Ok(failed) if may_repeat && failed.status().is_server_error() => {
                Err(unavailable(failed.status()))
            }
            Err(PeerError::Unknown(error)) if may_repeat => Err(PeerError::Unavailable(error)),
            answer => answer,
        }
    }

    async fn send_to(
        &self,
        target: Target<&Instance>,
        context: &CallContext,
        request: &Request<Bytes>,
    ) -> Result<Response<Bytes>, PeerError> {
        let address = &target.instance.address;
        let attempt = target.instance.health.begin(target.is_last_resort);
        let attempt = attempt.ok_or_else(|| unavailable(format!("{address} failed recently")))?;
        let exchange = async {
            let response = self.open(address, context, request).await?;
            let (parts, body) = response.into_parts();
            let body = Limited::new(body, MAX_BYTES).collect().await;
            let body = body.map_err(|error| PeerError::Unknown(format!("{address}: {error}")))?;
            Ok(Response::from_parts(parts, body.to_bytes()))
        };
        let answer = match tokio::time::timeout(self.limit, exchange).await {
            Ok(answer) => answer,
            Err(_) => Err(self.late(address)),
        };
        let changed = attempt.finish(match &answer {
            Ok(_) => Outcome::Worked,
            Err(_) => Outcome::Failed,
        });
        if let Some(state) = changed {
            target.instance.health.log_change(address, state);
            self.start_probes(PROBE_RARELY);
        }
        answer
    }

    fn late(&self, address: &str) -> PeerError {
        PeerError::Unknown(format!("{address}: no response within {:?}", self.limit))
    }

    /// Returns the response when its head has arrived.
    async fn open(
        &self,
        address: &str,
        context: &CallContext,
        request: &Request<Bytes>,
    ) -> Result<Response<Incoming>, PeerError> {
        let path = request.uri().path_and_query();
        let path = path.map_or("/", |path| path.as_str());
        let uri: Uri = format!("http://{address}{path}")
            .parse()
            .map_err(unavailable)?;
        let mut sent = Request::new(RequestBody::from(request.body().clone()));
        *sent.method_mut() = request.method().clone();
        *sent.uri_mut() = uri;
        *sent.headers_mut() = request.headers().clone();
        for (name, value) in context.headers() {
            let value = HeaderValue::try_from(value).map_err(unavailable)?;
            sent.headers_mut().insert(name, value);
        }
        self.http.send(sent).await.map_err(|error| match error {
            RequestError::NoAnswer(_) => PeerError::Unknown(format!("{address}: {error}")),
            _ => unavailable(format!("{address}: {error}")),
        })
    }

    pub async fn get(
        &self,
        context: &CallContext,
        path: &str,
    ) -> Result<Response<Bytes>, PeerError> {
        self.send(context, &request(Method::GET, path, Bytes::new())?, true)
            .await
    }

    /// Sends JSON. The service must accept the same request twice.
    pub async fn post(
        &self,
        context: &CallContext,
        path: &str,
        body: &impl Serialize,
    ) -> Result<Response<Bytes>, PeerError> {
        let body = serde_json::to_vec(body).map_err(unavailable)?;
        self.send(context, &request(Method::POST, path, body.into())?, true)
            .await
    }

    /// Sends JSON once, and only to the instance at this position.
    pub async fn post_to(
        &self,
        position: usize,
        context: &CallContext,
        path: &str,
        body: &impl Serialize,
    ) -> Result<Response<Bytes>, PeerError> {
        let instance = self.instances.get(position);
        let target = Target {
            instance: instance.ok_or_else(|| unavailable("there is no address"))?,
            is_last_resort: false,
        };
        let body = serde_json::to_vec(body).map_err(unavailable)?;
        let request = request(Method::POST, path, body.into())?;
        self.send_to(target, context, &request).await
    }

    /// Opens a long response of the nearest instance that answers. The limit is for its head.
    pub async fn download(
        &self,
        context: &CallContext,
        request: &Request<Bytes>,
    ) -> Result<Response<Incoming>, PeerError> {
        let mut last = unavailable("there is no address");
        for target in self.targets() {
            let address = &target.instance.address;
            let opened = tokio::time::timeout(self.limit, self.open(address, context, request));
            match opened.await.unwrap_or_else(|_| Err(self.late(address))) {
                Ok(response) => return Ok(response),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    /// Opens a response without an end, always at the nearest instance.
    pub async fn stream(
        &self,
        context: &CallContext,
        path: &str,
    ) -> Result<Response<Incoming>, PeerError> {
        let first = self.instances.first();
        let address = &first
            .ok_or_else(|| unavailable("there is no address"))?
            .address;
        let request = request(Method::GET, path, Bytes::new())?;
        let response = self.open(address, context, &request);
        let response = tokio::time::timeout(self.limit, response).await;
        let response = response.unwrap_or_else(|_| Err(self.late(address)))?;
        if !response.status().is_success() {
            let status = response.status();
            return Err(unavailable(format!("{address} returned {status}")));
        }
        Ok(response)
    }
}

fn request(method: Method, path: &str, body: Bytes) -> Result<Request<Bytes>, PeerError> {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(header::CONTENT_TYPE, "application/json")
        .body(body);
    request.map_err(unavailable)
}
