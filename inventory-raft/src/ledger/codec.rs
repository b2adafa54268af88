//! The encoding of values: a version byte, then postcard.

use std::convert::Infallible;

use postcard::{DeserializerError, UnexpectedEnd};
use serde::{Serialize, de::DeserializeOwned};

/// Readers refuse newer versions.
const VALUE_VERSION: u8 = 1;

#[derive(Debug, thiserror::Error)]
pub enum CodecError {
    #[error("value version {0} is newer than {VALUE_VERSION}; run a newer release")]
    NewerVersion(u8),
    #[error("the value is empty")]
    Empty,
    #[error("the value is damaged: {0:?}")]
    Damaged(#[from] DeserializerError<UnexpectedEnd, Infallible>),
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    // Plain data always serializes to a `Vec`.
    postcard::to_vec(&(VALUE_VERSION, value)).unwrap_or_else(|_| vec![VALUE_VERSION])
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    decode_prefix(bytes).map(|(value, _)| value)
}

/// Also returns the bytes after the value.
pub(super) fn decode_prefix<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, &[u8]), CodecError> {
    match bytes.split_first() {
        None => Err(CodecError::Empty),
        Some((&VALUE_VERSION, rest)) => Ok(postcard::take_from_bytes(rest)?),
        Some((version, _)) => Err(CodecError::NewerVersion(*version)),
    }
}
