//! Short keys for the names in a file.

/// Hash of a handle, SKU or other key. An import remembers millions of them.
pub(crate) type Key = [u8; 16];

pub(crate) fn key(text: &str) -> Key {
    let mut key = Key::default();
    key.copy_from_slice(&blake3::hash(text.as_bytes()).as_bytes()[..16]);
    key
}
