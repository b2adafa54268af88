//! Cookies of a request.

use base64::{Engine, engine::general_purpose::STANDARD};
use http::{HeaderMap, header};
use serde::{Serialize, de::DeserializeOwned};

/// The value of the first cookie with this name.
pub fn get<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let lines = headers
        .get_all(header::COOKIE)
        .iter()
        .filter_map(|value| value.to_str().ok());
    let mut pairs = lines
        .flat_map(|line| line.split(';'))
        .filter_map(|pair| pair.trim().split_once('='));
    pairs
        .find(|(known, _)| *known == name)
        .map(|(_, value)| value)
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
