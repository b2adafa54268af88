//! Parses what many requests carry: the caller, an idempotency key, a cursor.

use std::sync::Arc;

use http::HeaderMap;
use orders_api::{CLIENT_HEADER, messages};
use storefront_service::{ProblemResponse, Staff, invalid_field};
use storefront_types::{IdempotencyKey, Problem, ProblemType, SellerId};
use time::OffsetDateTime;
use uuid::Uuid;

/// Longest pseudonym of a network. SHA-256 in hexadecimal has 64 bytes.
const MAX_NETWORK_BYTES: usize = 64;

/// The pseudonym of the shopper's network address. Only edges can reach this service, so it is
/// theirs.
pub fn client(headers: &HeaderMap) -> Option<Arc<str>> {
    let name = headers.get(CLIENT_HEADER)?.to_str().ok()?;
    let is_valid = !name.is_empty() && name.len() <= MAX_NETWORK_BYTES;
    is_valid.then(|| name.into())
}

/// The seller who sent the request that this task handles. `None` for the shop's staff.
pub fn calling_seller() -> Option<SellerId> {
    Staff::current()?.scope().seller().cloned()
}

/// The `Idempotency-Key` of a request, if it has one.
pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<IdempotencyKey>, ProblemResponse> {
    let Some(value) = headers.get("idempotency-key") else {
        return Ok(None);
    };
    let is_one = headers.get_all("idempotency-key").iter().count() == 1;
    let key = value
        .to_str()
        .ok()
        .filter(|_| is_one)
        .and_then(|text| text.parse().ok());
    key.map(Some).ok_or_else(|| {
        let detail = "send one key of 1 to 144 visible ASCII characters without '/'";
        Problem::new(ProblemType::InvalidIdempotencyKey)
            .detail(detail)
            .invalid_param("Idempotency-Key", detail)
            .into()
    })
}

/// The `Idempotency-Key` of a command that would have another effect if it were repeated.
pub fn required_key(headers: &HeaderMap) -> Result<IdempotencyKey, ProblemResponse> {
    idempotency_key(headers)?.ok_or_else(|| {
        let detail = messages::idempotency_key_required();
        Problem::new(ProblemType::MissingIdempotencyKey)
            .detail(detail)
            .into()
    })
}

/// Reads the time and the id in the cursor of a list.
pub fn cursor(text: Option<&str>) -> Result<Option<(OffsetDateTime, Uuid)>, ProblemResponse> {
    let read = |text: &str| {
        let (at, id) = text.split_once('.')?;
        Some((
            OffsetDateTime::from_unix_timestamp_nanos(at.parse().ok()?).ok()?,
            id.parse().ok()?,
        ))
    };
    let bad = || invalid_field("cursor", messages::invalid_cursor());
    text.map(|text| read(text).ok_or_else(bad)).transpose()
}
