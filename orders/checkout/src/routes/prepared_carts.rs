//! Carts that a link or an assistant prepares. Only edges reach these routes.

use std::sync::Arc;

use axum::extract::{Path, State};
use catalog_api::PriceQuote;
use http::{HeaderMap, StatusCode};
use orders_api::{
    CartRefusal, CouponRequest, DiscountReason, Draft, EstimateRequest, FillRequest, Filled,
    MAX_CART_LINES,
};
use orders_http::{Answer, unavailable};
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, private};
use storefront_types::{CallContext, OrderId, Problem, ProblemType, Sku};

use crate::{
    app::App,
    cart::{CartRecord, Carts, Owner, WantedCurrency},
    response::not_bought,
};

async fn prices(
    app: &App,
    context: &CallContext,
    lines: &[(Sku, u32)],
) -> Result<Vec<PriceQuote>, ProblemResponse> {
    if lines.len() > MAX_CART_LINES {
        return Err(invalid("lines", &CartRefusal::TooManyLines.to_string()));
    }
    if lines.is_empty() {
        return Ok(Vec::new());
    }
    let skus: Vec<Sku> = lines.iter().map(|(sku, _)| sku.clone()).collect();
    let prices = app.checkouts.catalog.prices(context, &skus).await;
    prices.map_err(|error| {
        tracing::warn!(%error, "no catalog answers");
        unavailable("the shop does not know its prices now; try again in a few seconds")
    })
}

async fn draft_in(carts: &Carts, app: &App, headers: &HeaderMap) -> Answer {
    let owner = Owner::from(&*app.sessions.needed(headers)?);
    let draft = carts.load(&owner).await?.record.draft;
    Ok(private(StatusCode::OK, &draft.unwrap_or_default()))
}

pub(crate) async fn read_draft(State(app): State<Arc<App>>, headers: HeaderMap) -> Answer {
    draft_in(&app.checkouts.carts, &app, &headers).await
}

pub(crate) async fn read_new_draft(State(app): State<Arc<App>>, headers: HeaderMap) -> Answer {
    draft_in(&app.checkouts.carts.of_new_guest(), &app, &headers).await
}

pub(crate) async fn write_draft(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(draft): StrictJson<Draft>,
) -> Answer {
    let owner = Owner::from(&*app.sessions.needed(&headers)?);
    let carts = match draft.version {
        0 => app.checkouts.carts.of_new_guest(),
        _ => app.checkouts.carts.clone(),
    };
    let change = carts.change(&owner, |cart| Ok(cart.replace_draft(&draft)));
    let (cart, is_replaced) = change.await?;
    let status = match is_replaced {
        true => StatusCode::OK,
        false => StatusCode::PRECONDITION_FAILED,
    };
    Ok(private(status, &cart.draft.unwrap_or_default()))
}

/// Says whether a discount has this code. It does not know gift cards, because they are money.
pub(crate) async fn check_code(
    State(app): State<Arc<App>>,
    StrictJson(CouponRequest { code }): StrictJson<CouponRequest>,
) -> Answer {
    let settings = app.checkouts.quotes.settings.get().await.ok_or_else(|| {
        unavailable("the shop cannot read its settings now; try again in a few seconds")
    })?;
    let code = settings.spelled(&code);
    if settings.discount_of(&code).is_none() {
        let problem = Problem::new(ProblemType::CouponRefused)
            .detail("the shop does not know this code")
            .member("reason", DiscountReason::UnknownCode);
        return Err(problem.into());
    }
    Ok(private(StatusCode::OK, &CouponRequest { code }))
}

pub(crate) async fn estimate(
    State(app): State<Arc<App>>,
    Context(context): Context,
    StrictJson(request): StrictJson<EstimateRequest>,
) -> Answer {
    let quotes = prices(&app, &context, &request.lines).await?;
    let wanted = FillRequest {
        lines: request.lines,
        codes: request.codes,
        ..FillRequest::default()
    };
    let clock = &app.checkouts.carts.clock;
    let mut cart = CartRecord::default();
    let left_out = cart.fill(&wanted, &quotes, clock.moment());
    let currency = request
        .currency
        .map_or(WantedCurrency::OfMerchant, WantedCurrency::Given);
    cart.reprice(&quotes, currency, clock.now_s());
    cart.changed();
    let checkouts = app.checkouts.with_context(context.clone());
    let estimate = checkouts.estimate(&cart, request.delivery).await;
    let mut estimate = estimate.map_err(not_bought)?;
    estimate.left_out = left_out;
    estimate.cart = checkouts.with_stock(cart.shown()).await;
    Ok(private(StatusCode::OK, &estimate))
}

pub(super) async fn fill(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<FillRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts_for(context.clone(), &claims, &headers);
    // It takes out what an unfinished checkout has bought.
    let current = async { Ok(checkouts.current(&owner, WantedCurrency::AsItIs).await?) };
    let (quotes, _) = tokio::try_join!(prices(&app, &context, &request.lines), current)?;
    let carts = &checkouts.carts;
    let change = carts.change(&owner, |cart| {
        Ok(cart.fill(&request, &quotes, carts.clock.moment()))
    });
    let (cart, left_out) = change.await?;
    checkouts.follow_hold(&owner, &cart).await;
    checkouts.note_shown(&owner, &cart, None).await;
    let cart = checkouts.with_stock(cart.shown()).await;
    Ok(private(StatusCode::OK, &Filled { cart, left_out }))
}

pub(crate) async fn cart_outcome(
    State(app): State<Arc<App>>,
    Context(context): Context,
    Path(cart): Path<OrderId>,
) -> Answer {
    let checkouts = app.checkouts.with_context(context);
    let cart_outcome = checkouts
        .cart_outcome(&app.sql, cart)
        .await
        .ok_or_else(|| {
            unavailable("the shop cannot look for the order now; try again in a few seconds")
        })?;
    Ok(private(StatusCode::OK, &cart_outcome))
}
