//! The shop's pages: HTML and forms that work without JavaScript.
//!
//! Pages of the catalog contain nothing personal, so the edge caches them. It never stores the
//! pages of a shopper.

mod account;
mod analytics;
mod autosave;
mod billing_form;
mod buying;
mod catalog;
mod categories;
mod channels;
mod cost;
mod forms;
mod html;
mod navigation;
mod page_calls;
mod policy;
mod redirects;
mod security;
mod shopify_links;
mod shown;
mod site;
mod theme;
mod view;

use std::{ops::Deref, sync::Arc};

use axum::{Router, extract::FromRef};
use storefront_edge_gateway::storefront::Storefront;

pub use account::sign_in_pages::prefetch_after_passkey;
pub use buying::voice::ShopVoice;
pub use catalog::{
    catalog_data,
    catalog_feed::follow as follow_purges,
    data_headers::{set_data_headers, write_data_hit},
    page_cache::PageCache,
    site_files::url as shop_url,
    stock_stream::{__path_stream, PATH as STOCK_STREAM_PATH},
};
pub use html::{prefers_page, problem_as_page};
pub use page_calls::of as calls_of_page;
pub use redirects::with_redirects;
pub use security::secure_cookies;
pub use site::{Site, enter, follow as follow_profile};
pub use theme::loader::Theme;
pub use view::{encode, is_catalog_data};

/// The state of all routes: the services and the rendered pages.
#[derive(Clone)]
pub struct Shop {
    pub services: Arc<Storefront>,
    pub pages: Arc<PageCache>,
}

impl Deref for Shop {
    type Target = Arc<Storefront>;

    #[inline]
    fn deref(&self) -> &Arc<Storefront> {
        &self.services
    }
}

impl FromRef<Shop> for Arc<Storefront> {
    fn from_ref(shop: &Shop) -> Self {
        shop.services.clone()
    }
}

/// Data and pages that are the same for all shoppers.
pub fn public() -> Router<Shop> {
    Router::new()
        .merge(catalog::public())
        .merge(buying::public())
        .merge(theme::public())
}

/// Pages for one shopper.
pub fn personal() -> Router<Shop> {
    Router::new()
        .merge(catalog::personal())
        .merge(buying::personal())
        .merge(account::personal())
}
