//! The two URLs of a redirect. Pure.

use catalog_api::messages;
use percent_encoding::percent_decode_str;
use storefront_types::Message;

/// Longest source and target. PostgreSQL indexes at most 2,700 bytes.
pub const MAX_URL_BYTES: usize = 2_000;

/// Each costs a lookup. A source with more matches only its exact query.
const MAX_PARAMETERS: usize = 8;

/// The host of a whole URL, and the rest.
fn without_host(url: &str) -> Option<(&str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    let is_web = ["http", "https"].contains(&scheme.to_ascii_lowercase().as_str());
    is_web.then(|| rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len())))
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().to_lowercase()
}

/// The form in which URLs are compared: `https://old.example/Caf%C3%A9/#top` is `/café`.
pub fn source(url: &str) -> Result<String, Message> {
    let url = url.trim();
    let local = without_host(url).map_or(url, |(_, rest)| rest);
    let local = local.split('#').next().unwrap_or_default();
    let (path, query) = local.split_once('?').unwrap_or((local, ""));
    let mut source = decoded(path).trim_end_matches('/').to_owned();
    let is_path = source.starts_with('/');
    if !query.is_empty() {
        source = format!("{source}?{}", decoded(query));
    }
    match is_path && source.len() <= MAX_URL_BYTES && !source.contains(char::is_control) {
        true => Ok(source),
        false => Err(messages::invalid_redirect_source(MAX_URL_BYTES)),
    }
}

/// The sources that match a URL, the best one first. Ads and newsletters append parameters to a
/// link, and may put those of a campaign anywhere.
pub fn sources(url: &str) -> Vec<String> {
    let mut sources = Vec::from_iter(source(url).ok());
    let page = url.split('#').next().unwrap_or_default();
    if let Some((path, query)) = page.split_once('?') {
        let own = query.split('&').filter(|one| !one.starts_with("utm_"));
        let own: Vec<&str> = own.take(MAX_PARAMETERS).collect();
        for kept in (0..=own.len()).rev() {
            sources.extend(source(&format!("{path}?{}", own[..kept].join("&"))).ok());
        }
    }
    sources.dedup();
    sources
}

/// Reads a target, which is always a path of this shop. A whole URL counts as its path only if the
/// old URL `from` has the same host.
pub fn target(url: &str, from: &str) -> Result<String, Message> {
    let url = url.trim();
    let old_host = without_host(from.trim()).map(|(host, _)| host);
    let path = match without_host(url) {
        Some((host, "")) if Some(host) == old_host => "/",
        Some((host, rest)) if Some(host) == old_host => rest,
        _ => url,
    };
    // Browsers read `//host` and `/\host` as another site, and ignore tabs in between.
    let is_local = path.starts_with('/')
        && !path.starts_with("//")
        && !path.contains(|c: char| c == '\\' || c.is_control());
    let path = path.replace(' ', "%20");
    match is_local && path.len() <= MAX_URL_BYTES {
        true => Ok(path),
        false => Err(messages::invalid_redirect_target(MAX_URL_BYTES)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_a_url_have_one_source() {
        for url in [
            "/café",
            " /CAFÉ/ ",
            "/caf%C3%A9?",
            "HTTPS://old.example/Caf%c3%a9/#top",
        ] {
            assert_eq!(source(url).unwrap(), "/café", "{url}");
        }
        assert_eq!(sources("/a/?ID=7"), ["/a?id=7", "/a"]);
        for url in [
            "/a?id=1&utm_source=x",
            "/a?utm_id=x&id=1",
            "/a?id=1&gclid=x",
        ] {
            assert_eq!(sources(url), [url, "/a?id=1", "/a"]);
        }
        let long = "/a".repeat(MAX_URL_BYTES);
        for url in [
            "",
            "/",
            "/?p=7",
            "https://old.example",
            "old",
            "/a%00",
            &long,
        ] {
            assert!(source(url).is_err(), "{url}");
        }
    }

    #[test]
    fn no_target_is_on_another_site() {
        let from = "https://old.example/a";
        for (url, expected) in [
            ("/", "/"),
            ("/products?q=red lamp#top", "/products?q=red%20lamp#top"),
            ("https://old.example/B", "/B"),
            ("https://old.example", "/"),
        ] {
            assert_eq!(target(url, from).unwrap(), expected);
        }
        for url in [
            "",
            "other.example",
            "https://other.example/b",
            "https://old.example//other.example",
            "//other.example",
            "/\\other.example",
            "/\t/other.example",
            "javascript:alert(1)",
        ] {
            assert!(target(url, from).is_err(), "{url}");
        }
    }
}
