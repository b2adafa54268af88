//! TLS on the public port.

use std::{net::SocketAddr, path::PathBuf, sync::Arc};

use http_body_util::{BodyExt, Empty};
use hyper::{Request, body::Bytes, client::conn::http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::{
    ClientConfig, HandshakeKind, RootCertStore, SupportedProtocolVersion,
    pki_types::CertificateDer,
    version::{TLS12, TLS13},
};
use test_support::until;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

use super::{Edge, Origin, get_request};

pub(super) const NAME: &str = "shop.example";

/// A certificate and its key.
pub(super) struct Files {
    folder: tempfile::TempDir,
}

impl Files {
    pub(super) fn new() -> (Self, CertificateDer<'static>) {
        let files = Self {
            folder: tempfile::tempdir().unwrap(),
        };
        let certificate = files.renew();
        (files, certificate)
    }

    fn renew(&self) -> CertificateDer<'static> {
        let made = rcgen::generate_simple_self_signed([NAME.to_owned()]).unwrap();
        std::fs::write(self.key(), made.signing_key.serialize_pem()).unwrap();
        std::fs::write(self.cert(), made.cert.pem()).unwrap();
        made.cert.der().clone()
    }

    pub(super) fn cert(&self) -> PathBuf {
        self.folder.path().join("edge.pem")
    }

    pub(super) fn key(&self) -> PathBuf {
        self.folder.path().join("edge.key")
    }

    pub(super) async fn edge(&self, origin: &Origin) -> Edge {
        self.edge_with(origin, &[]).await
    }

    pub(super) async fn edge_with(&self, origin: &Origin, more: &[&str]) -> Edge {
        let cert = self.cert();
        let key = self.key();
        let tls = [
            "--tls-cert",
            cert.to_str().unwrap(),
            "--tls-key",
            key.to_str().unwrap(),
        ];
        Edge::start(origin, &[&tls[..], more].concat()).await
    }
}

pub(super) fn config(wanted: &CertificateDer<'static>, protocol: &[u8]) -> Arc<ClientConfig> {
    config_for(rustls::DEFAULT_VERSIONS, wanted, protocol)
}

fn config_for(
    versions: &[&'static SupportedProtocolVersion],
    wanted: &CertificateDer<'static>,
    protocol: &[u8],
) -> Arc<ClientConfig> {
    let mut roots = RootCertStore::empty();
    roots.add(wanted.clone()).unwrap();
    let provider = storefront_tls::crypto_provider();
    let builder = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(versions)
        .unwrap();
    let mut config = builder.with_root_certificates(roots).with_no_client_auth();
    config.alpn_protocols = vec![protocol.to_vec()];
    Arc::new(config)
}

/// Returns `None` if the edge presents another certificate.
pub(super) async fn connect(
    edge: &Edge,
    wanted: &CertificateDer<'static>,
    protocol: &[u8],
) -> Option<TlsStream<TcpStream>> {
    connect_with(config(wanted, protocol), edge.address).await
}

pub(super) async fn connect_with(
    config: Arc<ClientConfig>,
    edge: SocketAddr,
) -> Option<TlsStream<TcpStream>> {
    let stream = TcpStream::connect(edge).await.unwrap();
    TlsConnector::from(config)
        .connect(NAME.try_into().unwrap(), stream)
        .await
        .ok()
}

/// Sends a request over HTTP/1.1, and reads until the connection closes.
async fn ask_last(stream: &mut TlsStream<TcpStream>, path: &str) -> String {
    let request = get_request(path).replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut all = Vec::new();
    stream.read_to_end(&mut all).await.unwrap();
    String::from_utf8(all).unwrap()
}

/// Sends a request in the packet that ends the handshake.
fn ask_at_once(edge: SocketAddr, wanted: &CertificateDer<'static>) -> String {
    use std::io::{Read, Write};
    let mut connection =
        rustls::ClientConnection::new(config(wanted, b"http/1.1"), NAME.try_into().unwrap())
            .unwrap();
    let request =
        get_request("/v1/products/a").replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
    // The connection keeps these bytes until the handshake is complete.
    connection.writer().write_all(request.as_bytes()).unwrap();
    let mut tcp = std::net::TcpStream::connect(edge).unwrap();
    tcp.set_read_timeout(Some(super::WAIT_TIMEOUT)).unwrap();
    let mut said = String::new();
    rustls::Stream::new(&mut connection, &mut tcp)
        .read_to_string(&mut said)
        .unwrap();
    said
}

type Sender = http2::SendRequest<Empty<Bytes>>;

async fn connect_h2(edge: &Edge, wanted: &CertificateDer<'static>) -> Sender {
    connect_h2_with(edge, wanted, 64 * 1024).await
}

/// `window`: the number of bytes that the edge may send before the client reads them.
async fn connect_h2_with(edge: &Edge, wanted: &CertificateDer<'static>, window: u32) -> Sender {
    let stream = connect(edge, wanted, b"h2").await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
    let mut builder = http2::Builder::new(TokioExecutor::new());
    let (sender, connection) = builder
        .initial_stream_window_size(window)
        .handshake(TokioIo::new(stream))
        .await
        .unwrap();
    tokio::spawn(connection);
    sender
}

fn request(path: &str, headers: &[(&str, &str)]) -> Request<Empty<Bytes>> {
    let builder = Request::get(format!("https://{NAME}{path}"));
    headers
        .iter()
        .fold(builder, |builder, (name, value)| {
            builder.header(*name, *value)
        })
        .body(Empty::new())
        .unwrap()
}

async fn ask_h2(
    sender: &mut Sender,
    request: Request<Empty<Bytes>>,
) -> (u16, http::HeaderMap, String) {
    let (parts, body) = sender.send_request(request).await.unwrap().into_parts();
    let body = body.collect().await.unwrap().to_bytes();
    (
        parts.status.as_u16(),
        parts.headers,
        String::from_utf8(body.to_vec()).unwrap(),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_with_a_certificate_serves_both_protocols_and_requires_https() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let edge = files.edge(&origin).await;
    let plain = Edge::start(&origin, &[]).await;
    for path in ["/sign-in", "/v1/products/a"] {
        let mut stream = connect(&edge, &certificate, b"http/1.1").await.unwrap();
        let said = ask_last(&mut stream, path).await;
        assert!(said.starts_with("HTTP/1.1 200 "), "{said}");
        assert!(
            said.contains("strict-transport-security: max-age="),
            "{said}"
        );
    }
    let mut stream = plain.connect().await;
    let (head, _) = super::ask(&mut stream, "/sign-in").await.unwrap();
    assert!(
        head.starts_with("HTTP/1.1 200 ") && !head.contains("strict-transport-security"),
        "{head}"
    );

    let address = edge.address;
    let wanted = certificate.clone();
    let said = tokio::task::spawn_blocking(move || ask_at_once(address, &wanted))
        .await
        .unwrap();
    assert!(said.ends_with("product a"), "{said}");

    let mut sender = connect_h2(&edge, &certificate).await;
    let (status, headers, _) = ask_h2(&mut sender, request("/sign-in", &[])).await;
    assert!(
        status == 200 && headers.contains_key("strict-transport-security"),
        "{headers:?}"
    );
    let many = (0..50).map(|nth| {
        let mut sender = sender.clone();
        tokio::spawn(async move {
            ask_h2(&mut sender, request(&format!("/v1/products/{nth}"), &[]))
                .await
                .2
        })
    });
    for (nth, asked) in many.collect::<Vec<_>>().into_iter().enumerate() {
        assert_eq!(asked.await.unwrap(), format!("product {nth}"));
    }
    // HTTP/2 clients send each cookie in a separate header.
    let session = crate::sessions::token("eu");
    let cookies = [("cookie", "a=1"), ("cookie", &format!("session={session}"))];
    let (_, _, body) = ask_h2(&mut sender, request("/v1/cart", &cookies)).await;
    assert_eq!(body, format!("took 0 from {:?}", Some(session)));
    let (status, _, body) = ask_h2(
        &mut sender,
        request("/v1/cart", &[("host", "other.example")]),
    )
    .await;
    assert!(status == 400 && body.contains("one Host"), "{body}");
    let mut head = request("/v1/cart", &[("host", "other.example")]);
    *head.method_mut() = http::Method::HEAD;
    assert_eq!(ask_h2(&mut sender, head).await.2, "");
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_resume_their_session_at_another_edge() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    // A stolen shared key would decrypt recorded sessions of TLS 1.2 that had a ticket, so there
    // are none.
    for (version, again) in [
        (&TLS13, HandshakeKind::Resumed),
        (&TLS12, HandshakeKind::Full),
    ] {
        let config = config_for(&[version], &certificate, b"http/1.1");
        for kind in [HandshakeKind::Full, again, again] {
            let edge = files.edge(&origin).await;
            let mut stream = connect_with(config.clone(), edge.address).await.unwrap();
            assert_eq!(
                stream.get_ref().1.handshake_kind(),
                Some(kind),
                "{version:?}"
            );
            // The ticket arrives before the response.
            assert!(
                ask_last(&mut stream, "/v1/products/a")
                    .await
                    .ends_with("product a")
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn behind_a_trusted_proxy_that_terminates_tls_cookies_are_secure() {
    let origin = Origin::start().await;
    let behind = Edge::start(&origin, &["--trusted-proxies", "127.0.0.1"]).await;
    let open = Edge::start(&origin, &[]).await;
    for (edge, proto, is_https) in [
        (&behind, "http", false),
        (&behind, "https", true),
        (&open, "https", false),
    ] {
        let mut stream = edge.connect().await;
        let forwarded = |request: String| {
            request.replace(
                "\r\n\r\n",
                &format!("\r\nX-Forwarded-Proto: {proto}\r\n\r\n"),
            )
        };
        // The second response comes from the cache.
        for _ in 0..2 {
            stream
                .write_all(forwarded(get_request("/v1/products/a")).as_bytes())
                .await
                .unwrap();
            let (head, _) = super::answer(&mut stream).await.unwrap();
            assert_eq!(
                head.contains("strict-transport-security: max-age="),
                is_https,
                "{head}"
            );
        }
        let add = "POST /v1/cart/add HTTP/1.1\r\nHost: shop.example\r\nContent-Length: 2\r\n\r\n"
            .to_owned();
        stream
            .write_all((forwarded(add) + "{}").as_bytes())
            .await
            .unwrap();
        let (head, _) = super::answer(&mut stream).await.unwrap();
        assert!(
            head.contains("set-cookie: session=") && head.contains("; Secure") == is_https,
            "{head}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_loads_new_certificates_and_ignores_invalid_ones() {
    let origin = Origin::start().await;
    let (files, old) = Files::new();
    let edge = files.edge(&origin).await;
    let mut kept = connect(&edge, &old, b"http/1.1").await.unwrap();
    std::fs::write(files.key(), "no key").unwrap();
    until("a reload", async || {
        edge.metric("tls_reloads_total").await >= 1.0
    })
    .await;
    assert!(connect(&edge, &old, b"http/1.1").await.is_some());
    let new = files.renew();
    until("the new certificate", async || {
        connect(&edge, &new, b"http/1.1").await.is_some()
    })
    .await;
    assert!(connect(&edge, &old, b"http/1.1").await.is_none());
    assert!(
        ask_last(&mut kept, "/v1/products/a")
            .await
            .ends_with("product a")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_refuses_to_start_with_the_key_of_another_certificate() {
    use clap::Parser;
    let (files, _) = Files::new();
    let other = rcgen::generate_simple_self_signed([NAME.to_owned()]).unwrap();
    std::fs::write(files.key(), other.signing_key.serialize_pem()).unwrap();
    let cert = files.cert();
    let key = files.key();
    let mut line = vec![
        "edge",
        "--region",
        "eu",
        "--catalog",
        "127.0.0.1:9",
        "--orders",
        "eu=127.0.0.1:9",
    ];
    line.extend(["--inventory", "eu=127.0.0.1:9", "--inventory-plaintext"]);
    line.extend(crate::sessions::flags());
    line.extend(["--tls-cert", cert.to_str().unwrap()]);
    assert!(
        storefront_edge::Config::try_parse_from(&line).is_err(),
        "accepts a certificate without a key"
    );
    line.extend(["--tls-key", key.to_str().unwrap()]);
    let listeners = storefront_service::Listeners::loopback().await.unwrap();
    let config = storefront_edge::Config::parse_from(&line);
    let error = storefront_edge::run(
        config,
        listeners,
        tokio_util::sync::CancellationToken::new(),
    )
    .await
    .unwrap_err();
    assert!(
        error.to_string().contains("edge.key is not the key of"),
        "{error}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn unfinished_handshakes_are_closed_and_do_not_affect_others() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let edge = files.edge(&origin).await;
    let mut stuck = Vec::new();
    for nth in 0..300 {
        let mut stream = edge.connect().await;
        if nth % 2 == 0 {
            stream.write_all(&[22, 3]).await.unwrap();
        }
        stuck.push(stream);
    }
    for _ in 0..20 {
        let mut stream = connect(&edge, &certificate, b"http/1.1").await.unwrap();
        assert!(
            ask_last(&mut stream, "/v1/products/a")
                .await
                .ends_with("product a")
        );
    }
    for mut stream in stuck {
        assert_eq!(super::until_closed(&mut stream).await, "");
    }
    // Plaintext instead of a handshake.
    let mut stream = edge.connect().await;
    stream.write_all(get_request("/").as_bytes()).await.unwrap();
    assert!(!super::until_closed(&mut stream).await.contains("HTTP"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopping_edge_finishes_http2_requests() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let mut edge = files.edge(&origin).await;
    let mut sender = connect_h2(&edge, &certificate).await;
    assert_eq!(
        ask_h2(&mut sender, request("/v1/products/a", &[])).await.2,
        "product a"
    );
    let held = sender.send_request(request("/v1/orders/held", &[]));
    until("the held request", async || {
        origin.waiting.load(std::sync::atomic::Ordering::SeqCst) == 1
    })
    .await;
    edge.stop.cancel();
    until("a closed port", async || {
        TcpStream::connect(edge.address).await.is_err()
    })
    .await;
    origin.held.add_permits(1);
    let body = held
        .await
        .unwrap()
        .into_body()
        .collect()
        .await
        .unwrap()
        .to_bytes();
    assert_eq!(body, "held");
    (&mut edge.ended).await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_http2_client_loses_the_responses_that_it_does_not_read() {
    let origin = Origin::start().await;
    let (files, certificate) = Files::new();
    let edge = files.edge_with(&origin, &["--stall-limit-s", "1"]).await;
    // The client lets the edge send only heads.
    let mut sender = connect_h2_with(&edge, &certificate, 0).await;
    let held = sender.clone().send_request(request("/v1/orders/held", &[]));
    until("the held request", async || {
        origin.waiting.load(std::sync::atomic::Ordering::SeqCst) == 1
    })
    .await;
    let unread = sender
        .send_request(request("/v1/products/a", &[]))
        .await
        .unwrap();
    assert_eq!(unread.status(), 200);
    assert!(unread.into_body().collect().await.is_err());
    origin.held.add_permits(1);
    // `orders` may also have been too slow.
    assert!(held.await.is_ok(), "the edge closed the whole connection");
}
