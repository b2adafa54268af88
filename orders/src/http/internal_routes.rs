//! Requests of other services. Edges do not forward them.

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use catalog_api::GoodsRequest;
use futures_util::{StreamExt, stream};
use http::StatusCode;
use inventory_api::Consistency;
use orders_api::{
    DeliveryAnswer, EraseRequest, MAX_STOCK_SKUS, NO_SHIPPING, OrderWithBrowsers, PriceRules,
    PurchaseAnswer, PurchaseRequest, SkuOnSale, SkusOnSale, StockRequest,
};
use storefront_service::{Context, ProblemResponse, StrictJson, invalid, private};
use storefront_types::{CallContext, Country, ShopperId, Sku};

use crate::{
    cart::{CartRecord, Owner},
    document::full_title,
    state::{Answer, Shop, database_unavailable, unavailable},
};

/// Parallel reads. A node answers each from memory.
const AT_ONCE: usize = 8;

/// The stock of some SKUs, with their titles and pages. SKUs that the shop does not sell are
/// missing.
pub(super) async fn stock(
    State(shop): State<Arc<Shop>>,
    Context(context): Context,
    StrictJson(StockRequest { skus }): StrictJson<StockRequest>,
) -> Result<Response, ProblemResponse> {
    if skus.len() > MAX_STOCK_SKUS {
        return Err(invalid(
            "skus",
            &format!("send at most {MAX_STOCK_SKUS} SKUs"),
        ));
    }
    let prices = shop
        .checkouts
        .catalog
        .prices(&context, &skus)
        .await
        .map_err(|error| {
            tracing::info!(%error, "no catalog answers a request for stock");
            unavailable("no catalog answers; try again in a few seconds")
        })?;
    let look = |quote: catalog_api::PriceQuote| {
        let inventory = shop.checkouts.services.inventory.clone();
        let links = shop.links.clone();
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
        .buffered(AT_ONCE)
        .filter_map(std::future::ready)
        .collect()
        .await;
    shop.translate(&context, &mut items).await;
    Ok(private(StatusCode::OK, &SkusOnSale { items }))
}

/// Says whether a shopper bought one of some SKUs, and did not cancel the order.
pub(super) async fn purchases(
    State(shop): State<Arc<Shop>>,
    StrictJson(PurchaseRequest { shopper_id, skus }): StrictJson<PurchaseRequest>,
) -> Result<Response, ProblemResponse> {
    let has_bought = shop
        .checkouts
        .orders
        .has_bought(shopper_id, &skus)
        .await
        .map_err(|error| {
            tracing::info!(%error, "a purchase cannot be verified now");
            unavailable("PostgreSQL does not answer; repeat the request later")
        })?;
    Ok(private(StatusCode::OK, &PurchaseAnswer { has_bought }))
}

/// Returns the cart, and all orders with their history.
pub(super) async fn customer_data(
    State(shop): State<Arc<Shop>>,
    Path(shopper): Path<ShopperId>,
) -> Result<Response, ProblemResponse> {
    let data = shop
        .checkouts
        .orders
        .customer_data(shopper)
        .await
        .map_err(database_unavailable)?;
    Ok(private(StatusCode::OK, &data))
}

/// Deletes the cart of an erased account, and the contacts, notes and reasons of its closed orders.
/// Invoices keep their addresses, because tax law requires them.
pub(super) async fn erase(
    State(shop): State<Arc<Shop>>,
    StrictJson(EraseRequest {
        shopper_id: shopper,
        home,
    }): StrictJson<EraseRequest>,
) -> Result<Response, ProblemResponse> {
    let empty = |cart: &mut CartRecord| {
        // The recovery of an unfinished checkout still needs the cart.
        if !cart.is_undecided() && *cart != CartRecord::default() {
            *cart = CartRecord {
                version: cart.version,
                ..CartRecord::default()
            };
        }
        Ok(cart.is_undecided())
    };
    let (_, is_undecided) = shop
        .checkouts
        .carts
        .change(&Owner { shopper, home }, empty)
        .await?;
    let has_open_orders = shop
        .checkouts
        .orders
        .erase_contacts(shopper)
        .await
        .map_err(|error| {
            tracing::warn!(%error, "the contacts of an erased account are deleted later");
            unavailable("PostgreSQL does not answer; repeat the request later")
        })?;
    let is_done = !is_undecided && !has_open_orders;
    Ok(if is_done {
        StatusCode::NO_CONTENT
    } else {
        StatusCode::ACCEPTED
    }
    .into_response())
}

impl Shop {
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

    /// An order with all that a message says about it.
    pub(super) async fn order_to_tell(
        &self,
        id: &str,
    ) -> Result<OrderWithBrowsers, ProblemResponse> {
        let desk = &self.desk;
        let (dossier, mut detail) = desk.dossier_and_detail(id).await?;
        let is_digital = |parcel: &orders_api::Parcel| parcel.carrier == NO_SHIPPING;
        if detail.order.parcels.iter().any(is_digital) {
            let goods = desk.digital.goods(&dossier).await;
            detail.order.digital = goods.map_err(database_unavailable)?;
        }
        desk.add_return_addresses(&mut detail.order).await?;
        let browsers = self.checkouts.orders.browsers(detail.order.id).await;
        let language = desk.documents.language(&dossier).await;
        let titles = desk.documents.titles(&dossier, &language).await;
        for (line, title) in detail.order.lines.iter_mut().zip(titles) {
            line.title = title;
        }
        Ok(OrderWithBrowsers {
            consumer_rules: desk.rules_of(&detail.order).await,
            language: Some(language),
            time_zone: Some(desk.business.zone().to_string()),
            return_address: desk.business.return_address(),
            detail,
            browsers: browsers.map_err(database_unavailable)?,
        })
    }
}

/// Says how the shop shows prices and dates before it knows the shopper's country.
pub(super) async fn price_rules(State(shop): State<Arc<Shop>>) -> Answer {
    let settings = shop.checkouts.quotes.settings.get().await;
    let settings = settings.ok_or_else(|| unavailable("the shop does not know its markets yet"))?;
    // A process that has just started does not know the zone yet, and pages must not change twice.
    let business = shop.desk.business.read().await;
    let zone = business.map_err(database_unavailable)?.zone;
    let rules = PriceRules {
        time_zone: Some(zone.to_string()),
        ..settings.price_rules()
    };
    Ok(private(StatusCode::OK, &rules))
}

/// Says whether a shipping method delivers to a country, or to a part of it.
pub(super) async fn delivers(
    State(shop): State<Arc<Shop>>,
    Path(country): Path<Country>,
) -> Answer {
    let settings = shop.checkouts.quotes.settings.get().await;
    let settings =
        settings.ok_or_else(|| unavailable("the shop does not know its shipping methods yet"))?;
    let delivers = settings.delivers_to(country);
    Ok(private(StatusCode::OK, &DeliveryAnswer { delivers }))
}
