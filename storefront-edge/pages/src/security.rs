//! Security headers of pages, and the protection of forms against other sites.
//!
//! A form needs no token. The edge checks `Sec-Fetch-Site`, `Origin` or `Referer`, which another
//! site cannot forge. So a page is the same for all shoppers, and the edge can cache it. Every
//! browser since 2020 sends `Origin` with forms of other sites.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use axum::extract::Request;
use cookie::Cookie;
use http::{HeaderMap, HeaderName, HeaderValue, header};
use orders_api::SESSION_COOKIE;
use storefront_edge_gateway::cookies;
use storefront_types::{Problem, ProblemType, Region};

use crate::view::View;

/// All pages have these headers. They switch off functions of browsers that the shop does not use.
const ALWAYS: [(HeaderName, &str); 6] = [
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::REFERRER_POLICY, "same-origin"),
    (
        HeaderName::from_static("permissions-policy"),
        "camera=(), geolocation=(), microphone=(), payment=(), usb=(), browsing-topics=()",
    ),
    (
        HeaderName::from_static("cross-origin-opener-policy"),
        "same-origin",
    ),
    (
        HeaderName::from_static("cross-origin-resource-policy"),
        "same-origin",
    ),
];

/// A browser shows stock that is at most a second old. Most requests for a newer page end with a
/// 304.
const PRODUCT_CACHE: &str = "public, max-age=1";

/// Lists show only whether a product is available.
pub(crate) const LIST_CACHE: &str = "public, max-age=5";

fn set(headers: &mut HeaderMap, values: impl IntoIterator<Item = (HeaderName, &'static str)>) {
    for (name, value) in values {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

/// Headers of a page that is the same for all shoppers.
pub(crate) fn page_headers(view: &View, region: &Region, policy: HeaderValue) -> HeaderMap {
    let mut headers = HeaderMap::new();
    let (media_type, cache) = match view {
        View::ProductJson => ("application/json", PRODUCT_CACHE),
        View::Product(_) => ("text/html; charset=utf-8", PRODUCT_CACHE),
        View::Home
        | View::List(_)
        | View::Reviews
        | View::Own(_)
        | View::Seller(_)
        | View::Ranking => ("text/html; charset=utf-8", LIST_CACHE),
    };
    set(
        &mut headers,
        [
            (header::CONTENT_TYPE, media_type),
            (header::CACHE_CONTROL, cache),
        ],
    );
    // The edge has just checked the page against the current stock.
    headers.insert(header::AGE, HeaderValue::from(0));
    if let Ok(region) = HeaderValue::from_str(region.as_str()) {
        headers.insert("x-edge-region", region);
    }
    match view {
        View::ProductJson => set(
            &mut headers,
            [
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
                (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
            ],
        ),
        _ => guard(&mut headers, policy),
    }
    headers
}

fn guard(headers: &mut HeaderMap, policy: HeaderValue) {
    set(headers, ALWAYS);
    headers.insert(header::CONTENT_SECURITY_POLICY, policy);
}

/// Headers of a page for one shopper.
pub(crate) fn guard_private(headers: &mut HeaderMap, policy: HeaderValue) {
    guard(headers, policy);
    set(headers, [(header::CACHE_CONTROL, "private, no-store")]);
}

/// Accepts forms only from pages of this shop. Another site could otherwise act in the shopper's
/// name. Programs send none of the three headers. With a session cookie, the edge rejects them too,
/// because they can use the API with `Authorization: Bearer`.
pub(crate) fn same_site(request: &Request) -> Result<(), Problem> {
    let headers = request.headers();
    let text = |name: HeaderName| {
        headers
            .get(name)
            .map(|value| value.to_str().unwrap_or_default())
    };
    // HTTP/2 has no Host header.
    let authority = request.uri().authority().map(http::uri::Authority::as_str);
    let host = authority.or_else(|| text(header::HOST)).unwrap_or_default();
    let foreign =
        || Err(Problem::new(ProblemType::Forbidden).detail("this form was sent by another site"));
    if let Some(site) = text(HeaderName::from_static("sec-fetch-site")) {
        return if matches!(site, "same-origin" | "none") {
            Ok(())
        } else {
            foreign()
        };
    }
    match text(header::ORIGIN).or_else(|| text(header::REFERER)) {
        Some(from) => {
            if is_of(from, host) {
                Ok(())
            } else {
                foreign()
            }
        }
        None if cookies::get(headers, SESSION_COOKIE).is_some() => Err(Problem::new(ProblemType::Forbidden).detail(
            "a form with a session must say where it comes from: send Origin, or use the API with Authorization: Bearer",
        )),
        None => Ok(()),
    }
}

/// Marks the cookies of a response as `Secure`, so that browsers never send them in plaintext. Call
/// this if the request came over TLS.
pub fn secure_cookies(headers: &mut HeaderMap) {
    let header::Entry::Occupied(mut cookies) = headers.entry(header::SET_COOKIE) else {
        return;
    };
    for cookie in cookies.iter_mut() {
        let is_secure =
            |text: &str| Cookie::parse(text).is_ok_and(|cookie| cookie.secure() == Some(true));
        let Some(plain) = cookie.to_str().ok().filter(|text| !is_secure(text)) else {
            continue;
        };
        if let Ok(secure) = HeaderValue::from_str(&format!("{plain}; Secure")) {
            *cookie = secure;
        }
    }
}

/// Returns true if an origin or a URL has this host. Browsers send `null` for an unknown origin.
fn is_of(from: &str, host: &str) -> bool {
    let rest = from
        .strip_prefix("https://")
        .or_else(|| from.strip_prefix("http://"));
    let theirs = rest.map(|rest| rest.split(['/', '?', '#']).next().unwrap_or_default());
    theirs.is_some_and(|theirs| !theirs.is_empty() && theirs.eq_ignore_ascii_case(host))
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    fn allowed(pairs: &[(&str, &str)]) -> bool {
        let mut request = Request::builder()
            .method("POST")
            .uri("/cart/add")
            .header("host", "shop.example:8443");
        for (name, value) in pairs {
            request = request.header(*name, *value);
        }
        same_site(&request.body(Body::empty()).unwrap()).is_ok()
    }

    #[test]
    fn only_pages_of_this_shop_may_send_forms() {
        let session = ("cookie", "theme=dark; session=eu_x");
        let own = [
            vec![("sec-fetch-site", "same-origin")],
            vec![("sec-fetch-site", "none")],
            vec![("origin", "https://shop.example:8443")],
            vec![("origin", "https://SHOP.example:8443")],
            vec![("referer", "https://shop.example:8443/products/x?y#z")],
        ];
        let foreign = [
            vec![("sec-fetch-site", "cross-site")],
            vec![("sec-fetch-site", "same-site")],
            vec![("sec-fetch-site", "")],
            // `Sec-Fetch-Site` comes from the browser itself, so the other headers do not count
            // beside it.
            vec![
                ("sec-fetch-site", "cross-site"),
                ("origin", "https://shop.example:8443"),
            ],
            vec![("origin", "null")],
            vec![("origin", "")],
            vec![("origin", "https://evil.example")],
            vec![("origin", "https://shop.example")],
            vec![("origin", "https://shop.example:8443.evil.example")],
            vec![("origin", "https://evil.example/https://shop.example:8443")],
            vec![("referer", "https://evil.example/?shop.example:8443")],
        ];
        for mut pairs in own {
            assert!(allowed(&pairs), "{pairs:?}");
            pairs.push(session);
            assert!(allowed(&pairs), "{pairs:?}");
        }
        for mut pairs in foreign {
            assert!(!allowed(&pairs), "{pairs:?}");
            pairs.push(session);
            assert!(!allowed(&pairs), "{pairs:?}");
        }
        assert!(allowed(&[]), "a program without a session");
        assert!(allowed(&[("cookie", "sessions=1")]));
        assert!(!allowed(&[session]), "a session without a known origin");
    }

    #[test]
    fn cookies_are_made_secure_once() {
        let mut headers = HeaderMap::new();
        headers.append(
            header::SET_COOKIE,
            HeaderValue::from_static("session=eu_x; Path=/; HttpOnly; SameSite=Lax"),
        );
        headers.append(
            header::SET_COOKIE,
            HeaderValue::from_static("theme=dark; secure"),
        );
        secure_cookies(&mut headers);
        let cookies: Vec<_> = headers
            .get_all(header::SET_COOKIE)
            .iter()
            .map(|cookie| cookie.to_str().unwrap())
            .collect();
        assert_eq!(
            cookies,
            [
                "session=eu_x; Path=/; HttpOnly; SameSite=Lax; Secure",
                "theme=dark; secure"
            ]
        );
        secure_cookies(&mut HeaderMap::new());
    }

    #[test]
    fn the_host_of_http_2_is_in_the_uri() {
        let request = Request::builder()
            .method("POST")
            .uri("https://shop.example/cart/add")
            .header("origin", "https://shop.example");
        assert!(same_site(&request.body(Body::empty()).unwrap()).is_ok());
        let request = Request::builder()
            .method("POST")
            .uri("https://shop.example/cart/add")
            .header("origin", "https://a.example");
        assert!(same_site(&request.body(Body::empty()).unwrap()).is_err());
    }
}
