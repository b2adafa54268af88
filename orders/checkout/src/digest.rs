//! Shortened SHA-256 hashes. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use serde::Serialize;
use sha2::{Digest, Sha256};

pub(crate) fn hash<const BYTES: usize>(content: impl AsRef<[u8]>) -> [u8; BYTES] {
    let hash = Sha256::digest(content);
    std::array::from_fn(|at| hash[at])
}

pub(crate) fn hash_of<const BYTES: usize>(content: &impl Serialize) -> [u8; BYTES] {
    hash(serde_json::to_vec(content).unwrap_or_default())
}
