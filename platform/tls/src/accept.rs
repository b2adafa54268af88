//! Accepts TLS connections at a port and authenticates the caller.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, LazyLock},
    thread,
    time::Duration,
};

use rustls::ServerConfig;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    runtime::{Builder, Handle, Runtime},
    sync::{OwnedSemaphorePermit, Semaphore},
    task::JoinSet,
    time::timeout,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

use crate::{PeerName, refusal};

/// Time limit of a handshake. It needs two round trips, and one around the world takes 0.4 s.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(5);

/// Limit of concurrent handshakes at a port. Each needs about 20 KiB and a millisecond of one core.
/// Further connections wait in the kernel's backlog.
const MAX_HANDSHAKES: usize = 256;

/// Limits for reading the rest of a refused caller's request before closing the connection.
const LINGER_LIMIT: Duration = Duration::from_secs(1);
const LINGER_BYTES: u64 = 256 * 1024;

/// Handshakes have their own threads. After a partition, hundreds of callers connect at once, and
/// open connections would wait behind them: on an inventory leader, also Raft's heartbeats.
static HANDSHAKE_RUNTIME: LazyLock<Option<Runtime>> = LazyLock::new(|| {
    let processors = thread::available_parallelism().map_or(1, usize::from);
    Builder::new_multi_thread()
        .worker_threads(processors.div_ceil(2))
        .thread_name("tls-handshakes")
        .enable_time()
        .build()
        .inspect_err(|error| tracing::warn!(%error, "TLS handshakes get no threads of their own"))
        .ok()
});

/// A connection whose client certificate was verified.
#[derive(Debug)]
pub struct Accepted {
    pub stream: TlsStream<TcpStream>,
    pub name: PeerName,
}

/// Performs TLS handshakes for the connections of one port.
#[derive(Clone)]
pub struct Acceptor {
    tls: TlsAcceptor,
    port: &'static str,
    room: Arc<Semaphore>,
}

impl Acceptor {
    pub(crate) fn new(config: Arc<ServerConfig>, port: &'static str) -> Self {
        Self {
            tls: config.into(),
            port,
            room: Arc::new(Semaphore::new(MAX_HANDSHAKES)),
        }
    }

    /// Waits until another handshake may begin. Call this before accepting a connection from the
    /// listener.
    pub async fn room(&self) -> Option<OwnedSemaphorePermit> {
        self.room.clone().acquire_owned().await.ok()
    }

    /// Performs the handshake. Returns `None` after refusing the caller; the refusal is logged and
    /// counted.
    pub async fn accept(&self, stream: TcpStream, remote: SocketAddr) -> Option<Accepted> {
        match timeout(HANDSHAKE_LIMIT, self.handshake_aside(stream)).await {
            Ok(Ok(accepted)) => Some(accepted),
            Ok(Err(error)) => {
                refusal::log(self.port, &remote, &error);
                None
            }
            Err(_) => {
                refusal::log_reason(
                    self.port,
                    &remote,
                    "too_slow",
                    "the handshake took over 5 s",
                );
                None
            }
        }
    }

    async fn handshake_aside(&self, stream: TcpStream) -> io::Result<Accepted> {
        let runtime = HANDSHAKE_RUNTIME.as_ref();
        let runtime = runtime.map_or_else(Handle::current, |own| own.handle().clone());
        // Its drop ends the handshake.
        let mut task = JoinSet::new();
        task.spawn_on(self.clone().handshake(stream), &runtime);
        task.join_next().await.ok_or(io::ErrorKind::Interrupted)??
    }

    async fn handshake(self, stream: TcpStream) -> io::Result<Accepted> {
        let accepting = self.tls.accept(stream).into_fallible();
        let stream = match accepting.await {
            Ok(stream) => stream,
            Err((error, stream)) => {
                close_after_refusal(stream).await;
                return Err(error);
            }
        };
        let presented = stream
            .get_ref()
            .1
            .peer_certificates()
            .and_then(<[_]>::first);
        let presented =
            presented.ok_or_else(|| io::Error::other(rustls::Error::NoCertificatesPresented))?;
        let name = PeerName::of(presented).map_err(io::Error::other)?;
        Ok(Accepted { stream, name })
    }
}

/// Reads what a refused caller has already sent, then closes the connection. In TLS 1.3 the caller
/// sends its request before it learns of the refusal. Closing with unread data would reset the
/// connection, and the caller could miss the alert that says why it was refused.
async fn close_after_refusal(mut stream: TcpStream) {
    let reading = async {
        stream.shutdown().await?;
        tokio::io::copy(
            &mut (&mut stream).take(LINGER_BYTES),
            &mut tokio::io::sink(),
        )
        .await
    };
    // The caller is refused either way, so an error here changes nothing.
    let _ = timeout(LINGER_LIMIT, reading).await;
}
