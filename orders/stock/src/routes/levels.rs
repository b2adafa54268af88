//! Staff read stock levels and their history, and set reorder points: `/admin/v1/stock`.

use std::{sync::Arc, time::Duration};

use axum::extract::{Path, State};
use catalog_api::Supply;
use futures_util::future::try_join_all;
use http::StatusCode;
use inventory_api::{Consistency, Stock};
use orders_http::{Answer, calling_seller, database_failed, inventory_refused};
use orders_pricing::is_redemption;
use serde::{Deserialize, Serialize};
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, background_context, invalid, page_limit, private,
};
use storefront_types::{
    COUPON_PREFIX, GIFT_CARD_PREFIX, INVENTORY_TEST_PREFIX, Page, Problem, ProblemType, SellerId,
    Sku, TEST_PREFIX,
};
use tokio::time::timeout;
use utoipa::{IntoParams, ToSchema};

use super::views::{IncomingUnits, MAX_UNCOVERED, StockItem, StockLevels, UncoveredUnits};
use crate::{
    app::App,
    debts::is_untracked,
    history::{StockMovement, is_listed},
    shelf::LARGE_READ_TIMEOUT,
    uncovered::Wanted,
};

/// SKUs that a request can name.
const MAX_SKUS: usize = 100;

/// SKUs of one count whose warnings follow at once. Each takes a question to the inventory's leader.
const MAX_FOLLOWED: i64 = 24;

/// The list also helps without the figures of the shelves, for example while the inventory has no leader.
const SHELVES_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StockList {
    items: Vec<StockItem>,
    next_cursor: Option<String>,
    /// The names of all locations. Missing with `sku` or `low`.
    #[serde(skip_serializing_if = "Option::is_none")]
    locations: Option<Vec<String>>,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StockDetail {
    #[serde(flatten)]
    levels: StockLevels,
    /// Up to 100. Older orders get their units first.
    uncovered: Vec<UncoveredUnits>,
    /// 0 if staff set none.
    reorder_point: i64,
    /// `null`: the SKU is not on sale, or no catalog answers.
    supply: Option<Supply>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReorderPoint {
    /// The dashboard warns if fewer units are available at all locations together. `null` ends the
    /// warnings.
    reorder_point: Option<u32>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct HistoryQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<i64>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct StockQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<String>,
    /// Only these SKUs, without pages.
    #[serde(default)]
    #[param(max_items = 100)]
    sku: Vec<Sku>,
    /// Only SKUs below their reorder point.
    #[serde(default)]
    low: bool,
}

/// Returns whether the caller may see and change the stock of a SKU.
pub(crate) fn is_in_scope(sku: &Sku) -> bool {
    calling_seller().is_none_or(|seller| sku.seller() == Some(seller))
}

/// Lists the stock of all SKUs by name.
#[utoipa::path(get, path = "/admin/v1/stock", params(StockQuery), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = StockList)))]
pub(super) async fn list(
    State(app): State<Arc<App>>,
    StrictQuery(mut query): StrictQuery<StockQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    if query.sku.len() > MAX_SKUS {
        return Err(invalid("sku", "name at most 100 SKUs"));
    }
    let seller = calling_seller();
    let mut next_cursor = None;
    if query.low {
        let prefix = seller
            .as_ref()
            .map(SellerId::sku_prefix)
            .unwrap_or_default();
        let low = app
            .stock
            .low(&prefix, query.cursor.as_deref().unwrap_or_default(), limit)
            .await
            .map_err(database_failed)?;
        next_cursor = low.last().filter(|_| low.len() == limit as usize).cloned();
        query.sku = low.iter().filter_map(|sku| Sku::parse(sku).ok()).collect();
    }
    if query.low || !query.sku.is_empty() {
        let context = background_context();
        query
            .sku
            .retain(|sku| !is_redemption(sku) && is_in_scope(sku));
        let skus = query.sku.iter();
        let found = skus.map(|sku| app.inventory.stock(&context, sku, Consistency::Local));
        let found = try_join_all(found).await.map_err(inventory_refused)?;
        let items = app.listed(query.sku.into_iter().zip(found).collect());
        let list = StockList {
            items: items.await,
            next_cursor,
            locations: None,
        };
        return Ok(private(StatusCode::OK, &list));
    }
    let (goods, next_cursor) = match &seller {
        Some(seller) => {
            app.stock
                .page_of_seller(seller, query.cursor, limit)
                .await?
        }
        None => app.goods_page(query.cursor, limit).await?,
    };
    let goods = goods
        .into_iter()
        .map(|stock| (stock.sku.clone(), Some(stock)));
    let items = app.listed(goods.collect()).await;
    // Forms suggest them. The list also helps without them.
    let locations = match &seller {
        Some(seller) => app.stock.locations_of(seller).await,
        None => app.stock.locations().await.unwrap_or_default(),
    };
    let list = StockList {
        items,
        next_cursor,
        locations: Some(locations),
    };
    Ok(private(StatusCode::OK, &list))
}

impl App {
    /// Returns a page of goods, and where the next one begins. The inventory also counts coupons,
    /// gift cards and the units of drills, and thousands of them would be as many empty pages.
    async fn goods_page(
        &self,
        mut cursor: Option<String>,
        limit: u32,
    ) -> Result<(Vec<Stock>, Option<String>), ProblemResponse> {
        let context = background_context();
        let mut goods = Vec::new();
        loop {
            let missing = limit.saturating_sub(u32::try_from(goods.len()).unwrap_or(limit));
            let page = self
                .inventory
                .stock_page(&context, missing, cursor.as_deref());
            let page = page.await.map_err(inventory_refused)?;
            let items = page.items.into_iter();
            goods.extend(items.filter(|stock| is_listed(&stock.sku)));
            let last = page.next_cursor.as_deref().unwrap_or_default();
            let prefixes = [
                COUPON_PREFIX,
                GIFT_CARD_PREFIX,
                INVENTORY_TEST_PREFIX,
                TEST_PREFIX,
            ];
            let Some(prefix) = prefixes
                .into_iter()
                .find(|prefix| last.starts_with(*prefix))
            else {
                return Ok((goods, page.next_cursor));
            };
            // The cursor is a SKU, and this one follows all with the prefix. So the loop repeats at
            // most once for each prefix.
            cursor = Some(format!("{prefix}{}", char::MAX));
        }
    }

    /// Lets the lists of locations and of low stock follow a count of many SKUs. They would
    /// otherwise do so within seconds, or within hours in a large shop.
    pub(crate) async fn follow_counts(&self, skus: &[&Sku]) {
        let watched = self.stock.with_reorder_point(skus, MAX_FOLLOWED).await;
        let mut followed = watched.unwrap_or_default();
        followed.extend(skus.first().map(|first| (*first).clone()));
        let reads: Vec<_> = followed
            .iter()
            .map(|sku| self.stock_after_change(sku))
            .collect();
        if try_join_all(reads).await.is_err() {
            tracing::info!("the lists follow a count later");
        }
    }

    /// Adds the units on the way to the stock of SKUs. Leaves out those that have neither.
    async fn listed(&self, stocks: Vec<(Sku, Option<Stock>)>) -> Vec<StockItem> {
        let skus: Vec<&str> = stocks.iter().map(|(sku, _)| sku.as_str()).collect();
        // The list also helps while PostgreSQL does not answer.
        let incoming = self.incoming.of_skus(&skus).await.unwrap_or_default();
        let known = |(sku, stock): (Sku, Option<Stock>)| {
            stock.or_else(|| {
                incoming
                    .contains_key(sku.as_str())
                    .then(|| Stock::none(sku))
            })
        };
        let mut items = self
            .with_shelves(stocks.into_iter().filter_map(known).collect())
            .await;
        for item in &mut items {
            let on_the_way = incoming.get(item.levels.sku.as_str());
            item.incoming = on_the_way.map(|(quantity, day)| IncomingUnits {
                quantity: *quantity,
                expected_on: day.to_string(),
            });
        }
        items
    }

    /// Adds what the shelves have, and leaves out closed locations.
    async fn with_shelves(&self, stocks: Vec<Stock>) -> Vec<StockItem> {
        if stocks.is_empty() {
            return Vec::new();
        }
        let skus: Vec<Sku> = stocks.iter().map(|stock| stock.sku.clone()).collect();
        let read = async {
            let reader = self.shelves();
            let balances = timeout(SHELVES_TIMEOUT, reader.balances(&skus)).await??;
            let mut shelves = reader.add_commitments(balances).await?;
            let all = shelves.by_sku.values_mut().collect();
            reader
                .find_uncovered(all, Wanted::Oldest(MAX_UNCOVERED))
                .await?;
            anyhow::Ok((shelves, self.stock.closed_locations().await?))
        };
        match timeout(SHELVES_TIMEOUT + LARGE_READ_TIMEOUT, read).await {
            Ok(Ok((shelves, closed))) => skus
                .iter()
                .map(|sku| StockItem::of(&shelves.by_sku[sku], &closed))
                .collect(),
            failed => {
                let error = failed.ok().and_then(Result::err);
                tracing::warn!(?error, "the stock is shown without its committed units");
                stocks.into_iter().map(StockItem::without_shelves).collect()
            }
        }
    }

    pub(super) async fn with_shelf(&self, stock: Stock) -> StockItem {
        let item = self.with_shelves(vec![stock.clone()]).await.pop();
        item.unwrap_or_else(|| StockItem::without_shelves(stock))
    }

    async fn detail(&self, stock: Stock, reorder_point: i64) -> Answer {
        let supply = match self.supply(&stock.sku).await {
            // A cart gets untracked goods as counted ones.
            Some(Supply::Counted) if is_untracked(&stock) => Some(Supply::OnOrder),
            supply => supply,
        };
        let item = self.with_shelf(stock).await;
        let detail = StockDetail {
            supply,
            levels: item.levels,
            uncovered: item.uncovered.unwrap_or_default(),
            reorder_point,
        };
        Ok(private(StatusCode::OK, &detail))
    }

    /// Returns the stock of a SKU that staff have changed. The lists of locations and of low stock
    /// follow at once.
    pub(crate) async fn stock_after_change(
        &self,
        sku: &Sku,
    ) -> Result<Option<Stock>, ProblemResponse> {
        let stock = self
            .inventory
            .stock(&background_context(), sku, Consistency::Linearizable)
            .await
            .map_err(inventory_refused)?;
        if let Err(error) = self.stock.remember(stock.as_slice()).await {
            tracing::info!(%error, "a location is remembered later");
        }
        Ok(stock)
    }

    /// Returns how the shop gets a SKU that is on sale.
    pub async fn supply(&self, sku: &Sku) -> Option<Supply> {
        let catalog = &self.catalog;
        let skus = std::slice::from_ref(sku);
        let prices = catalog.prices(&background_context(), skus).await.ok()?;
        let quote = prices.quotes.first()?;
        Some(quote.attributes.supply)
    }

    /// Returns the stock of a SKU that is no coupon or gift card. A SKU on sale may have had none
    /// yet.
    async fn goods_in_stock(&self, sku: &str) -> Result<Stock, ProblemResponse> {
        let sku = Sku::parse(sku)
            .ok()
            .filter(|sku| !is_redemption(sku) && is_in_scope(sku))
            .ok_or(ProblemType::NotFound)?;
        let stock = self
            .inventory
            .stock(&background_context(), &sku, Consistency::Linearizable)
            .await
            .map_err(inventory_refused)?;
        match stock {
            Some(stock) => Ok(stock),
            None if self.supply(&sku).await.is_some() => Ok(Stock::none(sku)),
            None => Err(ProblemType::NotFound.into()),
        }
    }

    pub async fn history(
        &self,
        stock: Stock,
        query: &HistoryQuery,
    ) -> Result<Page<StockMovement>, ProblemResponse> {
        let limit = page_limit(query.limit)?;
        if let Err(error) = self.stock.copy(std::slice::from_ref(&stock)).await {
            tracing::info!(%error, "a history of stock lacks the latest changes");
        }
        self.stock
            .page(&stock.sku, query.cursor.unwrap_or(i64::MAX), limit)
            .await
            .map_err(database_failed)
    }
}

/// Returns the stock of an SKU by location.
#[utoipa::path(get, path = "/admin/v1/stock/{sku}", params(("sku" = Sku, Path)), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = StockDetail), (status = 404, body = Problem)))]
pub(super) async fn show(State(app): State<Arc<App>>, Path(sku): Path<String>) -> Answer {
    let stock = app.goods_in_stock(&sku).await?;
    let reorder_point = app
        .stock
        .reorder_point(&stock.sku)
        .await
        .ok()
        .flatten()
        .unwrap_or_default();
    app.detail(stock, reorder_point).await
}

/// Returns every change of the stock, the newest first.
#[utoipa::path(get, path = "/admin/v1/stock/{sku}/history", params(("sku" = Sku, Path), HistoryQuery),
    extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))), responses((status = 200, body = Page<StockMovement>), (status = 404, body = Problem)))]
pub(super) async fn history(
    State(app): State<Arc<App>>,
    Path(sku): Path<String>,
    StrictQuery(query): StrictQuery<HistoryQuery>,
) -> Answer {
    let stock = app.goods_in_stock(&sku).await?;
    Ok(private(StatusCode::OK, &app.history(stock, &query).await?))
}

/// Sets the reorder point.
#[utoipa::path(patch, path = "/admin/v1/stock/{sku}", params(("sku" = Sku, Path)), extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))),
    request_body = ReorderPoint, responses((status = 200, body = StockDetail), (status = 404, body = Problem)))]
pub(crate) async fn set_reorder_point(
    State(app): State<Arc<App>>,
    Path(sku): Path<String>,
    StrictJson(new): StrictJson<ReorderPoint>,
) -> Answer {
    let stock = app.goods_in_stock(&sku).await?;
    let units = new.reorder_point.unwrap_or_default();
    app.stock
        .set_reorder_point(&stock, units)
        .await
        .map_err(database_failed)?;
    app.detail(stock, units.into()).await
}
