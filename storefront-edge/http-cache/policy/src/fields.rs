//! Selects the headers that a proxy forwards, and those that a cache may store (RFC 9110 section
//! 7.6.1, RFC 9111 section 3.1).

use http::{HeaderMap, HeaderName, header};

use crate::{Directives, list};

/// These headers concern only one connection.
static HOP_BY_HOP: [HeaderName; 10] = [
    header::CONNECTION,
    HeaderName::from_static("keep-alive"),
    HeaderName::from_static("proxy-connection"),
    header::PROXY_AUTHENTICATE,
    HeaderName::from_static("proxy-authentication-info"),
    header::PROXY_AUTHORIZATION,
    header::TE,
    header::TRAILER,
    header::TRANSFER_ENCODING,
    header::UPGRADE,
];

/// A copy of the headers after [`remove_hop_by_hop`].
pub fn end_to_end(headers: &HeaderMap) -> HeaderMap {
    let mut kept = headers.clone();
    remove_hop_by_hop(&mut kept);
    kept
}

/// Removes the headers that concern only one connection, and those that `Connection` names.
pub fn remove_hop_by_hop(headers: &mut HeaderMap) {
    let mut named: Vec<HeaderName> = Vec::new();
    for line in headers.get_all(header::CONNECTION) {
        named.extend(list::split(&list::text(line)).filter_map(|name| name.parse().ok()));
    }
    // A client must not remove the name of the site.
    named.retain(|name| name != header::HOST);
    let unnamed = headers.keys().filter(|name| HOP_BY_HOP.contains(name));
    named.extend(unnamed.cloned());
    for name in named {
        headers.remove(name);
    }
}

/// Removes the headers that `no-cache="..."` or `private="..."` names (sections 5.2.2.4 and
/// 5.2.2.7). A shared cache must not store them.
pub fn without_unstorable(mut headers: HeaderMap) -> HeaderMap {
    let directives = Directives::of_answer(&headers);
    for name in directives
        .fields("no-cache")
        .into_iter()
        .chain(directives.fields("private"))
    {
        headers.remove(name);
    }
    headers
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn headers_of_the_connection_and_private_ones_are_removed() {
        let mut headers = HeaderMap::new();
        headers.insert(
            header::CONNECTION,
            HeaderValue::from_static("close, X-Secret"),
        );
        headers.insert("x-secret", HeaderValue::from_static("1"));
        headers.insert("x-mine", HeaderValue::from_static("1"));
        headers.insert(
            header::CACHE_CONTROL,
            HeaderValue::from_static("private=\"X-Mine\", max-age=1"),
        );
        let kept = end_to_end(&headers);
        assert_eq!(kept.keys().collect::<Vec<_>>(), ["x-mine", "cache-control"]);
        assert_eq!(
            without_unstorable(kept).keys().collect::<Vec<_>>(),
            ["cache-control"]
        );
    }
}
