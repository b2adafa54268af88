//! Titles and images for the lines of carts and orders, which `orders` keeps by SKU.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use catalog_api::{GoodsRequest, Image, MAX_PRICE_SKUS, paths};
use http::{HeaderMap, HeaderValue, Method, header};
use serde::Serialize;
use storefront_edge_traffic::upstream::{Answer, Repeat};
use storefront_types::{CallContext, Sku};

use super::fragments::Deadline;
use crate::{Shop, site::Visit};

/// Timeout for the catalog. The page itself waits less.
const TIMEOUT: std::time::Duration = std::time::Duration::from_millis(500);

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Good {
    pub(crate) title: String,
    /// Values of the variant's options, such as `Moss, M`; empty for a product with one variant.
    options: String,
    pub(crate) handle: String,
    image: Option<Image>,
    pub(crate) no_shipping: bool,
    backorder_days: Option<u32>,
    /// Shoppers have no right to withdraw from the purchase.
    no_withdrawal: bool,
}

/// By SKU; those that the catalog does not know are left out.
pub(crate) type Goods = BTreeMap<String, Good>;

/// The title and the option values of a SKU.
pub(crate) fn names(goods: &Goods, sku: &Sku) -> Option<(String, String)> {
    let good = goods.get(sku.as_str())?;
    Some((good.title.clone(), good.options.clone()))
}

pub(crate) async fn look_up(
    shop: &Shop,
    context: &CallContext,
    skus: impl Iterator<Item = &Sku>,
) -> Goods {
    look_up_within(Deadline::start(), shop, context, skus).await
}

/// If the catalog is late, the page shows the names from `orders`. So shoppers can buy while it is
/// unavailable.
pub(crate) async fn look_up_within(
    deadline: Deadline,
    shop: &Shop,
    context: &CallContext,
    skus: impl Iterator<Item = &Sku>,
) -> Goods {
    let skus: BTreeSet<Sku> = skus.take(MAX_PRICE_SKUS).cloned().collect();
    if skus.is_empty() {
        return Goods::new();
    }
    let skus = skus.into_iter().collect();
    let found = deadline.wait_for(ask(shop, context, skus)).await;
    found.flatten().unwrap_or_default()
}

async fn post(shop: &Shop, context: &CallContext, request: &GoodsRequest) -> Option<Answer> {
    let headers = HeaderMap::from_iter([(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/json"),
    )]);
    let body = Bytes::from(serde_json::to_vec(request).ok()?);
    let ask = |catalog| {
        let target = (Method::POST, paths::GOODS);
        shop.upstream
            .call(context, catalog, target, &headers, body.clone(), TIMEOUT)
    };
    let first = shop.catalog.servers.first();
    let answer = shop
        .upstream
        .first_answer(&[first], Repeat::IfUnsent, ask)
        .await;
    answer.ok()
}

async fn ask(shop: &Shop, context: &CallContext, skus: Vec<Sku>) -> Option<Goods> {
    let language = Visit::current(&shop.pages.site).language;
    let request = GoodsRequest {
        skus,
        language: Some(language.as_str().to_owned()),
    };
    let answer = post(shop, context, &request).await?;
    let answer: catalog_api::Goods = serde_json::from_slice(&answer.body).ok()?;
    let good = |good: catalog_api::Good| {
        let shown = Good {
            title: good.title,
            options: good.options.join(", "),
            handle: good.handle,
            image: good.image,
            no_shipping: good.no_shipping,
            backorder_days: good.backorder_days,
            no_withdrawal: good.no_withdrawal,
        };
        (good.sku.to_string(), shown)
    };
    Some(answer.goods.into_iter().map(good).collect())
}
