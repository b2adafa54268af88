//! Codes of discounts and gift cards, and quotes.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::{Cart, CouponRequest, QuoteRequest, QuoteResponse, messages};
use orders_http::Answer;
use orders_pricing::DiscountReason;
use serde_json::json;
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, invalid_field, private};
use storefront_types::{Problem, ProblemType};
use texts::clean;

use crate::{
    app::App,
    cart::{Owner, WantedCurrency},
    checkout::Refused,
    response::not_bought,
    validation::known_region,
};

/// Longest code in characters, like in the settings.
const MAX_CODE: usize = 64;

/// Adds the code of a discount or gift card. `409` says why a code does not lower the price. A code
/// whose saving depends on the address or the shipping method stays, and `unused_codes` of the quote
/// explains it.
#[utoipa::path(post, tag = "coupon_routes", path = orders_api::paths::COUPONS, request_body = CouponRequest,
    responses((status = 200, body = Cart), (status = 400, body = Problem), (status = 401, body = Problem), (status = 409, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn add(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(CouponRequest { code }): StrictJson<CouponRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let code = clean::line(&code);
    if code.is_empty() || clean::length(&code) > MAX_CODE {
        return Err(invalid_field("code", messages::invalid_length(64)));
    }
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    match checkouts.add_code(&owner, &code).await {
        Ok(cart) => Ok(private(
            StatusCode::OK,
            &checkouts.show(&owner, &cart).await,
        )),
        Err(Refused::TooMany) => Err(invalid(
            "code",
            "a cart has at most 10 codes; remove one first",
        )),
        Err(Refused::Unknown) => Err(refused(
            "the shop does not know this code",
            &DiscountReason::UnknownCode,
        )),
        Err(Refused::Because(reason)) => Err(refused(
            "this code does not lower the price of this cart",
            &reason,
        )),
        Err(Refused::Other(reason)) => Err(not_bought(reason)),
    }
}

fn refused(detail: &str, reason: &DiscountReason) -> ProblemResponse {
    Problem::new(ProblemType::CouponRefused)
        .detail(detail)
        .member("reason", json!(reason))
        .into()
}

/// Removes a code. An unknown code changes nothing.
#[utoipa::path(delete, tag = "coupon_routes", path = orders_api::paths::COUPON, params(("code" = String, Path)),
    responses((status = 200, body = Cart), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn remove(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(code): Path<String>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    match checkouts.remove_code(&owner, &code).await {
        Ok(cart) => Ok(private(
            StatusCode::OK,
            &checkouts.show_changed(&owner, cart).await,
        )),
        Err(reason) => Err(not_bought(reason)),
    }
}

/// Returns what the cart costs with shipping and tax. The shop sells at this price for 15 minutes.
#[utoipa::path(post, tag = "coupon_routes", path = orders_api::paths::QUOTE, request_body = QuoteRequest,
    responses((status = 200, body = QuoteResponse), (status = 400, body = Problem), (status = 401, body = Problem), (status = 409, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn quote(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<QuoteRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let place = &request.delivery_address;
    known_region(
        "delivery_address.region",
        place.country,
        place.region.as_deref(),
    )?;
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    let cart = checkouts.current(&owner, WantedCurrency::AsItIs).await?;
    match checkouts.quote_response(&owner, cart, request).await {
        Ok(quote) => Ok(private(StatusCode::OK, &quote)),
        Err(reason) => Err(not_bought(reason)),
    }
}
