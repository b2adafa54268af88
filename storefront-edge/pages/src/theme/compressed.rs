//! The compressed forms of a style sheet or a script.

use std::sync::OnceLock;

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, header};
use http_cache::compress::{self, ENCODINGS, Effort};

/// Creates each form for the first browser that accepts it.
#[derive(Debug)]
pub(crate) struct Compressed([OnceLock<Option<Bytes>>; ENCODINGS.len()]);

impl Compressed {
    pub(crate) const fn new() -> Self {
        Self([const { OnceLock::new() }; ENCODINGS.len()])
    }

    /// Sends a text in the best form that a request accepts. The text must be the same each time.
    pub(crate) fn respond(&self, text: &str, request: &HeaderMap) -> Response {
        let encoding = compress::accepted(request);
        let nth = ENCODINGS.iter().position(|known| *known == encoding);
        let create = || encoding.compress(text.as_bytes(), Effort::High);
        let form = nth.and_then(|nth| self.0[nth].get_or_init(create).clone());
        let mut headers = HeaderMap::new();
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        match form {
            Some(body) => {
                encoding.apply_to(&mut headers, &body);
                (headers, body).into_response()
            }
            None => (headers, text.to_owned()).into_response(),
        }
    }
}
