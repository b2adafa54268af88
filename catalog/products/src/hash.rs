//! Stable 64-bit keys, for the search index and for the IDs of categories.

/// The first 64 bits of the text's hash.
pub fn key(text: &str) -> u64 {
    hash(text.as_bytes())
}

pub fn hash(bytes: &[u8]) -> u64 {
    let hash = blake3::hash(bytes);
    u64::from_le_bytes(hash.as_bytes()[..8].try_into().unwrap_or_default())
}
