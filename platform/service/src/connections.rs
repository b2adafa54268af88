//! Accepts HTTP connections, authenticates their callers, and drains them at shutdown.
//!
//! Clients with many simultaneous requests can share a connection: the port also speaks HTTP/2,
//! with prior knowledge (RFC 9113, section 3.3).

use std::{convert::Infallible, future::Future, net::SocketAddr, time::Duration};

use axum::{Router, body::Body};
use futures_util::{FutureExt, future::BoxFuture};
use http::{Request, Response};
use hyper::{
    body::Incoming,
    server::conn::{http1, http2},
    service::Service,
};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::graceful::{GracefulShutdown, Watcher},
    service::TowerToHyperService,
};
use storefront_tls::{Acceptor, POOL_IDLE_TIMEOUT, PeerName};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, BufReader},
    net::{TcpListener, TcpStream},
    sync::OwnedSemaphorePermit,
    time::timeout,
};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

/// The first bytes of an HTTP/2 connection.
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Time limit for the head of a request, so that a slow client cannot hold a connection open. Over
/// HTTP/2, the time between two pings. It also ends an idle connection, after its client has left it.
const HEAD_LIMIT: Duration = POOL_IDLE_TIMEOUT.saturating_add(Duration::from_secs(5));

/// Pause after a failed accept, for example when the process has no free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// A service that responds to the requests of a connection.
pub trait HttpService:
    Service<Request<Incoming>, Response = Response<Body>, Error = Infallible, Future: Send>
    + Clone
    + Send
    + 'static
{
}

impl<S> HttpService for S where
    S: Service<Request<Incoming>, Response = Response<Body>, Error = Infallible, Future: Send>
        + Clone
        + Send
        + 'static
{
}

/// Wraps a router as an [`HttpService`].
pub fn routed(router: Router) -> impl HttpService {
    TowerToHyperService::new(
        router.map_request(|request: Request<Incoming>| request.map(Body::new)),
    )
}

/// Decides who may connect to a port.
#[derive(Clone)]
pub enum PortAccess {
    /// Everyone may connect, in plaintext.
    Public,
    /// Only peers with an accepted certificate. Each request carries the caller's [`PeerName`] as
    /// an extension.
    Authenticated(Acceptor),
}

impl PortAccess {
    /// Only other services of the shop, if this process has the flags `--service-tls-*`.
    pub fn of_services() -> Self {
        storefront_tls::service_acceptor().map_or(Self::Public, Self::Authenticated)
    }
}

/// Like [`serve_connections`], for a router.
///
/// Rust compiles an async function in each crate that awaits it, here with the whole server of
/// hyper. A boxed future is compiled once.
pub fn serve_routes(
    listener: TcpListener,
    access: PortAccess,
    routes: Router,
    stop: CancellationToken,
) -> BoxFuture<'static, ()> {
    serve_connections(listener, access, routed(routes), stop.cancelled_owned()).boxed()
}

/// Serves connections until `stop` resolves, then waits for open requests.
pub async fn serve_connections(
    listener: TcpListener,
    access: PortAccess,
    service: impl HttpService,
    stop: impl Future<Output = ()> + Send,
) {
    let drain = GracefulShutdown::new();
    let mut stop = std::pin::pin!(stop);
    let http = Protocols::new();
    loop {
        let (stream, remote, room) = tokio::select! {
            accepted = accept(&listener, &access) => match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                    continue;
                }
            },
            () = &mut stop => break,
        };
        // Responses are small and complete, so Nagle's algorithm would only delay them.
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "cannot set TCP_NODELAY; the client has disconnected");
        }
        let http = http.clone();
        let service = service.clone();
        let watcher = drain.watcher();
        match &access {
            PortAccess::Public => {
                let service = Identified {
                    service,
                    remote,
                    name: None,
                };
                tokio::spawn(http.serve(stream, service, watcher));
            }
            PortAccess::Authenticated(acceptor) => {
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    let accepted = acceptor.accept(stream, remote).await;
                    drop(room);
                    if let Some(accepted) = accepted {
                        let service = Identified {
                            service,
                            remote,
                            name: Some(accepted.name),
                        };
                        http.serve(accepted.stream, service, watcher).await;
                    }
                });
            }
        }
    }
    drop(listener);
    http.stopping.cancel();
    drain.shutdown().await;
}

type Arrived = (TcpStream, SocketAddr, Option<OwnedSemaphorePermit>);

/// Accepts the next connection once there is capacity for its handshake.
async fn accept(listener: &TcpListener, access: &PortAccess) -> std::io::Result<Arrived> {
    let room = match access {
        PortAccess::Public => None,
        PortAccess::Authenticated(acceptor) => acceptor.room().await,
    };
    let (stream, remote) = listener.accept().await?;
    Ok((stream, remote, room))
}

/// The settings of both protocols.
#[derive(Clone)]
struct Protocols {
    http1: http1::Builder,
    http2: http2::Builder<TokioExecutor>,
    /// Closes connections that have sent nothing.
    stopping: CancellationToken,
}

impl Protocols {
    fn new() -> Self {
        let mut http1 = http1::Builder::new();
        let mut http2 = http2::Builder::new(TokioExecutor::new());
        http1
            .timer(TokioTimer::new())
            .header_read_timeout(HEAD_LIMIT);
        http2
            .timer(TokioTimer::new())
            .keep_alive_interval(HEAD_LIMIT);
        Self {
            http1,
            http2,
            stopping: CancellationToken::new(),
        }
    }

    async fn serve<S>(self, stream: S, service: impl HttpService, watcher: Watcher)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let mut stream = BufReader::with_capacity(HTTP2_PREFACE.len(), stream);
        let first = self
            .stopping
            .run_until_cancelled(timeout(HEAD_LIMIT, stream.fill_buf()))
            .await;
        let Some(Ok(Ok(first))) = first else { return };
        let is_http2 = first == HTTP2_PREFACE;
        let stream = TokioIo::new(stream);
        let served = match is_http2 {
            true => {
                watcher
                    .watch(self.http2.serve_connection(stream, service))
                    .await
            }
            false => {
                watcher
                    .watch(self.http1.serve_connection(stream, service))
                    .await
            }
        };
        if let Err(error) = served {
            tracing::debug!(%error, "the connection ended early");
        }
    }
}

/// The other end of a connection, as an extension of its requests. This can be a proxy, see
/// [`crate::client_address`].
#[derive(Clone, Copy, Debug)]
pub struct RemoteAddress(pub SocketAddr);

/// Adds to each request who sent it: the address, and the identity in the connection's certificate.
#[derive(Clone)]
struct Identified<S> {
    service: S,
    remote: SocketAddr,
    name: Option<PeerName>,
}

impl<S: HttpService> Service<Request<Incoming>> for Identified<S> {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = S::Future;

    fn call(&self, mut request: Request<Incoming>) -> S::Future {
        let extensions = request.extensions_mut();
        extensions.insert(RemoteAddress(self.remote));
        if let Some(name) = &self.name {
            extensions.insert(name.clone());
        }
        self.service.call(request)
    }
}
