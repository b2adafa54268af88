//! The titles of goods in the language of their order. The catalog is asked once for many orders.

use std::collections::{BTreeMap, BTreeSet};

use catalog_api::{CatalogClient, Good, GoodsRequest, MAX_PRICE_SKUS};
use futures_util::{StreamExt, stream};
use orders_records::OrderAggregate;
use storefront_service::background_context;
use storefront_types::Sku;
use time::OffsetDateTime;

/// The catalog may have other goods under the SKUs of older orders.
const SAME_GOODS: time::Duration = time::Duration::days(1);

/// Requests to the catalog at the same time.
const MAX_CONCURRENCY: usize = 4;

/// By language and SKU.
#[derive(Debug, Default)]
pub struct Titles(BTreeMap<String, BTreeMap<Sku, String>>);

fn is_recent(order: &OrderAggregate) -> bool {
    OffsetDateTime::now_utc() - order.placed_at <= SAME_GOODS
}

/// As few as have the goods of all recent orders.
fn requests(orders: &[(&OrderAggregate, String)]) -> Vec<GoodsRequest> {
    let mut wanted: BTreeMap<&String, BTreeSet<Sku>> = BTreeMap::new();
    for (order, language) in orders.iter().filter(|(order, _)| is_recent(order)) {
        let skus = order.priced.quote.lines.iter().map(|line| line.sku.clone());
        wanted.entry(language).or_default().extend(skus);
    }
    let mut requests = Vec::new();
    for (language, skus) in wanted {
        let skus = Vec::from_iter(skus);
        requests.extend(skus.chunks(MAX_PRICE_SKUS).map(|skus| GoodsRequest {
            skus: skus.to_vec(),
            language: Some(language.clone()),
        }));
    }
    requests
}

impl Titles {
    /// Each order comes with its language.
    pub(super) async fn read(
        catalog: &CatalogClient,
        orders: &[(&OrderAggregate, String)],
    ) -> Self {
        let answers = stream::iter(requests(orders)).map(|request| async move {
            let goods = catalog.goods(&background_context(), &request).await;
            let goods = goods.map(|goods| goods.goods).unwrap_or_default();
            (request.language.unwrap_or_default(), goods)
        });
        let answers: Vec<_> = answers.buffered(MAX_CONCURRENCY).collect().await;
        let mut titles = Self::default();
        for (language, goods) in answers {
            let goods = goods.into_iter();
            let known = titles.0.entry(language).or_default();
            known.extend(goods.map(|good| (good.sku.clone(), full_title(good))));
        }
        titles
    }

    /// The titles of the lines of an order. Those of the purchase count if no catalog has answered.
    pub fn of(&self, order: &OrderAggregate, language: &str) -> Vec<String> {
        let known = self.0.get(language).filter(|_| is_recent(order));
        let mut titles = order.titles.clone();
        for (line, title) in order.priced.quote.lines.iter().zip(&mut titles) {
            if let Some(current) = known.and_then(|known| known.get(&line.sku)) {
                title.clone_from(current);
            }
        }
        titles
    }
}

/// The title of a product with its options.
pub fn full_title(good: Good) -> String {
    match good.options.is_empty() {
        true => good.title,
        false => format!("{} \u{2013} {}", good.title, good.options.join(" / ")),
    }
}
