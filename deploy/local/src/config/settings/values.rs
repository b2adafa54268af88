//! Parses the values of settings. An error continues a sentence that begins with the setting's name.

use std::{
    fs,
    net::{IpAddr, Ipv4Addr, SocketAddr},
    num::NonZeroU16,
    path::{Path, PathBuf},
};

use lettre::message::Mailbox;
use storefront_smtp::SmtpUrl;
use storefront_types::Country;
use url::{Host, Url};

/// `orders` refuses shorter webhook secrets. Those of Stripe, and its keys, have more than 30.
const MIN_SECRET_BYTES: usize = 16;

/// `orders` refuses a shorter one.
const MIN_SHOP_SECRET_CHARS: usize = 32;

/// The public URL of the storefront or of the dashboard.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    /// Without a slash at the end.
    pub(crate) url: String,
    /// In ASCII.
    pub(crate) domain: String,
    pub(crate) port: u16,
}

pub(crate) fn country(text: &str) -> Result<Country, String> {
    texts::term::country(text)
        .map_err(|error| format!("must be a country, such as US or GB: {}", error.message()))
}

pub(super) fn shop_secrets(text: &str) -> Result<String, String> {
    let is_random = |secret: &str| secret.trim().len() >= MIN_SHOP_SECRET_CHARS;
    match text.split(',').all(is_random) {
        true => Ok(text.to_owned()),
        false => Err("is too short; use the output of `openssl rand -hex 32`".to_owned()),
    }
}

pub(crate) fn origin(text: &str) -> Result<Origin, String> {
    let parse = || {
        let url = Url::parse(text).ok()?;
        let origin = url.origin().ascii_serialization();
        let Host::Domain(domain) = url.host()? else {
            return None;
        };
        let is_label = |label: &str| {
            !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
        };
        let is_plain = url.as_str() == format!("{origin}/") && domain.split('.').all(is_label);
        (url.scheme() == "https" && is_plain).then_some(Origin {
            url: origin,
            domain: domain.to_owned(),
            port: url.port_or_known_default()?,
        })
    };
    parse().ok_or_else(|| "must be https:// and a domain, such as https://shop.example".to_owned())
}

/// The URL of somebody else's API. Only this machine may get requests in plaintext.
pub(super) fn api_url(text: &str) -> Result<String, String> {
    let is_safe = |url: Url| match url.scheme() {
        "http" => matches!(url.host_str(), Some("127.0.0.1" | "localhost")),
        scheme => scheme == "https",
    };
    match Url::parse(text).is_ok_and(is_safe) {
        true => Ok(text.trim_end_matches('/').to_owned()),
        false => Err("must be an https URL".to_owned()),
    }
}

pub(super) fn one_of(
    choices: &'static [&'static str],
) -> impl Fn(&str) -> Result<&'static str, String> {
    move |text| {
        let chosen = choices.iter().find(|choice| **choice == text).copied();
        chosen.ok_or_else(|| format!("must be {}", choices.join(" or ")))
    }
}

pub(super) fn listen_address(text: &str) -> Result<SocketAddr, String> {
    let address = text.parse().ok().filter(|at: &SocketAddr| at.port() != 0);
    address.ok_or_else(|| "must be an IP address and a port, such as 0.0.0.0:443".to_owned())
}

pub(super) fn loopback_port(text: &str) -> Result<u16, String> {
    match listen_address(text) {
        Ok(address) if address.ip() == Ipv4Addr::LOCALHOST => Ok(address.port()),
        _ => Err("must be 127.0.0.1 and a port, such as 127.0.0.1:8080".to_owned()),
    }
}

pub(super) fn networks(text: &str) -> Result<String, String> {
    let is_network = |network: &&str| {
        let (address, bits) = network.split_once('/').unwrap_or((network, "0"));
        let max = |address: IpAddr| if address.is_ipv4() { 32 } else { 128 };
        let parsed = address.parse().ok().zip(bits.parse::<u8>().ok());
        parsed.is_some_and(|(address, bits)| bits <= max(address))
    };
    let all: Vec<&str> = text.split(',').map(str::trim).collect();
    match all.iter().all(is_network) {
        true => Ok(all.join(",")),
        false => Err("must list networks such as 192.0.2.0/24, separated by commas".to_owned()),
    }
}

/// A relative path begins at `folder`.
pub(super) fn path(folder: &Path, text: &str) -> Result<PathBuf, String> {
    match text.starts_with('~') {
        true => Err("must not begin with ~; write the whole path".to_owned()),
        false => Ok(folder.join(text)),
    }
}

pub(super) fn readable(path: PathBuf) -> Result<PathBuf, String> {
    match fs::read(&path) {
        Ok(_) => Ok(path),
        Err(error) => Err(format!("names {}: {error}", path.display())),
    }
}

pub(super) fn count(text: &str) -> Result<usize, String> {
    let count: Result<NonZeroU16, _> = text.parse();
    let count = count.map_err(|_| "must be a number from 1 to 65535".to_owned())?;
    Ok(count.get().into())
}

pub(super) fn concurrency(least: u16) -> impl Fn(&str) -> Result<u16, String> {
    let allowed = least..=512;
    move |text| {
        let number = text.parse().ok().filter(|number| allowed.contains(number));
        number.ok_or_else(|| format!("must be a number from {least} to {}", allowed.end()))
    }
}

pub(super) fn age_recipients(text: &str) -> Result<Vec<String>, String> {
    let is_key =
        |key: &String| key.starts_with("age1") && key.chars().all(|c| c.is_ascii_alphanumeric());
    let all = Vec::from_iter(text.split(',').map(|key| key.trim().to_owned()));
    match all.iter().all(is_key) {
        true => Ok(all),
        false => Err("must be a public key from `age-keygen`, which begins with age1".to_owned()),
    }
}

pub(super) fn smtp_url(text: &str) -> Result<String, String> {
    SmtpUrl::parse(text).map_err(|error| error.to_string())?;
    Ok(text.to_owned())
}

pub(super) fn sender(text: &str) -> Result<Mailbox, String> {
    let wrong = |_| "must be an e-mail address, such as hello@shop.example".to_owned();
    text.parse().map_err(wrong)
}

/// Several secrets are separated by commas. Returns one in each line.
pub(super) fn secrets(
    prefixes: &'static [&'static str],
) -> impl Fn(&str) -> Result<String, String> {
    move |text| {
        let is_secret = |secret: &&str| {
            prefixes.iter().any(|prefix| secret.starts_with(prefix))
                && secret.bytes().all(|byte| byte.is_ascii_graphic())
                && secret.len() >= MIN_SECRET_BYTES
        };
        let all: Vec<&str> = text.split(',').map(str::trim).collect();
        match all.iter().all(is_secret) {
            true => Ok(all.join("\n")),
            false => Err(format!(
                "must be the whole secret from Stripe's dashboard, which begins with {}",
                prefixes.join(" or ")
            )),
        }
    }
}
