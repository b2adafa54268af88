//! What each personal page reads beside PostgreSQL's primary. A form prefetches these calls, so that
//! it and the page after it need one crossing together. A missing call only costs another one.

use accounts_api::{AddressChange, ImportedOrdersRequest, ListChange, paths};
use storefront_edge_traffic::upstream::prefetch::Call;
use storefront_types::DEFAULT_PAGE_LIMIT;

use crate::view;

/// Orders on the page of the account. `/orders` has all.
pub(crate) const NEWEST_ORDERS: u32 = 3;

pub(crate) fn newest_orders() -> String {
    format!("{}?limit={NEWEST_ORDERS}", orders_api::paths::ORDERS)
}

pub(crate) fn own_review(handle: &str) -> String {
    catalog_api::paths::OWN_REVIEW.replace("{id_or_handle}", &view::encode(handle))
}

fn imported_orders(limit: u32) -> Call {
    let cursor = None;
    Call::post(
        paths::IMPORTED_ORDERS,
        &ImportedOrdersRequest { limit, cursor },
    )
}

/// `page` is a path without a language.
pub fn of(page: &str) -> Vec<Call> {
    let path = page.split(['?', '#']).next().unwrap_or_default();
    let orders = orders_api::paths::ORDERS;
    match *Vec::from_iter(path.split('/').skip(1)) {
        ["account"] => vec![
            Call::get(paths::ME),
            Call::get(paths::SIGN_IN_WAYS),
            Call::get(paths::PASSKEYS),
            Call::get(paths::SESSIONS),
            Call::get(newest_orders()),
            imported_orders(NEWEST_ORDERS),
        ],
        ["account", "addresses"] => vec![Call::get(AddressChange::LIST_PATH)],
        ["checkout"] => vec![Call::get(paths::ME), Call::get(paths::ADDRESSES)],
        ["wish-list"] => vec![Call::get(paths::WISH_LIST)],
        ["products", handle, "review"] => {
            let review = catalog_api::paths::OWN_REVIEW.replace("{id_or_handle}", handle);
            vec![Call::get(review), Call::get(paths::ME)]
        }
        ["orders"] => vec![Call::get(orders), imported_orders(DEFAULT_PAGE_LIMIT)],
        ["orders", id] | ["orders", id, "withdrawal"] => vec![Call::get(format!("{orders}/{id}"))],
        _ => Vec::new(),
    }
}
