//! Checkouts.

mod body;

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, HeaderValue, header};
use orders_api::{Order, RESPOND_ASYNC, WANTS_NEWS_HEADER};
use orders_http::{client, idempotency_key};
use storefront_service::{Context, ProblemResponse, StrictJson, invalid};
use storefront_types::{IdempotencyKey, Problem};

use self::body::CheckoutBody;
use crate::{
    app::{App, asked_at_ms},
    cart::Owner,
    checkout::{Bought, CheckoutCall},
    response::{outcome, respond},
    validation::checked,
};

/// Buys a cart, at most once. `cart_id`, `quote_id` or `Idempotency-Key` names the cart, and a
/// repeated request returns the same order. Other terms get `422` under the same key, and otherwise `409`,
/// with `order_id` if the shopper has an order.
///
/// `201`: PostgreSQL has the order. `202`: the shop has accepted the order and records it later.
/// `402` with `next_action`: the shopper must confirm the payment; afterwards, repeat the same
/// request. With `Prefer: respond-async`, a new order gets `202` without waiting for PostgreSQL.
#[utoipa::path(post, tag = "checkout_routes", path = orders_api::paths::CHECKOUT, request_body = CheckoutBody,
    params(("Idempotency-Key" = inline(Option<IdempotencyKey>), Header),
        ("Wants-News" = Option<bool>, Header,
            description = "`true` if the shopper asked for the newsletter. Where the shop's or the buyer's country expects double opt-in, the order's e-mail address gets a link that confirms it.")),
    responses((status = 201, body = Order), (status = 202, body = Order), (status = 400, body = Problem), (status = 401, body = Problem),
        (status = 402, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem), (status = 429, body = Problem),
        (status = 503, body = Problem), (status = 504, body = Problem)))]
pub(super) async fn checkout(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(mut body): StrictJson<CheckoutBody>,
) -> Result<Response, ProblemResponse> {
    let key = idempotency_key(&headers)?;
    let return_url = body.return_url.take();
    let cancel_url = body.cancel_url.take();
    let body = checked(body.into_terms())?;
    let wants_news = wants_news(&headers)?;
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let origins = &app.return_origins;
    let urls = origins.allow(&context, return_url.as_deref(), cancel_url.as_deref());
    let urls = Box::pin(urls).await.map_err(|refusal| refusal.0);
    let responds_async = prefers_async(&headers);
    let call = CheckoutCall {
        owner,
        key,
        request: body,
        asked_at_ms: asked_at_ms(&headers),
        network: client(&headers),
        language: language(&headers),
        time_zone: Some(app.business.zone()),
        responds_async,
        wants_news,
    };
    let checkouts = app.checkouts_for(context, &claims, &headers);
    // The state of a checkout is large, and each wrapper would hold a copy.
    let mut result = Box::pin(checkouts.run_returning_to(call, urls)).await;
    if let Ok(Bought::Placed(order) | Bought::Accepted(order)) = &mut result {
        order.link = app.links.link(order.id);
        // Such a client shows this answer as the confirmation.
        if responds_async && order.status.is_new() {
            order.withdrawal = app.checkouts.first_withdrawal_right(order).await;
        }
    }
    let is_async = responds_async && matches!(result, Ok(Bought::Accepted(_)));
    // An alert takes `accepted` for an outage of PostgreSQL.
    let outcome = match is_async && !orders_db::is_unavailable() {
        true => "placed",
        false => outcome(&result),
    };
    metrics::counter!("orders_checkouts_total", "outcome" => outcome).increment(1);
    let mut response = respond(result)?;
    if is_async {
        let applied = HeaderValue::from_static(RESPOND_ASYNC);
        response.headers_mut().insert("preference-applied", applied);
    }
    Ok(response)
}

fn wants_news(headers: &HeaderMap) -> Result<bool, ProblemResponse> {
    match headers.get(WANTS_NEWS_HEADER).map(HeaderValue::as_bytes) {
        None | Some(b"false") => Ok(false),
        Some(b"true") => Ok(true),
        Some(_) => Err(invalid("Wants-News", "send true or false")),
    }
}

fn prefers_async(headers: &HeaderMap) -> bool {
    let values = headers.get_all("prefer").iter();
    values
        .flat_map(|value| value.to_str().unwrap_or_default().split(','))
        .filter_map(|preference| preference.split([';', '=']).next())
        .any(|name| name.trim().eq_ignore_ascii_case(RESPOND_ASYNC))
}

/// Longest tag of a language (RFC 5646, section 4.4.1).
const MAX_LANGUAGE_BYTES: usize = 35;

/// The first language in `Accept-Language`. The pages of the shop send their own.
fn language(headers: &HeaderMap) -> Option<Arc<str>> {
    let wanted = headers.get(header::ACCEPT_LANGUAGE)?.to_str().ok()?;
    let first = wanted.split([',', ';']).next()?.trim();
    let is_tag = first.starts_with(|c: char| c.is_ascii_alphabetic())
        && first
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || b == b'-');
    (is_tag && first.len() <= MAX_LANGUAGE_BYTES).then(|| first.into())
}
