//! Reads the cookies of requests, and sets those of responses.

use std::borrow::Cow;

use base64::{Engine, engine::general_purpose::STANDARD};
use cookie::{Cookie, CookieBuilder, SameSite};
use http::{HeaderMap, HeaderValue, header};
use serde::{Serialize, de::DeserializeOwned};
use time::Duration;

/// The value of the first cookie with this name.
pub fn get<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers
        .get_all(header::COOKIE)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(Cookie::split_parse)
        .flatten()
        .find(|cookie| cookie.name() == name)?
        .value_raw()
}

/// A cookie for the whole shop that scripts cannot read. A `max_age` of zero removes it.
///
/// The value is not percent-encoded, because scripts read it as it is. It must not
/// contain `;`.
pub fn build<'c>(
    name: impl Into<Cow<'c, str>>,
    value: impl Into<Cow<'c, str>>,
    max_age: Duration,
) -> CookieBuilder<'c> {
    Cookie::build((name, value))
        .path("/")
        .http_only(true)
        .same_site(SameSite::Lax)
        .max_age(max_age)
}

/// Adds a cookie to the headers of a response.
pub fn set(headers: &mut HeaderMap, cookie: CookieBuilder<'_>) {
    if let Ok(value) = HeaderValue::try_from(cookie.to_string()) {
        headers.append(header::SET_COOKIE, value);
    }
}

/// Returns whether a response removes the cookie with this name.
pub fn is_removed(headers: &HeaderMap, name: &str) -> bool {
    headers
        .get_all(header::SET_COOKIE)
        .iter()
        .filter_map(|value| Cookie::parse(value.to_str().ok()?).ok())
        .any(|cookie| cookie.name() == name && cookie.max_age() == Some(Duration::ZERO))
}

/// Writes what people typed as the value of a cookie.
///
/// Browsers drop a cookie of more than 4 KiB. Base64 needs 4 bytes for a letter that has 9 in a URL,
/// so an address in any script fits.
pub fn encode(value: &impl Serialize) -> Option<String> {
    Some(STANDARD.encode(serde_json::to_vec(value).ok()?))
}

pub fn decode<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_slice(&STANDARD.decode(text).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_first_value_unchanged_and_skips_malformed_pairs() {
        let lines = ["junk; =1;; next=/a?q=%3B", "typed=e30=; next=/b; empty="];
        let headers = HeaderMap::from_iter(
            lines.map(|line| (header::COOKIE, HeaderValue::from_static(line))),
        );
        assert_eq!(get(&headers, "next"), Some("/a?q=%3B"));
        assert_eq!(get(&headers, "typed"), Some("e30="));
        assert_eq!(get(&headers, "empty"), Some(""));
        assert_eq!(get(&headers, "junk"), None);
    }

    #[test]
    fn tells_a_removal_from_a_new_value() {
        let mut headers = HeaderMap::new();
        set(&mut headers, build("items", "1", Duration::DAY));
        set(&mut headers, build("session", "", Duration::ZERO));
        assert!(is_removed(&headers, "session"));
        assert!(!is_removed(&headers, "items"));
    }
}
