//! Opens a public URL as a browser does, and checks the certificate and the response.

use std::{
    io::{Read, Write},
    net::{Ipv4Addr, SocketAddr, TcpStream, ToSocketAddrs},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, anyhow, ensure};
use deploy_api::installation::launcher;
use rustls::{ClientConfig, ClientConnection, RootCertStore, Stream};

use crate::{
    config::settings::{Https, Origin},
    operate::findings::Finding,
};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Renewals happen when a third of the validity is left, so with this share one has failed.
const OVERDUE_SHARE: i64 = 6;

const DAY_S: i64 = 24 * 60 * 60;

/// Enough time to replace a certificate by hand.
const OVERDUE_S: i64 = 14 * DAY_S;

fn resolve(origin: &Origin) -> anyhow::Result<Vec<SocketAddr>> {
    let domain = origin.domain.as_str();
    // Browsers ask no name server for these (RFC 6761).
    if domain.rsplit('.').next() == Some("localhost") {
        return Ok(vec![(Ipv4Addr::LOCALHOST, origin.port).into()]);
    }
    let found = (domain, origin.port).to_socket_addrs().ok();
    let missing =
        || format!("{domain} has no address. Create a DNS record that points to this machine");
    Ok(found.with_context(missing)?.collect())
}

fn trusting_the_system() -> anyhow::Result<Arc<ClientConfig>> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let builder = ClientConfig::builder_with_provider(storefront_tls::crypto_provider());
    let builder = builder.with_safe_default_protocol_versions()?;
    Ok(Arc::new(
        builder.with_root_certificates(roots).with_no_client_auth(),
    ))
}

/// `logs` is the command that prints the edge's log.
pub(crate) fn check(origin: &Origin, https: &Https, logs: &str) -> Finding {
    check_at(origin, &resolve(origin)?, https, logs)
}

pub(crate) fn check_at(
    origin: &Origin,
    addresses: &[SocketAddr],
    https: &Https,
    logs: &str,
) -> Finding {
    let url = &origin.url;
    let connect = |at: &SocketAddr| TcpStream::connect_timeout(at, TIMEOUT).ok();
    let mut stream = addresses.iter().find_map(connect).with_context(|| {
        format!("nothing answers for {url} at {addresses:?}. Check that the shop runs, the DNS record, and the firewall")
    })?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.set_write_timeout(Some(TIMEOUT))?;
    let advice = match https {
        Https::Acme { .. } => format!(
            "A new shop gets its certificate within a minute. Otherwise, open port 80 for both domains, and restart the shop. `{logs}` has the answer of the certificate authority"
        ),
        Https::Files { .. } => {
            "Replace TLS_CERT and TLS_KEY with a valid certificate for both domains".to_owned()
        }
        Https::Proxy { .. } => "Renew the certificate of your proxy".to_owned(),
    };
    let mut tls = ClientConnection::new(trusting_the_system()?, origin.domain.clone().try_into()?)?;
    while tls.is_handshaking() {
        let refused = |error| anyhow!("browsers refuse {url}: {error}. {advice}");
        tls.complete_io(&mut stream).map_err(refused)?;
    }
    let der = tls.peer_certificates().and_then(<[_]>::first);
    let der = der.context("the server has sent no certificate")?;
    let (_, certificate) = x509_parser::parse_x509_certificate(der)?;
    let validity = certificate.validity();
    let whole = validity.not_after.timestamp() - validity.not_before.timestamp();
    let left = validity
        .time_to_expiration()
        .map_or(0, |left| left.whole_seconds());
    let seen = format!(
        "the certificate of {url} is valid for {} more days",
        left / DAY_S
    );
    ensure!(
        left > (whole / OVERDUE_SHARE).min(OVERDUE_S),
        "{seen}. {advice}"
    );
    let advice = match https {
        Https::Proxy { .. } => {
            "Check that your proxy forwards to SHOP_PORT and ADMIN_PORT".to_owned()
        }
        _ => format!("See `{} status`", launcher()),
    };
    let status = status_of_home(&mut Stream::new(&mut tls, &mut stream), origin);
    let status = status.with_context(|| format!("{url} does not respond. {advice}"))?;
    ensure!(
        status < 400,
        "{url} responds with status {status}. {advice}"
    );
    Ok(seen)
}

fn status_of_home(stream: &mut (impl Read + Write), origin: &Origin) -> Option<u16> {
    let host = origin.url.trim_start_matches("https://");
    let request = format!("GET / HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).ok()?;
    let mut start = *b"HTTP/1.1 200";
    stream.read_exact(&mut start).ok()?;
    str::from_utf8(&start).ok()?.split_once(' ')?.1.parse().ok()
}
