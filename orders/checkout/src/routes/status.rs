//! The state of a checkout, by its idempotency key.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::CheckoutStatus;
use orders_http::{Answer, unavailable};
use storefront_service::{Context, ProblemResponse, private};
use storefront_types::{IdempotencyKey, InvalidIdempotencyKey, Problem, ProblemType};

use crate::{app::App, cart::Owner};

pub const LOOKUP_FAILED: &str = "the shop cannot look up orders now; try again in a few seconds";

/// Returns the state of a checkout whose response was lost. The path names the cart, or the
/// `Idempotency-Key` of the checkout.
#[utoipa::path(get, tag = "order_routes", path = orders_api::paths::CHECKOUT_STATE, params(("idempotency_key" = inline(IdempotencyKey), Path)),
    responses((status = 200, body = CheckoutStatus), (status = 400, body = Problem), (status = 401, body = Problem), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn checkout_state(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(key): Path<String>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts.with_context(context);
    checkouts.carts.recent_guest = claims.recent_guest(checkouts.carts.clock.date());
    let key: IdempotencyKey = key.parse().map_err(|error: InvalidIdempotencyKey| {
        ProblemResponse::from(
            Problem::new(ProblemType::InvalidIdempotencyKey).detail(error.message()),
        )
    })?;
    let cart = checkouts.carts.load(&owner).await?.record;
    match checkouts.status(&owner, &cart, &key).await {
        Ok(Some(status)) => Ok(private(StatusCode::OK, &status)),
        Ok(None) => {
            let detail =
                "no order is known for this checkout yet; repeat the checkout to learn its outcome";
            Err(Problem::new(ProblemType::NotFound).detail(detail).into())
        }
        Err(_) => Err(unavailable(LOOKUP_FAILED)),
    }
}
