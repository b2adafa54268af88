//! A guest signed in: the guest's cart and orders belong to the account now.

use std::sync::Arc;

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode};
use orders_api::JoinRequest;
use orders_http::failed;
use storefront_service::{Context, ProblemResponse, StrictJson};
use storefront_token::Kind;
use storefront_types::{Problem, ProblemType};

use crate::{app::App, cart::Owner};

/// Gives the cart of a guest to the account that sends the request, and the guest's orders whose
/// contact is the proved address.
///
/// Only edges reach this route. They call it right after `accounts` has verified the address.
pub(super) async fn join(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(JoinRequest {
        guest_token,
        address,
    }): StrictJson<JoinRequest>,
) -> Result<Response, ProblemResponse> {
    let account = app.sessions.needed(&headers)?;
    let guest = app.sessions.verify(&guest_token)?;
    if account.kind != Kind::Shopper || guest.kind != Kind::Guest {
        return Err(Problem::new(ProblemType::Forbidden)
            .detail("a guest's cart can only move to an account")
            .into());
    }
    app.orders
        .link(guest.sub, account.sub, &address)
        .await
        .map_err(|error| {
            failed(
                &error,
                "the shop cannot link orders now; try again in a few seconds",
            )
        })?;
    app.checkouts
        .with_context(context)
        .for_shopper(&account)
        .take_over(&Owner::from(&*guest), &Owner::from(&*account))
        .await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
