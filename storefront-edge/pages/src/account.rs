//! Account pages: sign-in, profile, address book, wish list, reviews and subscriptions.

pub(crate) mod account_pages;
pub(crate) mod address_pages;
mod alert_page;
pub(crate) mod imported_orders;
mod newsletter_page;
mod provider_pages;
mod review_pages;
pub(crate) mod sign_in_pages;
mod wish_list;

use axum::{
    Router,
    routing::{get, post},
};

use crate::{Shop, html::back_to};

pub(crate) fn personal() -> Router<Shop> {
    Router::new()
        .route(
            "/sign-in",
            get(sign_in_pages::form).post(sign_in_pages::start),
        )
        .route(
            "/sign-in/code",
            back_to("/sign-in").post(sign_in_pages::verify),
        )
        .route("/sign-in/with/{provider}", get(provider_pages::start))
        .route(
            "/sign-in/with/{provider}/return",
            get(provider_pages::finish),
        )
        .route("/sign-out", post(sign_in_pages::sign_out))
        .route(
            "/account",
            get(account_pages::account).post(account_pages::rename),
        )
        .route(
            "/account/sessions/{id}/end",
            post(account_pages::end_session),
        )
        .route(
            "/account/passkeys/{id}/remove",
            post(account_pages::remove_passkey),
        )
        .route(
            "/account/sign-in-ways/{id}/remove",
            post(account_pages::remove_sign_in_method),
        )
        .route(
            "/account/addresses",
            get(address_pages::show).post(address_pages::add),
        )
        .route(
            "/account/addresses/{nth}/remove",
            post(address_pages::remove),
        )
        .route("/stock-alerts", back_to("/products").post(alert_page::add))
        .route(
            "/newsletter",
            get(newsletter_page::form).post(newsletter_page::enter),
        )
        .route(
            "/products/{handle}/review",
            get(review_pages::form).post(review_pages::write),
        )
        .route("/reviews/{id}/helpful", post(review_pages::helpful))
        .route("/reviews/{id}/report", post(review_pages::report))
        .route("/wish-list", get(wish_list::show).post(wish_list::change))
        .route(
            "/account/newsletter",
            back_to("/account").post(account_pages::set_consent),
        )
        .route("/account/data", get(account_pages::export))
        .route("/account/delete", post(account_pages::erase))
}
