//! Checks each request, and answers it from the cache or with the handler.

use std::{
    cell::RefCell,
    future::poll_fn,
    pin::pin,
    task::Poll,
    time::{SystemTime, UNIX_EPOCH},
};

use axum::body::Body;
use bytes::Bytes;
use http::{HeaderValue, Method, Request, Response, StatusCode, Version, header};
use http_body_util::{Either, Full};
use http_cache_policy::{end_to_end, http_date, remove_hop_by_hop};
use storefront_types::{Problem, ProblemType};
use tokio::sync::mpsc;

use crate::{Handler, Peer};

/// Browsers use only HTTPS for this host for two years, as their lists of such hosts require.
pub(crate) const HSTS: HeaderValue = HeaderValue::from_static("max-age=63072000");

/// Limit of 1xx responses to one request, because they wait in memory for a slow client. The edge
/// drops the others.
const MAX_INTERIM: usize = 16;

/// A body of the handler, or of the server itself.
pub(crate) type AnyBody<B> = Either<B, Full<Bytes>>;

/// Returns true for a value of `X-Forwarded-Proto` that means HTTPS. Use only the header of a
/// trusted proxy. Anyone else could change the response of an origin, which the cache then sends to
/// others.
#[inline]
pub(crate) fn is_forwarded_https(proto: Option<&[u8]>) -> bool {
    proto.is_some_and(|proto| {
        proto
            .get(..5)
            .is_some_and(|start| start.eq_ignore_ascii_case(b"https"))
    })
}

/// Answers a request that does not need the handler: an invalid one, or one whose response is in
/// the cache.
pub(crate) fn answer_now<H: Handler, B>(
    handler: &H,
    request: &Request<B>,
    peer: Peer,
) -> Option<Response<AnyBody<H::Body>>> {
    if let Err((status, detail)) = check(request) {
        let mut response = problem(status, detail);
        if request.version() < Version::HTTP_2 {
            response
                .headers_mut()
                .insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        return Some(response.map(Either::Right));
    }
    let response = handler.cached(request)?;
    Some(with_policy(response, peer))
}

/// Lets the handler answer a request. `send_interim` gets the 1xx responses that the origin sends
/// first (RFC 9110 section 15.2).
pub(crate) async fn answer<H: Handler>(
    handler: &H,
    mut request: Request<Body>,
    peer: Peer,
    mut send_interim: impl FnMut(Response<()>),
) -> Response<AnyBody<H::Body>> {
    let mut received = receive_interim(&mut request);
    match request.version() {
        Version::HTTP_2 => convert_from_http2(&mut request),
        // Now, because a client could otherwise remove headers that the edge adds later. It would
        // only have to name them in `Connection`.
        _ => remove_hop_by_hop(request.headers_mut()),
    }
    let mut answer = pin!(handler.handle(request, peer));
    let mut left = MAX_INTERIM;
    let response = poll_fn(|cx| {
        let response = answer.as_mut().poll(cx);
        while left > 0
            && let Poll::Ready(Some(interim)) = received.poll_recv(cx)
        {
            left -= 1;
            send_interim(interim);
        }
        response
    });
    with_policy(response.await, peer)
}

/// Returns the 1xx responses that the HTTP client receives for this request. The cache keeps the
/// request's extensions when it asks the origin.
fn receive_interim(request: &mut Request<Body>) -> mpsc::Receiver<Response<()>> {
    let (sender, received) = mpsc::channel(MAX_INTERIM);
    // HTTP/1.0 has no 1xx responses.
    if request.version() > Version::HTTP_10 {
        hyper::ext::on_informational(request, move |interim| {
            // The edge itself answers `Expect: 100-continue`.
            if interim.status() != StatusCode::CONTINUE {
                let mut response = Response::new(());
                *response.status_mut() = interim.status();
                *response.headers_mut() = end_to_end(interim.headers());
                // A client could wait for a body, which 1xx responses never have.
                response.headers_mut().remove(header::CONTENT_LENGTH);
                // Ignore errors: the request is over, or has too many of them.
                let _ = sender.try_send(response);
            }
        });
    }
    received
}

fn with_policy<B>(mut response: Response<B>, peer: Peer) -> Response<AnyBody<B>> {
    if peer.is_https {
        response
            .headers_mut()
            .insert(header::STRICT_TRANSPORT_SECURITY, HSTS);
    }
    response.map(Either::Left)
}

/// Gives a request the headers that it would have over HTTP/1.1: the authority as `Host`, and all
/// cookies in one header (RFC 9113 sections 8.3.1 and
/// 8.2.3).
fn convert_from_http2(request: &mut Request<Body>) {
    let authority = request
        .uri()
        .authority()
        .and_then(|authority| HeaderValue::from_str(authority.as_str()).ok());
    let headers = request.headers_mut();
    if let Some(authority) = authority {
        headers.insert(header::HOST, authority);
    }
    // h2 accepts a repeated length, and rejects different ones. The origin gets only one header.
    if let Some(length) = headers.remove(header::CONTENT_LENGTH) {
        headers.insert(header::CONTENT_LENGTH, length);
    }
    let cookies: Vec<&[u8]> = headers
        .get_all(header::COOKIE)
        .iter()
        .map(HeaderValue::as_bytes)
        .collect();
    if cookies.len() > 1
        && let Ok(all) = HeaderValue::from_bytes(&cookies.join(&b"; "[..]))
    {
        headers.insert(header::COOKIE, all);
    }
}

/// Returns why a request is invalid, if hyper does not find out itself.
fn check<B>(request: &Request<B>) -> Result<(), (StatusCode, &'static str)> {
    let headers = request.headers();
    if request.method() == Method::CONNECT {
        return Err((
            StatusCode::NOT_IMPLEMENTED,
            "This server does not support CONNECT.",
        ));
    }
    // Only CONNECT has a target without a path (RFC 9112 section 3.2.3).
    if request.uri().path_and_query().is_none() {
        return Err((StatusCode::BAD_REQUEST, "Send a path that begins with /."));
    }
    let authority = request
        .uri()
        .authority()
        .filter(|_| request.version() == Version::HTTP_2);
    let mut hosts = headers.get_all(header::HOST).iter();
    let is_valid = match (hosts.next(), hosts.next()) {
        (Some(host), None) => {
            is_host(host.as_bytes()) && authority.is_none_or(|authority| authority.as_str() == host)
        }
        (None, _) => authority.map_or(request.version() < Version::HTTP_11, |authority| {
            is_host(authority.as_str().as_bytes())
        }),
        (Some(_), Some(_)) => false,
    };
    // RFC 9112 section 3.2.
    if !is_valid {
        return Err((
            StatusCode::BAD_REQUEST,
            "Send one Host header, with a host and an optional port.",
        ));
    }
    let mut codings = headers.get_all(header::TRANSFER_ENCODING).iter();
    // RFC 9112 section 6.1.
    match (codings.next(), codings.next()) {
        (None, _) => Ok(()),
        (Some(coding), None) if coding.as_bytes().eq_ignore_ascii_case(b"chunked") => Ok(()),
        _ => Err((
            StatusCode::NOT_IMPLEMENTED,
            "This server supports only the transfer coding chunked.",
        )),
    }
}

/// Checks for characters of a host and a port (RFC 3986 section 3.2.2). User names are not allowed.
#[inline]
pub(crate) fn is_host(host: &[u8]) -> bool {
    host.iter()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-._~%!$&'()*+,;=:[]".contains(byte))
}

/// The current date, formatted once a second.
pub fn date() -> HeaderValue {
    thread_local! {
        static DATE: RefCell<(u64, HeaderValue)> = const { RefCell::new((0, HeaderValue::from_static(""))) };
    }
    let now_s = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_secs();
    DATE.with_borrow_mut(|(of_s, date)| {
        if *of_s != now_s {
            (*of_s, *date) = (
                now_s,
                HeaderValue::try_from(http_date(now_s)).unwrap_or(HeaderValue::from_static("")),
            );
        }
        date.clone()
    })
}

/// Creates a problem document.
pub(crate) fn problem(status: StatusCode, detail: &str) -> Response<Full<Bytes>> {
    let mut problem = Problem::new(ProblemType::InvalidRequest).detail(detail);
    problem.status = status.as_u16();
    let mut response = Response::new(Full::from(serde_json::to_vec(&problem).unwrap_or_default()));
    *response.status_mut() = status;
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/problem+json"),
    );
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_hosts_and_ports() {
        for valid in ["shop.example", "127.0.0.1:8080", "[::1]:80", ""] {
            assert!(is_host(valid.as_bytes()), "{valid}");
        }
        for invalid in [
            "a b",
            "user@shop",
            "shop/x",
            "shop?x",
            "a\"b",
            "sh\u{f6}p",
            "a\tb",
        ] {
            assert!(!is_host(invalid.as_bytes()), "{invalid}");
        }
    }

    #[test]
    fn recognises_a_proxy_that_terminates_tls() {
        assert!(is_forwarded_https(Some(b"https")) && is_forwarded_https(Some(b"HTTPS, http")));
        assert!(!is_forwarded_https(Some(b"http")) && !is_forwarded_https(None));
    }
}
