//! The forms of a US state: its registration, and its table of local rates.

use axum::body::Body;
use http::{Method, Request};
use serde_json::{Value, json};

use super::{Next, Refused, Sender};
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
        let too_large = t!("taxes-large-file");
        self.upload_csv(&Method::PUT, path, request, MAX_TABLE_BYTES, too_large)
            .await?;
        Ok(Next::Link(format!("{TAXES}?done=saved")))
    }
}
