//! Opens outgoing connections for an HTTP client.

use std::{
    future::Future,
    io,
    net::SocketAddr,
    path::Path,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use http::Uri;
use hyper_util::{
    client::legacy::connect::{Connected, Connection},
    rt::TokioIo,
};
use rustls::{ClientConfig, pki_types::ServerName};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tokio_rustls::{TlsConnector, client::TlsStream};
use tower_service::Service;

use crate::{
    ExpectedPeer, Tls, TlsError, origin, public_address::is_public, refusal, resolve::addresses,
    via,
};

/// Default time limit of a TCP connection, which needs one round trip (at most 220 ms between our
/// regions).
const DEFAULT_LIMIT: Duration = Duration::from_millis(500);

/// The handshake may take this many times the TCP limit: it needs up to two round trips and some
/// work on a busy machine.
const HANDSHAKE_LIMITS: u32 = 2;

/// TLS requires a server name. We verify the URI in the certificate instead, so this constant is
/// never sent or compared.
const ANY_NAME: &str = "inventory";

/// Connects to the `host:port` of a URI. The constructor decides between TLS and plaintext, and the
/// URI's scheme is ignored.
#[derive(Clone)]
pub struct Connector {
    tls: Option<TlsConnector>,
    /// Require a certificate for the host name of the URI.
    by_host: bool,
    /// Refuse private addresses.
    pub(crate) only_public: bool,
    limit: Duration,
    /// Close connections whose peer acknowledges nothing for this time.
    silence: Option<Duration>,
}

impl Connector {
    pub fn plaintext() -> Self {
        Self {
            tls: None,
            by_host: false,
            only_public: false,
            limit: DEFAULT_LIMIT,
            silence: None,
        }
    }

    /// Refuses private addresses.
    pub(crate) fn plaintext_to_public() -> Self {
        Self {
            by_host: true,
            only_public: true,
            ..Self::plaintext()
        }
    }

    /// Accepts only the peer that `wanted` describes.
    pub fn tls(tls: &Tls, wanted: ExpectedPeer) -> Self {
        let config: Arc<ClientConfig> = tls.client_config(wanted);
        Self {
            tls: Some(config.into()),
            ..Self::plaintext()
        }
    }

    /// Verifies the server's certificate against the host name of the URI. Trusts the CA
    /// certificates in `ca`, or those of the operating system.
    pub fn public(ca: Option<&Path>) -> Result<Self, TlsError> {
        Ok(Self {
            tls: Some(origin::client_config(ca)?.into()),
            by_host: true,
            ..Self::plaintext()
        })
    }

    /// Uses TLS if there is an identity, else plaintext.
    pub fn of(tls: Option<&Tls>, wanted: ExpectedPeer) -> Self {
        tls.map_or_else(Self::plaintext, |tls| Self::tls(tls, wanted))
    }

    /// Replaces the time limit of the lookup, and that of the TCP connection. The handshake gets
    /// twice as long.
    #[must_use]
    pub fn within(self, limit: Duration) -> Self {
        Self { limit, ..self }
    }

    /// Closes connections whose peer acknowledges nothing for `silence`, because its region lost
    /// the network. By default, Linux waits for 15 minutes. Not for large uploads, because a busy
    /// server also stops to acknowledge them.
    #[must_use]
    pub fn closing_after(self, silence: Duration) -> Self {
        Self {
            silence: Some(silence),
            ..self
        }
    }

    async fn addresses_of(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        let (host, port) = via::route(host, port);
        if !self.by_host {
            return addresses(host, port, self.tls.is_some()).await;
        }
        let found = lookup_host((host, port)).await?;
        if !self.only_public {
            return Ok(found.collect());
        }
        let addresses: Vec<_> = found.filter(|address| is_public(address.ip())).collect();
        if addresses.is_empty() {
            return Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                format!("{host} has no public address"),
            ));
        }
        Ok(addresses)
    }

    async fn connect(self, host: String, port: u16) -> io::Result<Stream> {
        let late = |_| io::Error::from(io::ErrorKind::TimedOut);
        // The lookup has its own limit. A busy process sees its result late, and would otherwise
        // leave the server no time.
        let addresses = timeout(self.limit, self.addresses_of(&host, port))
            .await
            .map_err(late)??;
        // Connect to the checked addresses. A second DNS query could return others.
        let tcp = timeout(self.limit, TcpStream::connect(&*addresses))
            .await
            .map_err(late)??;
        tcp.set_nodelay(true)?;
        #[cfg(target_os = "linux")]
        socket2::SockRef::from(&tcp).set_tcp_user_timeout(self.silence)?;
        let Some(tls) = self.tls else {
            return Ok(Stream::Plain(tcp));
        };
        let name = if self.by_host {
            host.clone()
        } else {
            ANY_NAME.to_owned()
        };
        let name = ServerName::try_from(name).map_err(io::Error::other)?;
        let stream = timeout(self.limit * HANDSHAKE_LIMITS, tls.connect(name, tcp))
            .await
            .map_err(late)?;
        stream
            .map(|stream| Stream::Tls(Box::new(stream)))
            .inspect_err(|error| {
                refusal::log("outgoing", &format_args!("{host}:{port}"), error);
            })
    }
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Stream>;
    type Error = io::Error;
    type Future = Pin<Box<dyn Future<Output = io::Result<TokioIo<Stream>>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move {
            let invalid =
                || io::Error::new(io::ErrorKind::InvalidInput, format!("{uri} has no host"));
            // Only a URI puts an IPv6 address into brackets.
            let host = uri
                .host()
                .ok_or_else(invalid)?
                .trim_start_matches('[')
                .trim_end_matches(']')
                .to_owned();
            let usual = if uri.scheme_str() == Some("https") {
                443
            } else {
                80
            };
            connector
                .connect(host, uri.port_u16().unwrap_or(usual))
                .await
                .map(TokioIo::new)
        })
    }
}

/// A TLS or plaintext connection.
#[derive(Debug)]
pub enum Stream {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
}

impl Connection for Stream {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_read(cx, buf),
            Self::Tls(stream) => Pin::new(stream).poll_read(cx, buf),
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_write(cx, buf),
            Self::Tls(stream) => Pin::new(stream).poll_write(cx, buf),
        }
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_write_vectored(cx, bufs),
            Self::Tls(stream) => Pin::new(stream).poll_write_vectored(cx, bufs),
        }
    }

    fn is_write_vectored(&self) -> bool {
        match self {
            Self::Plain(stream) => stream.is_write_vectored(),
            Self::Tls(stream) => stream.is_write_vectored(),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_flush(cx),
            Self::Tls(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Self::Tls(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_busy_caller_still_connects() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = server.local_addr().unwrap().port();
        // This task runs before the lookup, on the only thread.
        tokio::spawn(async { std::thread::sleep(DEFAULT_LIMIT + Duration::from_millis(50)) });
        let connected = Connector::plaintext().connect("127.0.0.1".to_owned(), port);
        connected.await.unwrap();
    }
}
