//! `edge/h2-*` and `edge/tls-*`: the cached object as browsers get it, over TLS 1.3 and HTTP/2, and
//! the cost of new connections.

use std::{sync::Arc, time::Duration};

use anyhow::Context;
use deploy::Programs;
use http::Uri;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, HandshakeKind, RootCertStore, client::Resumption, pki_types::CertificateDer,
        version::TLS13,
    },
};

use super::{
    Scratch,
    h2load::H2load,
    hits::{BODY_BYTES, PATH, Target, measure},
    nginx,
    origin::{Answers, Origin},
    ours,
    server::Certificate,
    wrk::LoadGenerator,
};
use crate::{
    Bench, Peer,
    drive::{self, Round},
    wire::get,
};

const NAME: &str = "localhost";

/// Our throughput, relative to nginx.
const AT_LEAST: f64 = 1.5;

/// Connections that open at the same time.
const CONCURRENT_HANDSHAKES: u32 = 16;

pub(super) fn run(
    bench: &mut Bench<'_>,
    programs: &Programs,
    scratch: &Scratch,
) -> anyhow::Result<()> {
    let certificate = Certificate::new(NAME, &scratch.0)?;
    let origin = || Origin::start(Answers::immediate(BODY_BYTES));
    let mut servers = vec![ours::start_with_tls(
        programs,
        origin()?,
        &scratch.0,
        &certificate,
    )?];
    if bench.args.against.contains(&Peer::Nginx) {
        servers.push(nginx::start(
            origin()?,
            &scratch.0,
            nginx::Mode::Tls(&certificate),
        )?);
    }
    // The warm-up of each run brings the object into the cache.
    let targets: Vec<Target<'_>> = servers
        .iter()
        .map(|server| Target {
            url: format!("https://{}{PATH}", server.address),
            ..Target::of(server.system, server)
        })
        .collect();
    for (name, streams) in [("edge/h2-64", 1), ("edge/h2-64x10", 10)] {
        let load = H2load {
            log: scratch.0.join("h2load.log"),
            streams,
        };
        measure(bench, &load, (name, 64), &targets, AT_LEAST)?;
    }
    for (name, kind) in [
        ("edge/tls-handshakes", HandshakeKind::Full),
        ("edge/tls-resumptions", HandshakeKind::Resumed),
    ] {
        let load = Handshakes {
            trusted: certificate.der.clone(),
            kind,
        };
        measure(
            bench,
            &load,
            (name, CONCURRENT_HANDSHAKES),
            &targets,
            AT_LEAST,
        )?;
    }
    Ok(())
}

/// Opens a connection for each request. The clients need more processor time than the server, so
/// compare the processor times of the servers. These include a second of warm-up.
struct Handshakes {
    trusted: CertificateDer<'static>,
    kind: HandshakeKind,
}

impl Handshakes {
    fn client(&self) -> anyhow::Result<TlsConnector> {
        let mut roots = RootCertStore::empty();
        roots.add(self.trusted.clone())?;
        let builder = ClientConfig::builder_with_provider(storefront_tls::crypto_provider());
        let mut config = builder
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(roots)
            .with_no_client_auth();
        if self.kind == HandshakeKind::Full {
            config.resumption = Resumption::disabled();
        }
        Ok(Arc::new(config).into())
    }
}

impl LoadGenerator for Handshakes {
    fn run(&self, url: &str, connections: u32, seconds: u64) -> anyhow::Result<Round> {
        let address = url
            .parse::<Uri>()?
            .authority()
            .context("the URL has no host")?
            .to_string();
        let request = String::from_utf8_lossy(&get(PATH))
            .replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
        let clients: Vec<TlsConnector> = (0..connections)
            .map(|_| self.client())
            .collect::<anyhow::Result<_>>()?;
        let callers = clients.into_iter().map(|client| {
            let address = address.clone();
            let request = request.clone();
            let kind = self.kind;
            async move || {
                let tcp = TcpStream::connect(&address).await.ok()?;
                let mut stream = client.connect(NAME.try_into().ok()?, tcp).await.ok()?;
                stream.write_all(request.as_bytes()).await.ok()?;
                stream.read_to_end(&mut Vec::new()).await.ok()?;
                (stream.get_ref().1.handshake_kind() == Some(kind)).then_some(1)
            }
        });
        let callers: Vec<_> = callers.collect();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let round = runtime.block_on(drive::round(callers, Duration::from_secs(seconds)))?;
        anyhow::ensure!(
            round.errors == 0,
            "{} connections failed, or had another kind of handshake",
            round.errors
        );
        Ok(round)
    }
}
