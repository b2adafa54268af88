//! Authenticates shoppers.

use http::HeaderMap;
use storefront_service::ProblemResponse;
use storefront_token::{Kind, Verifier, bearer};
use storefront_types::{Problem, ProblemType, ShopperId};
use time::OffsetDateTime;

/// Returns the shopper of a signed-in session.
pub fn signed_in(verifier: &Verifier, headers: &HeaderMap) -> Result<ShopperId, ProblemResponse> {
    let token = bearer(headers).unwrap_or_default();
    let claims = verifier
        .verify(token, OffsetDateTime::now_utc())
        .ok()
        .filter(|claims| claims.kind == Kind::Shopper);
    let refusal = || Problem::new(ProblemType::Unauthenticated).detail("sign in first");
    Ok(claims.ok_or_else(refusal)?.sub)
}
