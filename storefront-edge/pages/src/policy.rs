//! The Content Security Policy of pages. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use http::HeaderValue;

use crate::view::split;

/// Only the shop's own scripts run. Images and videos may come from merchants' own servers.
const STRICT: &str = "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; img-src 'self' https: data:; media-src 'self' https:; manifest-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

pub(crate) fn strict() -> HeaderValue {
    HeaderValue::from_static(STRICT)
}

/// The policy with the merchant's script origins.
#[derive(Debug)]
pub(crate) struct Policy(HeaderValue);

impl Policy {
    pub(crate) fn new(script_origins: &[String]) -> Self {
        let origins = script_origins
            .iter()
            .flat_map(|origin| [" ", origin.as_str()]);
        let origins: String = origins.collect();
        let extend = |policy: String, directive: &str| {
            policy.replace(directive, &format!("{directive}{origins}"))
        };
        let directives = ["script-src 'self'", "connect-src 'self'"];
        let policy = directives.into_iter().fold(STRICT.to_owned(), extend);
        Self(HeaderValue::try_from(policy).unwrap_or_else(|_| strict()))
    }

    pub(crate) fn of(&self, is_sensitive: bool) -> HeaderValue {
        match is_sensitive {
            true => strict(),
            false => self.0.clone(),
        }
    }
}

/// Returns whether a page gets no scripts of other origins, because shoppers type personal data there
/// or its URL may have a secret. This names the other pages, so that a new one is strict.
pub(crate) fn is_sensitive(target: &str) -> bool {
    let (_, rest) = split(target);
    let path = rest.split('?').next().unwrap_or_default();
    let segments: Vec<&str> = path.split('/').skip(1).collect();
    let is_open = matches!(
        segments[..],
        [] | ["" | "cart" | "delivery" | "newsletter" | "ranking" | "stock-alerts" | "wish-list"]
            | [
                "collections" | "pages" | "products" | "reviews" | "sellers",
                ..
            ]
            | ["cart", "add" | "again" | "codes" | "update"]
    );
    has_secret(target) || !is_open
}

/// Returns whether the URL itself opens an order or a cart.
pub(crate) fn has_secret(target: &str) -> bool {
    let (_, rest) = split(target);
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    path.starts_with("/continue/")
        || path.starts_with("/pay/")
        || query.split('&').any(|pair| pair.starts_with("token="))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_origins_all_pages_are_strict() {
        assert_eq!(Policy::new(&[]).of(false), STRICT);
    }

    #[test]
    fn origins_count_for_scripts_and_connections_except_on_sensitive_pages() {
        let origins = ["https://a.example", "https://b.example"].map(str::to_owned);
        let policy = Policy::new(&origins);
        let more = " https://a.example https://b.example";
        for open in [
            "/",
            "/de",
            "/de?utm_source=x",
            "/products?q=token",
            "/de/products/checkout",
            "/cart",
        ] {
            let header = policy.of(is_sensitive(open));
            let text = header.to_str().unwrap();
            let both = format!("script-src 'self'{more}; connect-src 'self'{more};");
            assert!(text.contains(&both), "{open}: {text}");
            assert_eq!(text.replace(more, ""), STRICT);
        }
        for sensitive in [
            "/checkout",
            "/de/checkout/return?cart=7",
            "/sign-in/code",
            "/account",
            "/account/addresses",
            "/orders",
            "/orders/7/track",
            "/orders/7",
            "/cart?a=b&token=x",
            "/continue/7",
            "/pay/7",
            "/track",
            "/withdrawal",
            "/cart/fill",
            "/buy/LAMP:1",
            "/unknown",
        ] {
            assert_eq!(policy.of(is_sensitive(sensitive)), STRICT, "{sensitive}");
        }
    }
}
