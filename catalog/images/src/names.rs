//! The names of image files.

/// An image has a name of 41 bytes. A file system fails at much longer ones.
const MAX_NAME_BYTES: usize = 100;

/// Hexadecimal digits of the hash with which a generated name begins.
const HASH_DIGITS: usize = 32;

/// The beginning of a generated name.
pub(crate) fn stem(hash: blake3::Hash) -> String {
    hash.to_hex()[..HASH_DIGITS].to_owned()
}

/// Whether the catalog serves a file with this name.
pub(crate) fn is_valid(name: &str) -> bool {
    name.bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
        && (name.ends_with(".jpg") || name.ends_with(".png"))
        && name.len() <= MAX_NAME_BYTES
}

/// Whether an upload can have got this name.
pub(crate) fn is_generated(name: &str) -> bool {
    name.bytes().take_while(u8::is_ascii_hexdigit).count() == HASH_DIGITS
}
