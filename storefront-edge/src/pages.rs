//! The shop's pages: HTML and forms that work without JavaScript.
//!
//! Pages of the catalog contain nothing personal, so the edge caches them. It never stores the
//! pages of a shopper.

mod account_pages;
mod address_format;
mod address_pages;
mod alert_page;
mod assets;
mod blocks;
mod carrier;
mod cart_pages;
mod catalog_pages;
mod categories;
mod checkout_pages;
mod choice;
mod color;
mod compressed;
mod cost;
mod delivery_page;
mod download_page;
mod forms;
mod goods;
mod html;
mod link_pages;
mod newsletter_page;
mod order_pages;
mod outage;
mod page_cache;
mod parts;
mod provider_pages;
mod receipt;
mod render;
mod review_pages;
mod sections;
mod security;
mod sign_in_pages;
mod site;
mod site_files;
mod stock_stream;
mod structured;
mod swatch;
mod templates;
mod texts;
mod track_page;
mod typed;
mod view;
mod voice;
mod wish_list;
mod withdrawal_pages;

use std::{ops::Deref, sync::Arc};

use axum::{
    Router,
    extract::FromRef,
    routing::{MethodRouter, get, post},
};
use catalog_api::paths;

pub(crate) use html::{prefers_page, problem_as_page};
pub(crate) use page_cache::PageCache;
pub(crate) use security::secure_cookies;
pub(crate) use site::{Site, Theme, enter, follow};
pub(crate) use site_files::url as shop_url;
pub(crate) use stock_stream::__path_stream;
pub(crate) use view::{encode, is_catalog_data};
pub(crate) use voice::ShopVoice;

use crate::storefront::Storefront;

/// The state of all routes: the services and the rendered pages.
#[derive(Clone)]
pub(crate) struct Shop {
    pub(crate) services: Arc<Storefront>,
    pub(crate) pages: Arc<PageCache>,
}

impl Deref for Shop {
    type Target = Arc<Storefront>;

    fn deref(&self) -> &Arc<Storefront> {
        &self.services
    }
}

impl FromRef<Shop> for Arc<Storefront> {
    fn from_ref(shop: &Shop) -> Self {
        shop.services.clone()
    }
}

/// Serves a public route of the catalog from the cache. A product also gets its current stock.
pub(crate) fn catalog_data(path: &str) -> MethodRouter<Shop> {
    match path {
        paths::PRODUCT => get(catalog_pages::page),
        _ => get(catalog_pages::data),
    }
}

/// Data and pages that are the same for all shoppers.
pub(crate) fn public() -> Router<Shop> {
    Router::new()
        .route("/", get(catalog_pages::page))
        .route("/products", get(catalog_pages::page))
        .route("/products/{handle}", get(catalog_pages::page))
        .route(paths::IMAGE, get(catalog_pages::data))
        .route(stock_stream::PATH, get(stock_stream::stream))
        .route("/products/{handle}/reviews", get(catalog_pages::page))
        .route("/sellers/{id}", get(catalog_pages::page))
        .route("/ranking", get(catalog_pages::page))
        .route("/pages/{name}", get(catalog_pages::page))
        .route("/buy/{items}", get(link_pages::buy))
        .route(ucp::paths::CONTINUE, get(link_pages::go_on))
        .route("/worker.js", get(assets::worker))
        .route("/manifest.webmanifest", get(site_files::manifest))
        .route("/offline", get(site_files::offline))
        .route("/robots.txt", get(site_files::robots))
        .route("/sitemap.xml", get(site_files::sitemaps))
        .route("/sitemaps/{name}", get(site_files::sitemap))
        .route(assets::PATH, get(assets::serve))
}

/// The answer to a form has the address of the form. A browser that opens this address again, from
/// its history or with a restored tab, sends no form, and gets this page instead.
fn back_to(page: &'static str) -> MethodRouter<Shop> {
    get(move || async move { html::see_other(page) })
}

/// Pages for one shopper.
pub(crate) fn personal() -> Router<Shop> {
    Router::new()
        .route("/cart", get(cart_pages::cart))
        .route(
            link_pages::FILL,
            get(link_pages::form).post(link_pages::fill),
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
        .route("/delivery", get(delivery_page::show))
        .route("/track", get(track_page::form).post(track_page::find))
        .route(
            "/orders/{id}/track",
            get(order_pages::track).post(order_pages::enter_postcode),
        )
        .route("/orders/{id}/track/invoice", get(order_pages::invoice))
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
            post(account_pages::remove_way),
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
        .route("/account/data", get(account_pages::export))
        .route("/account/delete", post(account_pages::erase))
}
