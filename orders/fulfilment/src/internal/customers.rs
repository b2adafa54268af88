//! Other services verify a purchase, and export or erase a customer's data.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use http::StatusCode;
use orders_api::{EraseRequest, PersonalDataRequest, PurchaseAnswer, PurchaseRequest, messages};
use orders_checkout::{CartRecord, Owner, erase_hold_contacts};
use orders_http::{database_failed, failed};
use storefront_service::{ProblemResponse, StrictJson, private};
use storefront_types::ShopperId;

use crate::app::App;

/// Says whether a shopper bought one of some SKUs, and did not cancel the order.
pub(crate) async fn purchases(
    State(app): State<Arc<App>>,
    StrictJson(PurchaseRequest { shopper_id, skus }): StrictJson<PurchaseRequest>,
) -> Result<Response, ProblemResponse> {
    let has_bought = app
        .orders
        .has_bought(shopper_id, &skus)
        .await
        .map_err(|error| failed(&error, messages::retry_later()))?;
    Ok(private(StatusCode::OK, &PurchaseAnswer { has_bought }))
}

/// Returns the cart, and all orders with their history.
pub(crate) async fn customer_data(
    State(app): State<Arc<App>>,
    Path(shopper): Path<ShopperId>,
) -> Result<Response, ProblemResponse> {
    let data = app
        .orders
        .customer_data(shopper)
        .await
        .map_err(database_failed)?;
    Ok(private(StatusCode::OK, &data))
}

/// Like [`customer_data`], with all orders that have one of the contacts.
pub(crate) async fn personal_data(
    State(app): State<Arc<App>>,
    StrictJson(person): StrictJson<PersonalDataRequest>,
) -> Result<Response, ProblemResponse> {
    let data = app.orders.personal_data(&person).await;
    Ok(private(StatusCode::OK, &data.map_err(database_failed)?))
}

pub(crate) async fn guest_contacts(
    State(app): State<Arc<App>>,
    Path(guest): Path<ShopperId>,
) -> Result<Response, ProblemResponse> {
    let contacts = app.orders.guest_contacts(guest).await;
    Ok(private(StatusCode::OK, &contacts.map_err(database_failed)?))
}

/// Deletes the cart of an erased account, and the contacts, notes and reasons of its closed orders.
/// Invoices keep their addresses, because tax law requires them.
pub(crate) async fn erase(
    State(app): State<Arc<App>>,
    StrictJson(EraseRequest {
        shopper_id: shopper,
        home,
    }): StrictJson<EraseRequest>,
) -> Result<Response, ProblemResponse> {
    let empty = |cart: &mut CartRecord| {
        // The recovery of an unfinished checkout still needs the cart.
        if !cart.is_undecided() && *cart != CartRecord::default() {
            cart.replace(CartRecord::default());
        }
        Ok(cart.is_undecided())
    };
    let (_, is_undecided) = app
        .checkouts
        .carts
        .change(&Owner { shopper, home }, empty)
        .await?;
    let person = PersonalDataRequest::new(shopper, Vec::new(), None);
    let has_open_orders = erase_orders(&app, &person).await?;
    Ok(erasure_response(is_undecided || has_open_orders))
}

/// Like [`erase`], with all orders that have one of the contacts, and without the cart.
pub(crate) async fn erase_personal_data(
    State(app): State<Arc<App>>,
    StrictJson(person): StrictJson<PersonalDataRequest>,
) -> Result<Response, ProblemResponse> {
    Ok(erasure_response(erase_orders(&app, &person).await?))
}

/// Returns whether the person has open orders.
async fn erase_orders(app: &App, person: &PersonalDataRequest) -> Result<bool, ProblemResponse> {
    erase_hold_contacts(&app.sql, person.shopper_id)
        .await
        .map_err(|error| failed(&error, messages::retry_later()))?;
    let has_open_orders = app
        .orders
        .erase_personal_data(person)
        .await
        .map_err(|error| failed(&error, messages::retry_later()))?;
    Ok(has_open_orders)
}

fn erasure_response(has_more: bool) -> Response {
    match has_more {
        true => StatusCode::ACCEPTED.into_response(),
        false => StatusCode::NO_CONTENT.into_response(),
    }
}
