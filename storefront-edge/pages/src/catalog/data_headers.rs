//! The headers with which the catalog's JSON leaves the edge.
//!
//! The catalog's own lifetime is for edges, which get its purges. A CDN gets none, so it may keep a
//! response only as long as a list page, counted from now.

use bytes::Bytes;
use http::{HeaderValue, Response, StatusCode, header};
use http_cache::Hit;
use storefront_edge_server::date;

use crate::security::LIST_CACHE;

/// The starts of the lines that [`write_data_hit`] replaces.
const REPLACED: [&[u8]; 3] = [b"cache-control:", b"age:", b"date:"];

/// An image never changes, and keeps its lifetime.
fn is_json(target: &str) -> bool {
    target.starts_with("/v1/")
}

/// For a response of the HTTP cache to a request for `target`.
pub fn set_data_headers<B>(target: &str, response: &mut Response<B>) {
    if !is_json(target) {
        return;
    }
    let status = response.status();
    let headers = response.headers_mut();
    let any = HeaderValue::from_static("*");
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, any);
    let caching = headers.get(header::CACHE_CONTROL);
    let caching = caching.and_then(|value| value.to_str().ok());
    let is_private = caching.is_some_and(|it| it.contains("no-store") || it.contains("private"));
    if (status.is_success() || status == StatusCode::NOT_MODIFIED) && !is_private {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(LIST_CACHE));
        headers.insert(header::AGE, HeaderValue::from(0));
        // A cache also takes the age from `Date`. The server adds the current one.
        headers.remove(header::DATE);
    }
}

/// Like [`Hit::write`], with the headers of [`set_data_headers`].
pub fn write_data_hit<'a>(
    target: &str,
    hit: &Hit,
    accept_encoding: impl Iterator<Item = &'a str>,
    head: &mut Vec<u8>,
) -> Bytes {
    if !is_json(target) {
        return hit.write(accept_encoding, head).clone();
    }
    let mut stored = Vec::new();
    let body = hit.write(accept_encoding, &mut stored).clone();
    let lines = stored.split_inclusive(|byte| *byte == b'\n');
    for line in lines.filter(|line| !REPLACED.iter().any(|name| line.starts_with(name))) {
        head.extend_from_slice(line);
    }
    [
        &b"access-control-allow-origin: *\r\nage: 0\r\ncache-control: "[..],
        LIST_CACHE.as_bytes(),
        b"\r\ndate: ",
        date().as_bytes(),
        b"\r\n",
    ]
    .iter()
    .for_each(|part| head.extend_from_slice(part));
    body
}
