//! The cookies that keep the session and the language of a colleague.

use crate::messages;

use axum::response::Response;
use cookie::{Cookie, SameSite};
use http::{HeaderMap, HeaderValue, header};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};
use time::Duration;

const COOKIE: &str = "staff";

const LANGUAGE: &str = "staff_language";

/// Browsers keep no cookie for more than 400 days.
const LANGUAGE_AGE_S: u32 = 400 * 24 * 60 * 60;

/// `accounts` ends a session after 12 hours.
const MAX_AGE_S: u32 = 12 * 60 * 60;

/// Separates the secret in the cookie from the role that the colleague tries.
pub(crate) const AS: char = '~';

/// In place of a role, this and a short name say for which seller the colleague acts.
pub(crate) const FOR_SELLER: char = '@';

/// The secret in the cookie. It can end with a role, which `Services::token` understands.
pub(crate) fn of(headers: &HeaderMap) -> Option<&str> {
    value(headers, COOKIE)
}

/// The tag of the language that the colleague chose in this browser.
pub(crate) fn language(headers: &HeaderMap) -> Option<&str> {
    value(headers, LANGUAGE)
}

fn value<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let lines = headers
        .get_all(header::COOKIE)
        .iter()
        .filter_map(|value| value.to_str().ok());
    lines
        .flat_map(Cookie::split_parse)
        .flatten()
        .find(|cookie| cookie.name() == name && !cookie.value().is_empty())?
        .value_raw()
}

/// Fails if a page of another site sent the request. `SameSite` alone does not protect against
/// other hosts of the same domain.
pub(crate) fn require_same_origin(headers: &HeaderMap) -> Result<(), ProblemResponse> {
    match headers.get("sec-fetch-site").map(HeaderValue::as_bytes) {
        None | Some(b"same-origin" | b"none") => Ok(()),
        Some(_) => Err(Problem::new(ProblemType::Forbidden)
            .detail(messages::cross_site_request())
            .into()),
    }
}

/// An empty secret deletes the cookie. With `Strict`, colleagues who follow a link in their webmail
/// would have to sign in again.
pub(crate) fn set(response: Response, secret: &str, has_tls: bool) -> Response {
    let age = if secret.is_empty() { 0 } else { MAX_AGE_S };
    with(response, (COOKIE, secret), age, has_tls)
}

pub(crate) fn set_language(response: Response, tag: &str, has_tls: bool) -> Response {
    with(response, (LANGUAGE, tag), LANGUAGE_AGE_S, has_tls)
}

fn with(mut response: Response, pair: (&str, &str), age: u32, has_tls: bool) -> Response {
    let cookie = Cookie::build(pair)
        .path("/")
        .http_only(true)
        .same_site(SameSite::Lax)
        .max_age(Duration::seconds(age.into()))
        .secure(has_tls);
    if let Ok(cookie) = HeaderValue::try_from(cookie.to_string()) {
        response.headers_mut().insert(header::SET_COOKIE, cookie);
    }
    response
}
