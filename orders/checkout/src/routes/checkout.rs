//! Checkouts.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, header};
use orders_api::{CheckoutRequest, EARLIER_ATTEMPT_HEADER, Order};
use orders_db::RunningCheckout;
use orders_http::{client, idempotency_key};
use storefront_service::{Context, ProblemResponse, StrictJson};
use storefront_types::{IdempotencyKey, Problem};

use crate::{
    app::App,
    cart::Owner,
    checkout::Bought,
    response::{outcome, respond},
    validation::checked,
};

/// Buys a cart, at most once. `cart_id`, `quote_id` or `Idempotency-Key` names the cart, and a
/// repeated request returns the same order.
///
/// `201`: PostgreSQL has the order. `202`: the shop has accepted the order and records it later.
/// `402` with `next_action`: the shopper must confirm the payment; afterwards, repeat the same
/// request.
#[utoipa::path(post, tag = "checkout_routes", path = orders_api::paths::CHECKOUT, request_body = CheckoutRequest,
    params(("Idempotency-Key" = inline(Option<IdempotencyKey>), Header)),
    responses((status = 201, body = Order), (status = 202, body = Order), (status = 400, body = Problem), (status = 401, body = Problem),
        (status = 402, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem), (status = 429, body = Problem),
        (status = 503, body = Problem), (status = 504, body = Problem)))]
pub(super) async fn checkout(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(body): StrictJson<CheckoutRequest>,
) -> Result<Response, ProblemResponse> {
    let key = idempotency_key(&headers)?;
    let body = checked(body)?;
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts.with_context(context).for_shopper(&claims);
    checkouts.services.network = client(&headers);
    checkouts.language = language(&headers);
    checkouts.follows_attempt = headers.contains_key(EARLIER_ATTEMPT_HEADER);
    let _running = RunningCheckout::begin();
    // The state of a checkout is large, and each wrapper would hold a copy.
    let mut result = Box::pin(checkouts.run(&owner, key, body)).await;
    if let Ok(Bought::Placed(order) | Bought::Accepted(order)) = &mut result {
        order.link = app.links.link(order.id);
    }
    metrics::counter!("orders_checkouts_total", "outcome" => outcome(&result)).increment(1);
    respond(result)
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
