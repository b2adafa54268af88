//! Cart, checkout and order pages.

mod cart_pages;
mod checkout_pages;
mod credits;
mod download_page;
mod link_pages;
mod offered;
mod order_pages;
mod outage;
mod payment_link;
mod receipt;
mod track_page;
pub(crate) mod voice;
mod withdrawal_pages;

use axum::{
    Router,
    routing::{get, post},
};

use crate::{Shop, html::back_to};

pub(crate) fn public() -> Router<Shop> {
    Router::new()
        .route("/buy/{items}", get(link_pages::buy))
        .route(ucp::paths::CONTINUE, get(link_pages::go_on))
        .route(orders_api::paths::PAYMENT_LINK, get(payment_link::form))
}

pub(crate) fn personal() -> Router<Shop> {
    Router::new()
        .route("/cart", get(cart_pages::cart))
        .route(
            link_pages::FILL,
            get(link_pages::form).post(link_pages::fill),
        )
        .route(
            payment_link::OPEN,
            back_to("/cart").post(payment_link::open),
        )
        .route("/cart/add", back_to("/cart").post(cart_pages::add))
        .route("/cart/again", back_to("/cart").post(order_pages::add_again))
        .route("/cart/update", back_to("/cart").post(cart_pages::update))
        .route(
            "/cart/codes",
            back_to("/cart").post(cart_pages::change_codes),
        )
        .route(
            "/checkout",
            get(checkout_pages::form).post(checkout_pages::check_out),
        )
        .route(
            "/checkout/update",
            back_to("/checkout").post(checkout_pages::update),
        )
        .route("/checkout/return", get(checkout_pages::return_from_payment))
        .route("/orders", get(order_pages::orders))
        .route("/orders/{id}", get(order_pages::order))
        .route("/orders/{id}/cancel", post(order_pages::cancel))
        .route("/orders/{id}/download", get(download_page::download))
        .route("/orders/{id}/returns", post(order_pages::request_return))
        .route(
            "/orders/{id}/withdrawal",
            get(withdrawal_pages::form).post(withdrawal_pages::confirm),
        )
        .route(
            "/withdrawal",
            get(withdrawal_pages::start).post(withdrawal_pages::find),
        )
        .route("/track", get(track_page::form).post(track_page::find))
        .route(
            "/orders/{id}/track",
            get(order_pages::track).post(order_pages::enter_postcode),
        )
        .route("/orders/{id}/track/invoice", get(order_pages::invoice))
}
