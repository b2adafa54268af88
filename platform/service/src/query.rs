//! Parses query strings. Errors name the parameter.

use axum::extract::FromRequestParts;
use http::request::Parts;
use serde::de::DeserializeOwned;
use storefront_types::{DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, Problem, ProblemType, messages};

use crate::{ProblemResponse, invalid_field, json::serde_message};

/// Size limit of a query string. All documented parameters at their maximum length fit several
/// times.
const MAX_QUERY_BYTES: usize = 2 * 1024;

/// Returns how many items a page has, if the client asks for `wanted`.
pub fn page_limit(wanted: Option<u32>) -> Result<u32, ProblemResponse> {
    let limit = wanted.unwrap_or(DEFAULT_PAGE_LIMIT);
    if (1..=MAX_PAGE_LIMIT).contains(&limit) {
        Ok(limit)
    } else {
        Err(invalid_field(
            "limit",
            messages::out_of_range(MAX_PAGE_LIMIT),
        ))
    }
}

/// A parsed query string. A malformed parameter gets a 400 that names it, and so does an unknown
/// one if the type denies them. A repeated parameter becomes a list.
#[derive(Clone, Debug)]
pub struct StrictQuery<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for StrictQuery<T> {
    type Rejection = ProblemResponse;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        let query = parts.uri.query().unwrap_or_default();
        if query.len() > MAX_QUERY_BYTES {
            let detail = format!("a query string has at most {MAX_QUERY_BYTES} bytes");
            return Err(Problem::new(ProblemType::InvalidRequest)
                .detail(detail)
                .into());
        }
        let pairs = serde_html_form::Deserializer::new(form_urlencoded::parse(query.as_bytes()));
        serde_path_to_error::deserialize(pairs)
            .map(Self)
            .map_err(|error| {
                let path = error.path().to_string();
                let reason = error.into_inner().to_string();
                let quoted = reason.split('`').nth(1).filter(|_| path == ".");
                let name = quoted.map_or(path, str::to_owned);
                invalid_field(&name, serde_message(reason))
            })
    }
}
