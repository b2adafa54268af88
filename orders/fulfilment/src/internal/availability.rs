//! Availability and titles of SKUs, for back-in-stock notifications.

use std::{collections::BTreeMap, sync::Arc};

use axum::{extract::State, response::Response};
use catalog_api::GoodsRequest;
use futures_util::{StreamExt, stream};
use http::StatusCode;
use inventory_api::Consistency;
use orders_api::{MAX_STOCK_SKUS, SkuOnSale, SkusOnSale, StockRequest};
use orders_finance::full_title;
use orders_http::unavailable;
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, private};
use storefront_types::{CallContext, Sku};

use crate::app::App;

/// Parallel reads. A node answers each from memory.
const MAX_CONCURRENCY: usize = 8;

/// The stock of some SKUs, with their titles and pages. SKUs that the shop does not sell are
/// missing.
pub(crate) async fn stock(
    State(app): State<Arc<App>>,
    Context(context): Context,
    StrictJson(StockRequest { skus }): StrictJson<StockRequest>,
) -> Result<Response, ProblemResponse> {
    if skus.len() > MAX_STOCK_SKUS {
        return Err(invalid(
            "skus",
            &format!("send at most {MAX_STOCK_SKUS} SKUs"),
        ));
    }
    let prices = app
        .checkouts
        .catalog
        .prices(&context, &skus)
        .await
        .map_err(|error| {
            tracing::info!(%error, "no catalog answers a request for stock");
            unavailable("no catalog answers; try again in a few seconds")
        })?;
    let look = |quote: catalog_api::PriceQuote| {
        let inventory = app.inventory.clone();
        let links = app.links.clone();
        let context = context.clone();
        async move {
            let stock = inventory
                .stock(&context, &quote.sku, Consistency::Local)
                .await
                .ok()?;
            let url = links.product(&quote.handle, &quote.sku);
            let available = stock.map_or(0, |stock| stock.available());
            Some(SkuOnSale {
                sku: quote.sku,
                title: quote.title,
                titles: BTreeMap::new(),
                url,
                available,
            })
        }
    };
    let mut items: Vec<SkuOnSale> = stream::iter(prices)
        .map(look)
        .buffered(MAX_CONCURRENCY)
        .filter_map(std::future::ready)
        .collect()
        .await;
    app.translate(&context, &mut items).await;
    Ok(private(StatusCode::OK, &SkusOnSale { items }))
}

impl App {
    /// Adds the titles of available goods in the shop's other languages. They are missing if no
    /// catalog answers.
    async fn translate(&self, context: &CallContext, items: &mut [SkuOnSale]) {
        let available = items.iter().filter(|item| item.available > 0);
        let skus: Vec<Sku> = available.map(|item| item.sku.clone()).collect();
        if skus.is_empty() {
            return;
        }
        let profile = self.catalog.shop(context).await;
        let languages = profile.map(|profile| profile.languages);
        // The first language is that of the prices.
        for language in languages.unwrap_or_default().into_iter().skip(1) {
            let request = GoodsRequest {
                skus: skus.clone(),
                language: Some(language.clone()),
            };
            let goods = self.catalog.goods(context, &request).await;
            for good in goods.map(|goods| goods.goods).unwrap_or_default() {
                if let Some(item) = items.iter_mut().find(|item| item.sku == good.sku) {
                    item.titles.insert(language.clone(), full_title(good));
                }
            }
        }
    }
}
