//! A shopper's orders in the merchant's former shop.

use accounts_api::{ImportedOrdersRequest, paths};
use http::{HeaderMap, Method};
use shopify::history::ImportedOrder;
use storefront_types::{CallContext, Page, Problem};

use crate::{Shop, account::account_pages};

pub(crate) async fn page(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    limit: u32,
    cursor: Option<String>,
) -> Result<Page<ImportedOrder>, Problem> {
    let target = (Method::POST, paths::IMPORTED_ORDERS);
    let request = ImportedOrdersRequest { limit, cursor };
    let answer = account_pages::ask(shop, context, headers, target, &request).await?;
    match answer.read() {
        // An instance of an earlier release lacks the route.
        Err(problem) if problem.status == 404 => Ok(Page {
            items: Vec::new(),
            next_cursor: None,
        }),
        page => page,
    }
}
