//! The public port: a thread for each processor, HTTP/1.1 and HTTP/2, TLS, timeouts for slow
//! clients, and a shutdown that finishes all requests.

pub mod acme;
mod connection;
mod fast_path;
mod http1;
mod http2;
mod public_certificate;
mod request;
mod worker;

use std::{
    future::Future,
    net::{SocketAddr, TcpListener as StdListener},
    sync::Arc,
    time::Duration,
};

use axum::{BoxError, body::Body};
use bytes::Bytes;
use http::{Request, Response};
use storefront_service::shared_listener;
use tokio::net::TcpListener;
use tokio_rustls::rustls::ServerConfig;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub use connection::PROTOCOLS;
pub use fast_path::SimpleRequest;
pub use public_certificate::PublicCertificate;
pub use request::date;
pub use worker::{Clients, CountedClient};

/// Size limit of the head of a request. Longer ones get status 431. Browsers send 1 to 4 KiB,
/// mostly cookies.
const MAX_HEAD_BYTES: usize = 32 * 1024;

/// The client's end of a connection.
#[derive(Clone, Copy, Debug)]
pub struct Peer {
    pub address: SocketAddr,
    /// The client uses HTTPS, either on this connection or to a trusted proxy that terminates TLS.
    pub is_https: bool,
    /// The address is one of `--trusted-proxies`.
    pub is_proxy: bool,
}

/// Responds to requests. Each thread has its own handler.
pub trait Handler: 'static {
    type Body: http_body::Body<Data = Bytes, Error: Into<BoxError>> + Unpin + 'static;

    /// Writes the head of a cached response without the empty line at its end, and returns the
    /// body. Returns `None` if the response is not in the cache, and then has written nothing.
    fn write_cached(&self, request: &SimpleRequest<'_>, head: &mut Vec<u8>) -> Option<Bytes>;

    /// Returns a response that is in the cache. Never waits.
    fn cached<B>(&self, request: &Request<B>) -> Option<Response<Self::Body>>;

    /// Responds to a request that [`Handler::cached`] could not answer.
    fn handle(
        &self,
        request: Request<Body>,
        peer: Peer,
    ) -> impl Future<Output = Response<Self::Body>>;
}

#[derive(Clone, Debug)]
pub struct Settings {
    /// Distinguishes the threads of several ports.
    pub name: &'static str,
    pub threads: usize,
    /// Maximum number of connections of all threads together.
    pub max_connections: usize,
    pub clients: Arc<Clients>,
    /// The server ends a response whose client reads nothing for this time.
    pub stall_limit: Duration,
    /// Work that continues after its client has hung up. The threads stop when it is done.
    pub work: TaskTracker,
    /// Without TLS, the port is plaintext.
    pub tls: Option<Arc<ServerConfig>>,
    /// What `tls` presents to shoppers.
    pub certificate: Option<PublicCertificate>,
}

/// Serves until `shutdown`, and then finishes the running requests. Calls `make` once on every
/// thread.
pub async fn serve<H: Handler>(
    settings: Settings,
    listener: TcpListener,
    make: impl Fn() -> H + Clone + Send + 'static,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    raise_file_limit();
    let listeners = one_for_each_thread(listener, settings.threads.max(1))?;
    // Dropping this future stops the threads.
    let abort = CancellationToken::new();
    let _abort = abort.clone().drop_guard();
    let limit = settings.max_connections.div_ceil(listeners.len()).max(1);
    let mut ends = tokio::task::JoinSet::new();
    let balancers = worker::Balancer::for_threads(listeners.len());
    for (number, (listener, (balancer, received))) in
        listeners.into_iter().zip(balancers).enumerate()
    {
        let thread = worker::Thread {
            number,
            listener,
            balancer,
            received,
            limit,
            settings: settings.clone(),
            shutdown: shutdown.clone(),
            abort: abort.clone(),
        };
        let (result, end) = tokio::sync::oneshot::channel();
        let make = make.clone();
        std::thread::Builder::new()
            .name(format!("{}-{number}", settings.name))
            .spawn(move || {
                // Ignore errors: there is no receiver if this future was dropped.
                let _ = result.send(worker::run(thread, make));
            })?;
        ends.spawn(end);
    }
    while let Some(end) = ends.join_next().await {
        end?.map_err(|_| anyhow::anyhow!("a server thread has panicked"))??;
    }
    Ok(())
}

/// Raises the limit of open files to the maximum, because each connection needs one.
fn raise_file_limit() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    if limit.current < limit.maximum || limit.maximum.is_none() {
        let all = Rlimit {
            current: limit.maximum,
            maximum: limit.maximum,
        };
        if let Err(error) = setrlimit(Resource::Nofile, all) {
            tracing::info!(%error, limit = limit.current, "cannot raise the limit of open files, which also limits the connections");
        }
    }
}

/// If the first listener does not allow others with the same address, all threads share it.
fn one_for_each_thread(first: TcpListener, count: usize) -> std::io::Result<Vec<StdListener>> {
    let address = first.local_addr()?;
    let mut all = vec![first.into_std()?];
    for _ in 1..count {
        let sibling = shared_listener(address)
            .and_then(TcpListener::into_std)
            .or_else(|_| all[0].try_clone());
        all.push(sibling?);
    }
    // Connections inherit this option. The server writes whole responses, so a delay to fill a
    // segment would be useless.
    for listener in &all {
        socket2::SockRef::from(listener).set_tcp_nodelay(true)?;
    }
    Ok(all)
}
