//! Certificates from a real certificate authority for tests, Debian's Pebble.

use std::path::Path;

use local_servers::free_listener;
use rustls::pki_types::{CertificateDer, pem::PemObject};
use test_support::{Pebble, until};

use super::{Edge, Origin, get_request, tls, until_closed};

/// The edge renews the certificate after two thirds of this time.
const VALIDITY_S: u64 = 12;

/// The newest certificate in the edge's folder, and its issuer.
fn certificate(folder: &Path) -> Option<[CertificateDer<'static>; 2]> {
    let file = folder.join("shop.example.pem");
    let chain: Vec<_> = CertificateDer::pem_file_iter(file)
        .ok()?
        .filter_map(Result::ok)
        .collect();
    chain.try_into().ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_gets_a_certificate_and_renews_it() {
    let folder = tempfile::tempdir().unwrap();
    let http = free_listener().unwrap().local_addr().unwrap();
    let authority = Pebble::start(folder.path(), http.port(), VALIDITY_S);
    let path = folder.path().to_str().unwrap();
    let flags = [
        "--acme-domains",
        "shop.example",
        "--acme-folder",
        path,
        "--acme-url",
        &authority.directory_url,
    ];
    let more = [
        "--acme-ca",
        authority.ca.to_str().unwrap(),
        "--acme-listen",
        &http.to_string(),
    ];
    let edge = Edge::start(&Origin::start().await, &[&flags[..], &more].concat()).await;
    until("a certificate", async || {
        certificate(folder.path()).is_some()
    })
    .await;
    let [first, issuer] = certificate(folder.path()).unwrap();
    // The client trusts only the issuer.
    until("a handshake", async || {
        tls::connect(&edge, &issuer, b"h2").await.is_some()
    })
    .await;
    until("the renewal", async || {
        certificate(folder.path()).is_some_and(|[current, _]| current != first)
    })
    .await;
    until("a handshake with the new certificate", async || {
        let stream = tls::connect(&edge, &issuer, b"h2").await;
        stream.is_some_and(|stream| stream.get_ref().1.peer_certificates().unwrap()[0] != first)
    })
    .await;
    let mut plaintext = tokio::net::TcpStream::connect(http).await.unwrap();
    let request = get_request("/products?q=a").replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
    tokio::io::AsyncWriteExt::write_all(&mut plaintext, request.as_bytes())
        .await
        .unwrap();
    let response = until_closed(&mut plaintext).await;
    assert!(
        response.starts_with("HTTP/1.1 308 ")
            && response.contains("https://shop.example/products?q=a\r\n"),
        "{response}"
    );
}
