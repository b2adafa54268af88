//! An origin with TLS. The edge trusts it only with a valid certificate for its name.

use std::{path::PathBuf, sync::Arc, time::Duration};

use axum::{Router, routing::get};
use clap::Parser;
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use rustls::{
    ServerConfig,
    pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer},
};
use storefront_edge::{Config, run};
use storefront_service::Listeners;
use tokio_rustls::TlsAcceptor;

use crate::scripted::{Edge, is_hit};

/// An origin for the name `localhost` at a free port. A file has its certificate.
struct Origin {
    port: u16,
    folder: tempfile::TempDir,
}

impl Origin {
    /// Starts the TLS handshake of each connection after `latency`.
    async fn start(latency: Duration) -> Self {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("ca.pem"), made.cert.pem()).unwrap();
        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(made.signing_key.serialize_der()));
        let provider = storefront_tls::crypto_provider();
        let builder = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap();
        let config = builder
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)
            .unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let listener = tokio::net::TcpListener::bind("localhost:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let routes = Router::new().fallback(get(|| async {
            ([("cache-control", "max-age=60")], "behind TLS")
        }));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let acceptor = acceptor.clone();
                let service = TowerToHyperService::new(routes.clone());
                tokio::spawn(async move {
                    tokio::time::sleep(latency).await;
                    // A client without trust in the certificate disconnects.
                    let Ok(stream) = acceptor.accept(stream).await else {
                        return;
                    };
                    let http1 = hyper::server::conn::http1::Builder::new();
                    let _ = http1.serve_connection(TokioIo::new(stream), service).await;
                });
            }
        });
        Self { port, folder }
    }

    fn ca(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }

    async fn edge(&self, host: &str, ca: Option<&PathBuf>) -> Edge {
        let mut line = vec![
            "edge".to_owned(),
            "--origin".to_owned(),
            format!("https://{host}:{}", self.port),
        ];
        line.extend(
            ca.into_iter()
                .flat_map(|ca| ["--origin-ca".to_owned(), ca.display().to_string()]),
        );
        Edge::running(Config::parse_from(line)).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_edge_caches_responses_of_an_https_origin_far_away() {
    let origin = Origin::start(Duration::from_millis(1_200)).await;
    let edge = origin.edge("localhost", Some(&origin.ca())).await;
    let reply = edge.get("/a").await.expect(200);
    assert_eq!(reply.text, "behind TLS");
    assert!(is_hit(&edge.get("/a").await));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_origin_with_an_invalid_certificate_gets_no_request() {
    let origin = Origin::start(Duration::ZERO).await;
    let other = Origin::start(Duration::ZERO).await;
    for (what, edge) in [
        (
            "another authority",
            origin.edge("localhost", Some(&other.ca())).await,
        ),
        (
            "another name",
            origin.edge("127.0.0.1", Some(&origin.ca())).await,
        ),
        (
            "no authority of this machine",
            origin.edge("localhost", None).await,
        ),
    ] {
        assert_eq!(edge.get("/a").await.status, 502, "{what}");
    }
}

#[tokio::test]
async fn wrong_certificate_flags_are_rejected_with_a_reason() {
    let started = async |line: &[&str]| {
        let config = Config::parse_from([&["edge"], line].concat());
        run(
            config,
            Listeners::loopback().await.unwrap(),
            tokio_util::sync::CancellationToken::new(),
        )
        .await
        .unwrap_err()
        .to_string()
    };
    let plain = started(&["--origin", "http://localhost", "--origin-ca", "ca.pem"]).await;
    assert!(
        plain.contains("--origin-ca is for an https origin"),
        "{plain}"
    );
    let missing = started(&[
        "--origin",
        "https://localhost",
        "--origin-ca",
        "/nowhere/ca.pem",
    ])
    .await;
    assert!(missing.contains("/nowhere/ca.pem"), "{missing}");
    assert!(Config::try_parse_from(["edge", "--origin", "ftp://localhost"]).is_err());
}
