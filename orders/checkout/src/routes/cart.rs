//! Carts.

use std::sync::Arc;

use axum::extract::State;
use http::{HeaderMap, StatusCode};
use orders_api::{Cart, CartRefusal, CartRemoveRequest, CartRequest, CartUpdateRequest, messages};
use orders_http::{Answer, failed, unavailable};
use serde::Deserialize;
use storefront_service::{
    Context, ProblemResponse, StrictJson, StrictQuery, conventions::key_hash, invalid_field,
    private,
};
use storefront_types::{InvalidCurrency, Problem, ProblemType};
use utoipa::IntoParams;

use crate::{
    app::App,
    cart::{Addition, CartError, Owner, WantedCurrency},
};

impl From<CartError> for ProblemResponse {
    fn from(error: CartError) -> Self {
        match error {
            CartError::Change(refusal) => {
                let field = match refusal {
                    CartRefusal::TooManyUnits => "quantity",
                    CartRefusal::TooManyLines
                    | CartRefusal::TooManySellers
                    | CartRefusal::NotInCart
                    | CartRefusal::OtherCurrency => "sku",
                };
                let why = refusal.to_string();
                Problem::new(ProblemType::InvalidRequest)
                    .detail(format!("{field}: {why}"))
                    .invalid_param(field, why)
                    .member("reason", refusal)
                    .into()
            }
            CartError::Unavailable(_) | CartError::Database(_) => failed(
                &error,
                "the shop cannot read or write carts now; try again in a few seconds",
            ),
        }
    }
}

/// The currency in which the merchant keeps the prices.
const OF_MERCHANT: &str = "own";

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct CartQuery {
    /// The cart changes to this currency if all of its products have such a price. `own` stands for
    /// the currency in which the merchant keeps the prices.
    #[param(pattern = "^(own|[A-Z]{3})$")]
    currency: Option<String>,
}

impl CartQuery {
    fn wanted(&self) -> Result<WantedCurrency, ProblemResponse> {
        match self.currency.as_deref() {
            None => Ok(WantedCurrency::AsItIs),
            Some(OF_MERCHANT) => Ok(WantedCurrency::OfMerchant),
            Some(code) => code
                .parse()
                .map(WantedCurrency::Given)
                .map_err(|error: InvalidCurrency| invalid_field("currency", error.message())),
        }
    }
}

/// Returns the cart, with notes about changed prices and missing stock. A client without a session
/// gets an empty cart.
#[utoipa::path(get, tag = "cart_routes", path = orders_api::paths::CART, extensions(("x-session" = json!("optional"))), params(CartQuery),
    responses((status = 200, body = Cart), (status = 400, body = Problem), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn show(
    State(app): State<Arc<App>>,
    Context(context): Context,
    StrictQuery(query): StrictQuery<CartQuery>,
    headers: HeaderMap,
) -> Answer {
    let wanted = query.wanted()?;
    let cart = match app.sessions.of(&headers)? {
        Some(claims) => {
            let owner = Owner::from(&*claims);
            let mut checkouts = app.checkouts_for(context, &claims, &headers);
            let cart = checkouts.current(&owner, wanted).await?;
            let shown = checkouts.show(&owner, &cart).await;
            checkouts.with_stock(shown).await
        }
        None => Cart::default(),
    };
    Ok(private(StatusCode::OK, &cart))
}

/// Adds units to the cart. With an `Idempotency-Key`, a repetition adds nothing, and returns the cart.
#[utoipa::path(post, tag = "cart_routes", path = orders_api::paths::CART_ADD, extensions(("x-session" = json!("optional"))), request_body = CartRequest,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 200, body = Cart), (status = 422, body = Problem), (status = 400, body = Problem), (status = 401, body = Problem), (status = 404, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn add(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(CartRequest {
        sku,
        quantity,
        currency,
    }): StrictJson<CartRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let addition = key_hash(&headers);
    let addition = addition.map(|key| Addition::new(&key, &sku, quantity.get(), currency));
    let quote = app
        .checkouts
        .catalog
        .recent_price(&context, &sku)
        .await
        .map_err(|error| {
            tracing::warn!(%error, "no catalog answers");
            unavailable("the shop does not know its prices now; try again in a few seconds")
        })?;
    let Some(quote) = quote else {
        let detail = messages::sku_not_sold(sku);
        return Err(Problem::new(ProblemType::UnknownSku)
            .detail(detail)
            .invalid_param("sku", messages::not_on_sale())
            .into());
    };
    let quote = match currency {
        Some(currency) => quote.in_currency(currency),
        None => quote,
    };
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    let cart = checkouts
        .add_once(&owner, &quote, quantity.get(), currency, addition.as_ref())
        .await?;
    if cart.refuses(addition.as_ref()) {
        let problem = Problem::new(ProblemType::IdempotencyKeyReused);
        return Err(problem.detail(messages::idempotency_key_reused()).into());
    }
    let shown = checkouts.show_changed(&owner, cart).await;
    Ok(private(StatusCode::OK, &shown))
}

/// Sets the quantity of a line. Quantity 0 removes it.
#[utoipa::path(post, tag = "cart_routes", path = orders_api::paths::CART_UPDATE, request_body = CartUpdateRequest,
    responses((status = 200, body = Cart), (status = 400, body = Problem), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn update(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(CartUpdateRequest { sku, quantity }): StrictJson<CartUpdateRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    let shown = checkouts.update(&owner, &sku, quantity).await?;
    Ok(private(StatusCode::OK, &checkouts.with_stock(shown).await))
}

/// Removes a line.
#[utoipa::path(post, tag = "cart_routes", path = orders_api::paths::CART_REMOVE, request_body = CartRemoveRequest,
    responses((status = 200, body = Cart), (status = 400, body = Problem), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn remove(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(body): StrictJson<CartRemoveRequest>,
) -> Answer {
    let claims = app.sessions.needed(&headers)?;
    let owner = Owner::from(&*claims);
    let mut checkouts = app.checkouts_for(context, &claims, &headers);
    let shown = checkouts.update(&owner, &body.sku, 0).await?;
    Ok(private(StatusCode::OK, &shown))
}
