//! Signed session tokens.
//!
//! A token says who sends a request, so services need no session lookup. It is a JWT signed with
//! Ed25519 (RFC 8037). The edges sign the tokens of guests, and `accounts` those of shoppers with
//! an account. Verifiers read the public keys from a file and never take the algorithm from a
//! token.

mod claims;
mod keys;
mod permission;
mod scope;
mod secrets;
pub mod testing;
mod verifier;

pub use claims::{Audience, Claims, GuestClaim, Kind, new_session_id};
pub use keys::{KeyError, KeyFiles, SigningKeys, add_key};
pub use permission::{Permission, UnknownPermission, permission_lists};
pub use scope::Scope;
pub use secrets::Viewer;
pub use verifier::{TokenError, Verifier};

use http::{HeaderMap, header};

/// The token of a request's `Authorization: Bearer` header.
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?
        .split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}
