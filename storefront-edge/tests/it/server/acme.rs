//! Certificates from a real certificate authority for tests, Debian's Pebble.

use std::{fs, net::SocketAddr, path::Path};

use local_servers::free_listener;
use rustls::pki_types::{CertificateDer, ServerName, pem::PemObject};
use serde_json::Value;
use tempfile::TempDir;
use test_support::{Pebble, eventually, until};
use time::OffsetDateTime;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

use super::{Edge, Origin, certificate_health::health_becomes, tls, until_closed};

const SHOP: &str = "shop.example";
const ADMIN: &str = "admin.shop.example";
const WWW: &str = "www.shop.example";

/// The edge renews a certificate after two thirds of its validity.
const SHORT_VALIDITY_S: u64 = 12;
const DAY_S: u64 = 24 * 60 * 60;

/// An older file with one certificate for both domains.
const COMBINED_FILE: &str = "shop.example+admin.shop.example.pem";

fn free_address() -> SocketAddr {
    free_listener().unwrap().local_addr().unwrap()
}

struct Authority {
    pebble: Pebble,
    /// Where it sends all challenges.
    http: SocketAddr,
    _folder: TempDir,
}

impl Authority {
    fn start(validity_s: u64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let http = free_address();
        Self {
            pebble: Pebble::start(folder.path(), http.port(), validity_s),
            http,
            _folder: folder,
        }
    }

    /// The first domain is the shop's.
    async fn edge(&self, folder: &TempDir, domains: &[&str], http: SocketAddr) -> Edge {
        self.edge_with(folder, domains, http, &[]).await
    }

    async fn edge_with(
        &self,
        folder: &TempDir,
        domains: &[&str],
        http: SocketAddr,
        more: &[&str],
    ) -> Edge {
        let flags = [
            format!("--shop-url=https://{}", domains[0]),
            format!("--acme-domains={}", domains.join(",")),
            format!("--acme-folder={}", folder.path().display()),
            format!("--acme-url={}", self.pebble.directory_url),
            format!("--acme-ca={}", self.pebble.ca.display()),
            format!("--acme-listen={http}"),
        ];
        let flags = flags.each_ref().map(String::as_str);
        Edge::start(&Origin::start().await, &[&flags[..], more].concat()).await
    }
}

/// The certificate of a domain in the edge's folder, and its issuer.
fn stored(folder: &TempDir, domain: &str) -> Option<[CertificateDer<'static>; 2]> {
    let chain: Vec<_> = CertificateDer::pem_file_iter(folder.path().join(format!("{domain}.pem")))
        .ok()?
        .filter_map(Result::ok)
        .collect();
    chain.try_into().ok()
}

/// Returns `None` unless the edge has a valid certificate for the domain from this issuer.
async fn connect(
    edge: &Edge,
    domain: &'static str,
    issuer: &CertificateDer<'static>,
) -> Option<TlsStream<TcpStream>> {
    let connector = TlsConnector::from(tls::config(issuer, b"http/1.1"));
    let name = ServerName::try_from(domain).unwrap();
    connector.connect(name, edge.connect().await).await.ok()
}

/// Waits until the edge serves the domain with a certificate from the authority.
async fn certified(edge: &Edge, folder: &TempDir, domain: &'static str) -> TlsStream<TcpStream> {
    eventually(&format!("a certificate for {domain}"), async || {
        let [_, issuer] = stored(folder, domain)?;
        connect(edge, domain, &issuer).await
    })
    .await
}

/// Retries the failed orders, and returns the status of the job.
async fn run_job(edge: &Edge) -> Value {
    let run = edge.admin.post("/jobs/certificate/run", ());
    run.await.expect(200).json()
}

/// Stores a self-signed certificate for both domains, which is valid for 30 days.
fn store_combined(file: &Path, age_days: i64) -> CertificateDer<'static> {
    let mut params = rcgen::CertificateParams::new([SHOP, ADMIN].map(str::to_owned)).unwrap();
    params.not_before = OffsetDateTime::now_utc() - time::Duration::days(age_days);
    params.not_after = params.not_before + time::Duration::days(30);
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let certificate = params.self_signed(&key).unwrap();
    fs::write(
        file,
        format!("{}{}", key.serialize_pem(), certificate.pem()),
    )
    .unwrap();
    certificate.der().clone()
}

fn request(host: &str) -> String {
    format!("GET /products?q=a HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
}

async fn ask_in_plaintext(address: SocketAddr, host: &str) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(request(host).as_bytes()).await.unwrap();
    until_closed(&mut stream).await
}

async fn ask(mut stream: TlsStream<TcpStream>, host: &str) -> String {
    stream.write_all(request(host).as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

#[track_caller]
fn assert_redirects(response: &str, domain: &str) {
    assert!(response.starts_with("HTTP/1.1 308 "), "{response}");
    let location = format!("location: https://{domain}/products?q=a\r\n");
    assert!(response.contains(&location), "{response}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_gets_a_certificate_and_renews_it() {
    let authority = Authority::start(SHORT_VALIDITY_S);
    let folder = tempfile::tempdir().unwrap();
    authority.pebble.set_resolvable(ADMIN, false).await;
    let edge = authority
        .edge(&folder, &[SHOP, ADMIN], authority.http)
        .await;
    certified(&edge, &folder, SHOP).await;
    let [first, issuer] = stored(&folder, SHOP).unwrap();
    until("a handshake with a new certificate", async || {
        let stream = connect(&edge, SHOP, &issuer).await;
        stream.is_some_and(|stream| stream.get_ref().1.peer_certificates().unwrap()[0] != first)
    })
    .await;
    assert_redirects(&ask_in_plaintext(authority.http, SHOP).await, SHOP);
    assert_redirects(&ask_in_plaintext(authority.http, ADMIN).await, ADMIN);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_is_ready_but_out_of_dns_until_it_has_the_certificate_of_the_shop() {
    let authority = Authority::start(DAY_S);
    let folder = tempfile::tempdir().unwrap();
    for domain in [SHOP, ADMIN] {
        authority.pebble.set_resolvable(domain, false).await;
    }
    let https = format!("--tls-listen={}", free_address());
    let edge = authority
        .edge_with(&folder, &[SHOP, ADMIN], authority.http, &[&https])
        .await;
    assert_eq!(run_job(&edge).await["state"], "failing");
    health_becomes(&edge, Some("no certificate yet")).await;
    edge.admin.get("/readyz").await.expect(200);

    // Shoppers need no certificate of the dashboard.
    authority.pebble.set_resolvable(SHOP, true).await;
    assert_eq!(run_job(&edge).await["state"], "failing");
    health_becomes(&edge, None).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_combined_certificate_serves_until_it_is_due() {
    let authority = Authority::start(DAY_S);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(COMBINED_FILE);
    let combined = store_combined(&file, 1);
    let before = fs::read(&file).unwrap();
    let edge = authority
        .edge(&folder, &[SHOP, ADMIN], authority.http)
        .await;
    assert_eq!(run_job(&edge).await["state"], "running");
    certified(&edge, &folder, WWW).await;
    for domain in [SHOP, ADMIN] {
        assert!(connect(&edge, domain, &combined).await.is_some());
        assert!(stored(&folder, domain).is_none());
    }
    assert_eq!(fs::read(&file).unwrap(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_edge_answers_the_challenges_of_another_for_a_shop_at_www() {
    let authority = Authority::start(DAY_S);
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let first = authority.edge(&folders[0], &[WWW], authority.http).await;
    assert_eq!(run_job(&first).await["state"], "running");
    let second = authority.edge(&folders[1], &[WWW], free_address()).await;
    certified(&second, &folders[1], WWW).await;
    let stream = certified(&second, &folders[1], SHOP).await;
    assert_redirects(&ask(stream, SHOP).await, WWW);
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_missing_record_blocks_no_other_name_and_a_missing_twin_is_no_error() {
        let authority = Authority::start(DAY_S);
        let folder = tempfile::tempdir().unwrap();
        let combined = store_combined(&folder.path().join(COMBINED_FILE), 25);
        authority.pebble.set_resolvable(ADMIN, false).await;
        authority.pebble.set_resolvable(WWW, false).await;
        let edge = authority
            .edge(&folder, &[SHOP, ADMIN], authority.http)
            .await;
        let status = run_job(&edge).await;
        assert_eq!(status["state"], "failing");
        let error = status["error"].as_str().unwrap();
        assert!(error.starts_with("admin.shop.example: "), "{error}");
        certified(&edge, &folder, SHOP).await;
        assert!(connect(&edge, ADMIN, &combined).await.is_some());

        authority.pebble.set_resolvable(ADMIN, true).await;
        assert_eq!(run_job(&edge).await["state"], "running");
        certified(&edge, &folder, ADMIN).await;
        assert!(stored(&folder, WWW).is_none());

        authority.pebble.set_resolvable(WWW, true).await;
        run_job(&edge).await;
        let stream = certified(&edge, &folder, WWW).await;
        assert_redirects(&ask(stream, WWW).await, SHOP);
        assert_redirects(&ask_in_plaintext(authority.http, WWW).await, SHOP);
    }
}
