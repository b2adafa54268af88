//! What the merchant allows to code outside the shop: own front ends, and scripts on the pages.

use serde::{Deserialize, Serialize};
use url::{Host, Url};

/// A DNS name has 253 bytes.
const MAX_HOST_BYTES: usize = 253;

/// `GET /internal/v1/front-end`. It is a setting of its own, because [`crate::ShopProfile`] is
/// public.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FrontEndSettings {
    /// Their pages may call the API, and a payment may return to them.
    pub front_end_origins: Vec<String>,
    /// The shop's pages may load scripts from them, and connect to them.
    pub script_origins: Vec<String>,
    key_hash: Option<String>,
}

impl FrontEndSettings {
    /// Replaces the server key. It must be random, because its hash is a fast one.
    pub fn set_key(&mut self, key: &str) {
        self.key_hash = Some(blake3::hash(key.as_bytes()).to_string());
    }

    pub fn has_key(&self, key: &[u8]) -> bool {
        self.key_hash.as_deref() == Some(blake3::hash(key).to_hex().as_str())
    }

    pub fn lists_front_end(&self, origin: &str) -> bool {
        self.front_end_origins.iter().any(|listed| listed == origin)
    }
}

/// Returns an origin as browsers write it. `None` unless the text is only an origin, with HTTPS or
/// with HTTP on localhost.
pub fn parse_origin(text: &str) -> Option<String> {
    let url = Url::parse(text).ok()?;
    let is_local = match url.host()? {
        // A URL also allows `*`, `;` and `'`, which have a meaning in a Content Security Policy.
        Host::Domain(name) if !is_dns_name(name) => return None,
        Host::Domain(name) => name == "localhost" || name.ends_with(".localhost"),
        Host::Ipv4(address) => address.is_loopback(),
        Host::Ipv6(address) => address.is_loopback(),
    };
    let is_secure = url.scheme() == "https" || (url.scheme() == "http" && is_local);
    let origin = url.origin().ascii_serialization();
    let is_bare = url.as_str().strip_suffix('/') == Some(origin.as_str());
    (is_secure && is_bare).then_some(origin)
}

fn is_dns_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-.".contains(&byte);
    name.len() <= MAX_HOST_BYTES && name.bytes().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_written_as_browsers_send_it() {
        for (typed, origin) in [
            (" HTTPS://WWW.Shop.example:443/", "https://www.shop.example"),
            ("https://shop.example:8443", "https://shop.example:8443"),
            ("https://bücher.example", "https://xn--bcher-kva.example"),
            ("http://localhost:3000", "http://localhost:3000"),
            ("http://127.0.0.1:3000/", "http://127.0.0.1:3000"),
            ("http://[::1]:3000", "http://[::1]:3000"),
        ] {
            assert_eq!(parse_origin(typed).as_deref(), Some(origin));
        }
    }

    #[test]
    fn only_exact_and_secure_origins_count() {
        for typed in [
            "",
            "*",
            "null",
            "shop.example",
            "http://shop.example",
            "http://localhost.shop.example",
            "ftp://localhost",
            "https://*.shop.example",
            "https://shop.example;script-src",
            "https://shop.example/thanks",
            "https://shop.example/?a=/",
            "https://shop.example/#",
            "https://ada@shop.example",
        ] {
            assert_eq!(parse_origin(typed), None, "{typed}");
        }
    }

    #[test]
    fn only_the_last_key_counts() {
        let mut settings = FrontEndSettings::default();
        assert!(!settings.has_key(b""));
        settings.set_key("first");
        settings.set_key("second");
        assert!(!settings.has_key(b"first"));
        assert!(settings.has_key(b"second"));
    }
}
