//! Names clients for the services behind the edge, without their network addresses. Pure.

use http::HeaderValue;

/// 64 bits. Two clients of a shop hardly ever have the same name.
const HEX_DIGITS: usize = 16;

/// All edges have the same key, so a client has one name everywhere.
#[derive(Clone)]
pub(super) struct Pseudonyms([u8; 32]);

impl Pseudonyms {
    /// `secret` is known only to the edges. Without it, somebody could compute the names of all
    /// IPv4 addresses.
    pub(super) fn new(secret: &[u8; 32]) -> Self {
        Self(blake3::derive_key(
            "storefront-edge 2026 pseudonyms of clients",
            secret,
        ))
    }

    pub(super) fn of(&self, client: u128) -> HeaderValue {
        let hash = blake3::keyed_hash(&self.0, &client.to_le_bytes()).to_hex();
        HeaderValue::from_str(&hash[..HEX_DIGITS])
            .unwrap_or_else(|_| HeaderValue::from_static("unknown"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_has_one_short_name_that_depends_on_the_secret() {
        let names = Pseudonyms::new(&[1; 32]);
        let name = names.of(5);
        assert_eq!(name, Pseudonyms::new(&[1; 32]).of(5));
        assert_ne!(name, names.of(6));
        assert_ne!(name, Pseudonyms::new(&[2; 32]).of(5));
        let text = name.to_str().unwrap();
        assert_eq!(text.len(), HEX_DIGITS);
        assert!(
            text.bytes().all(|digit| digit.is_ascii_hexdigit()),
            "{text}"
        );
    }
}
