//! The forms of a US state: its registration, and its table of local rates.

use axum::{
    body::Body,
    extract::{FromRequest, Multipart},
};
use http::{HeaderMap, HeaderValue, Method, Request, header};
use serde_json::{Value, json};
use storefront_types::ProblemType;

use super::{Next, Refused, Sender, upload::read_file};
use crate::{form::Form, i18n::t, pages::routes::TAXES};

/// Precedes the code of a state.
pub(super) const LOCAL_RATES: &str = "local-tax-rates/";

/// `orders` accepts no larger table. That of Texas has a tenth of it.
const MAX_TABLE_BYTES: usize = 2 * 1024 * 1024;

/// The form chooses only an id such as `US-TX`, so that no state is registered twice.
pub(super) fn add_state(form: &Form, content: &mut Value) {
    let id = form.get("id").filter(|_| form.get("_state").is_some());
    if let Some((country, state)) = id.and_then(|id| id.split_once('-')) {
        content["country"] = json!(country);
        content["region"] = json!(state);
    }
}

impl Sender<'_> {
    pub(super) async fn upload_local_rates(
        &self,
        path: &str,
        request: Request<Body>,
    ) -> Result<Next, Refused> {
        let parts = Multipart::from_request(request, &()).await;
        let mut parts = parts.map_err(|_| Refused::broken_file())?;
        let part = parts
            .next_field()
            .await
            .ok()
            .flatten()
            .ok_or_else(Refused::broken_file)?;
        let file = read_file(part).await.map_err(|_| Refused::broken_file())?;
        if file.len() > MAX_TABLE_BYTES {
            return Err(Refused::new(
                ProblemType::BodyTooLarge,
                t!("taxes-large-file"),
            ));
        }
        let csv = HeaderValue::from_static("text/csv");
        let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, csv)]);
        let answer = self.ask(&Method::PUT, path, headers, file).await?;
        if !answer.status.is_success() {
            let problem = serde_json::from_slice(&answer.body).unwrap_or_default();
            return Err(Refused(answer.status, problem));
        }
        Ok(Next::Link(format!("{TAXES}?done=saved")))
    }
}
