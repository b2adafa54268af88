//! Order lookup by order number and postcode.

use axum::{
    extract::{Request, State},
    response::Response,
};
use http::StatusCode;
use minijinja::{context, value::Serde};
use orders_api::{FindOrderRequest, FoundOrder, TrackedOrder, paths};
use serde::{Deserialize, Serialize};
use storefront_service::Context;
use storefront_types::Problem;

use crate::{Shop, forms, html};

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct TrackForm {
    number: String,
    /// The postcode, or the city in a country without postcodes.
    postal_code: String,
}

fn page(
    shop: &Shop,
    form: &TrackForm,
    tracked: Option<&TrackedOrder>,
    problem: Option<&Problem>,
) -> Response {
    let status = problem.map_or(StatusCode::OK, html::status_of);
    let content = context! {
        form => Serde(form),
        tracked => Serde(tracked),
        wrong => problem.map(forms::wrong_fields).unwrap_or_default(),
        wait => problem.and_then(html::minutes_to_wait),
        is_unknown => status == StatusCode::NOT_FOUND,
    };
    let page = html::private(shop, status, "track_order.html", content);
    match problem {
        Some(problem) => html::with_wait(page, problem),
        None => page,
    }
}

pub(super) async fn form(State(shop): State<Shop>) -> Response {
    page(&shop, &TrackForm::default(), None, None)
}

pub(super) async fn find(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read::<TrackForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let known = FindOrderRequest {
        number: form.number.trim().to_owned(),
        contact: None,
        postal_code: form.postal_code.trim().to_owned(),
    };
    let answer = forms::post(&shop, &context, paths::FIND_ORDER, &headers, &known).await;
    match answer.and_then(|answer| forms::parse::<FoundOrder>(&answer)) {
        Ok(found) => page(&shop, &form, Some(&found.tracked), None),
        Err(problem) if matches!(problem.status, 400 | 404 | 429) => {
            page(&shop, &form, None, Some(&problem))
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}
