//! Sessions. The edge forwards the shopper's signed token as `Authorization: Bearer`.

use std::sync::Arc;

use http::{HeaderMap, HeaderValue};
use orders_api::{NEW_SESSION_HEADER, SESSION_TOKEN_HEADER};
use storefront_service::ProblemResponse;
use storefront_token::{Claims, TokenError, Verifier, bearer};
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;

/// Checks tokens without a lookup.
#[derive(Clone)]
pub struct Sessions(pub Verifier);

impl Sessions {
    /// `None` without a token.
    pub fn of(&self, headers: &HeaderMap) -> Result<Option<Arc<Claims>>, ProblemResponse> {
        bearer(headers).map(|token| self.verify(token)).transpose()
    }

    pub fn needed(&self, headers: &HeaderMap) -> Result<Arc<Claims>, ProblemResponse> {
        let detail =
            "add something to the cart or register, and send the session token of the response";
        self.of(headers)?.ok_or_else(|| {
            Problem::new(ProblemType::Unauthenticated)
                .detail(detail)
                .into()
        })
    }

    /// The unused session that the edge created for a registration, and its token.
    pub(crate) fn new_one(
        &self,
        headers: &HeaderMap,
    ) -> Result<(Arc<Claims>, String), ProblemResponse> {
        let token = headers
            .get(NEW_SESSION_HEADER)
            .and_then(|token| token.to_str().ok())
            .unwrap_or_default();
        Ok((self.verify(token)?, token.to_owned()))
    }

    pub(crate) fn verify(&self, token: &str) -> Result<Arc<Claims>, ProblemResponse> {
        self.0
            .verify(token, OffsetDateTime::now_utc())
            .map_err(|error: TokenError| {
                Problem::new(ProblemType::Unauthenticated)
                    .detail(error.to_string())
                    .into()
            })
    }
}

/// The header that makes the edge set the session cookie.
pub(crate) fn token_header(token: &str) -> Option<(&'static str, HeaderValue)> {
    Some((SESSION_TOKEN_HEADER, HeaderValue::from_str(token).ok()?))
}
