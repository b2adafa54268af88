//! A shopper's orders in the merchant's former shop.

use accounts_api::{ImportedOrdersRequest, paths};
use http::{HeaderMap, Method};
use shopify::history::ImportedOrder;
use storefront_edge_gateway::sign_in::json_headers;
use storefront_types::{CallContext, Page, Problem};

use crate::Shop;

pub(crate) async fn page(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    limit: u32,
    cursor: Option<String>,
) -> Result<Page<ImportedOrder>, Problem> {
    let target = (Method::POST, paths::IMPORTED_ORDERS);
    let body = serde_json::to_vec(&ImportedOrdersRequest { limit, cursor }).unwrap_or_default();
    let headers = json_headers(headers);
    let answer = shop
        .accounts
        .ask(context, target, &headers, body.into())
        .await?;
    answer.read()
}
