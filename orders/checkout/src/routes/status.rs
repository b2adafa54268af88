//! The state of a checkout, by its idempotency key.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::{CheckoutState, CheckoutStatus, Order};
use orders_http::{Answer, failed, unavailable};
use storefront_service::{Context, ProblemResponse, private};
use storefront_types::{IdempotencyKey, InvalidIdempotencyKey, Problem, ProblemType};

use crate::{
    app::App,
    cart::{NO_CART, Owner},
    checkout::Found,
};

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
    let owner = Owner::from(&*app.sessions.needed(&headers)?);
    let checkouts = app.checkouts.with_context(context);
    let key: IdempotencyKey = key.parse().map_err(|error: InvalidIdempotencyKey| {
        ProblemResponse::from(
            Problem::new(ProblemType::InvalidIdempotencyKey).detail(error.message()),
        )
    })?;
    let cart = checkouts.carts.load(&owner).await?.record;
    let named = cart.checkout_of(&key).filter(|id| *id != NO_CART);
    let named = named.or_else(|| key.as_str().parse().ok());
    let found = match named {
        Some(id) => checkouts.find(&owner, id).await,
        None => match checkouts.orders.find_by_key(&key, owner.shopper).await {
            Ok(Some(order)) => Found::Recorded(Box::new(order)),
            Ok(None) => Found::Nothing,
            Err(error) => return Err(failed(&error, LOOKUP_FAILED)),
        },
    };
    let status = |state, order_id, order: Option<Box<Order>>| {
        Ok(private(
            StatusCode::OK,
            &CheckoutStatus {
                state,
                order_id,
                order: order.map(|order| *order),
            },
        ))
    };
    match (found, named) {
        (Found::Recorded(order), _) => status(CheckoutState::Placed, order.id, Some(order)),
        (Found::Accepted(order), _) => status(CheckoutState::Accepted, order.id, Some(order)),
        (Found::Held, Some(id)) => status(CheckoutState::Pending, id, None),
        (Found::Nothing, Some(id)) if id != cart.id && cart.checkout_of(&key).is_some() => {
            status(CheckoutState::Rejected, id, None)
        }
        (Found::Unknown, _) => Err(unavailable(LOOKUP_FAILED)),
        _ => {
            let detail =
                "no order is known for this checkout yet; repeat the checkout to learn its outcome";
            Err(Problem::new(ProblemType::NotFound).detail(detail).into())
        }
    }
}
