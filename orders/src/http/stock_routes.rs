//! Staff see and change stock: `/admin/v1/stock`. The inventory trusts `orders`, so `orders` checks
//! the permission and records who changed what.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use axum::extract::{Path, State};
use catalog_api::{ProductNames, Supply};
use futures_util::future::try_join_all;
use http::{HeaderMap, StatusCode};
use inventory_api::{
    BatchRequest, CommandRequest, Consistency, CountRequest, MoveRequest, Outcome, OutcomeCode,
    ReceiveRequest, Stock,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, audit::record_change, background_context, invalid,
    page_limit, private,
};
use storefront_types::{
    COUPON_PREFIX, CommandId, GIFT_CARD_PREFIX, IdempotencyKey, LocationId, Page, Problem,
    ProblemType, Quantity, SellerId, Sku,
};
use texts::clean;
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::{checkout_routes::required_key, unknown_names};
use crate::{
    database::{DatabaseError, within},
    pricing::is_redemption,
    state::{Answer, Desk, calling_seller, database_unavailable, inventory_refused, unavailable},
    stock_history::{StockMovement, record_author},
};

/// SKUs that a request can name.
const MAX_SKUS: usize = 100;

/// SKUs of one count. The inventory accepts slightly more commands at once.
const MAX_COUNTS: usize = 1_000;

/// SKUs of one count whose warnings follow at once. Each takes a question to the inventory's leader.
const MAX_FOLLOWED: i64 = 24;

/// An SKU has at most 128 bytes, and a count can name it twice.
const MAX_COUNTS_BYTES: usize = 512 * 1024;

/// Units arrived at a location.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Receipt {
    sku: Sku,
    location: LocationId,
    quantity: Quantity,
    /// A delivery note, for example.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 500)]
    reason: Option<String>,
    /// Whether the location may be new. `false` refuses an unknown one with a question. By default,
    /// the inventory adds it, unless it differs from a known one only in its hyphens.
    #[serde(default, skip_serializing)]
    is_new: Option<bool>,
}

/// Somebody counted the units at a location.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Count {
    sku: Sku,
    location: LocationId,
    /// With the units that are held for checkouts.
    #[schema(maximum = 1_000_000_000)]
    on_hand: u64,
    /// The units on hand when the count began. If the inventory has another number by now, it
    /// refuses the count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 1_000_000_000)]
    expected: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 500)]
    reason: Option<String>,
    /// Whether the location may be new. `false` refuses an unknown one with a question. By default,
    /// the inventory adds it, unless it differs from a known one only in its hyphens.
    #[serde(default, skip_serializing)]
    is_new: Option<bool>,
}

/// Somebody counted many SKUs at one location.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Counts {
    location: LocationId,
    /// The units of each SKU, with those that are held for checkouts. An SKU that the inventory
    /// does not know becomes known.
    on_hand: BTreeMap<Sku, u32>,
    /// The units on hand that the caller saw before. If the inventory has another number by now, it
    /// refuses the count of this SKU.
    #[serde(default)]
    expected: BTreeMap<Sku, u32>,
    #[serde(default)]
    #[schema(max_length = 500)]
    reason: Option<String>,
    /// Whether the location may be new. `false` refuses an unknown one with a question. By default,
    /// the inventory adds it, unless it differs from a known one only in its hyphens.
    #[serde(default, skip_serializing)]
    is_new: Option<bool>,
}

/// Units go to another location.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Transfer {
    sku: Sku,
    location: LocationId,
    to: LocationId,
    quantity: Quantity,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 500)]
    reason: Option<String>,
    /// Whether the location may be new. `false` refuses an unknown one with a question. By default,
    /// the inventory adds it, unless it differs from a known one only in its hyphens.
    #[serde(default, skip_serializing)]
    is_new: Option<bool>,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StockDetail {
    #[serde(flatten)]
    #[schema(value_type = Object)]
    stock: Stock,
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
pub(super) struct HistoryQuery {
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

#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
fn unrecorded(error: DatabaseError) -> ProblemResponse {
    tracing::warn!(%error, "a change of stock cannot be recorded");
    unavailable(
        "the stock has changed, but the log lacks your name; repeat the same request, which changes the stock only once",
    )
}

/// Returns whether the caller may see and change the stock of a SKU.
fn is_in_scope(sku: &Sku) -> bool {
    calling_seller().is_none_or(|seller| sku.seller() == Some(seller))
}

fn check_scope(sku: &Sku) -> Result<(), ProblemResponse> {
    if is_in_scope(sku) {
        return Ok(());
    }
    let prefix = calling_seller().as_ref().map(SellerId::sku_prefix);
    let detail = format!(
        "you have no SKU {sku}; yours begin with {}",
        prefix.unwrap_or_default()
    );
    Err(Problem::new(ProblemType::NotFound).detail(detail).into())
}

/// Lists the stock of all SKUs by name. A page of all SKUs also has the names of all locations.
///
/// An SKU with deliveries on the way has `incoming`: their `quantity`, and the earliest `expected_on`.
#[utoipa::path(get, path = "/admin/v1/stock", params(StockQuery), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = Object)))]
pub(super) async fn list(
    State(desk): State<Arc<Desk>>,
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
        let low = desk
            .stock
            .low(&prefix, query.cursor.as_deref().unwrap_or_default(), limit)
            .await
            .map_err(database_unavailable)?;
        next_cursor = low.last().filter(|_| low.len() == limit as usize).cloned();
        query.sku = low.iter().filter_map(|sku| Sku::parse(sku).ok()).collect();
    }
    if query.low || !query.sku.is_empty() {
        let context = background_context();
        query
            .sku
            .retain(|sku| !is_redemption(sku) && is_in_scope(sku));
        let skus = query.sku.iter();
        let found = skus.map(|sku| desk.inventory.stock(&context, sku, Consistency::Local));
        let found = try_join_all(found).await.map_err(inventory_refused)?;
        let items = desk.listed(query.sku.into_iter().zip(found).collect());
        return Ok(private(
            StatusCode::OK,
            &json!({"items": items.await, "next_cursor": next_cursor}),
        ));
    }
    let (goods, next_cursor) = match &seller {
        Some(seller) => desk.page_of_seller(seller, query.cursor, limit).await?,
        None => desk.goods_page(query.cursor, limit).await?,
    };
    let goods = goods
        .into_iter()
        .map(|stock| (stock.sku.clone(), Some(stock)));
    let items = desk.listed(goods.collect()).await;
    // Forms suggest them. The list also helps without them.
    let locations = match &seller {
        Some(seller) => desk.locations_of(seller).await,
        None => desk.stock.locations().await.unwrap_or_default(),
    };
    Ok(private(
        StatusCode::OK,
        &json!({"items": items, "next_cursor": next_cursor, "locations": locations}),
    ))
}

impl Desk {
    /// Returns a page of goods, and where the next one begins. The inventory also counts coupons
    /// and gift cards, and thousands of them would be as many empty pages.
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
            goods.extend(items.filter(|stock| !is_redemption(&stock.sku)));
            let last = page.next_cursor.as_deref().unwrap_or_default();
            let prefixes = [COUPON_PREFIX, GIFT_CARD_PREFIX];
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
    async fn follow_counts(&self, skus: &[&Sku]) {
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
    async fn listed(&self, stocks: Vec<(Sku, Option<Stock>)>) -> Vec<Value> {
        let skus: Vec<&str> = stocks.iter().map(|(sku, _)| sku.as_str()).collect();
        // The list also helps while PostgreSQL does not answer.
        let incoming = self.incoming.of_skus(&skus).await.unwrap_or_default();
        let item = |(sku, stock): (Sku, Option<Stock>)| {
            let Some((quantity, day)) = incoming.get(sku.as_str()) else {
                return stock.map(|stock| json!(stock));
            };
            let mut item = json!(stock.unwrap_or_else(|| Stock::none(sku)));
            item["incoming"] = json!({"quantity": quantity, "expected_on": day.to_string()});
            Some(item)
        };
        stocks.into_iter().filter_map(item).collect()
    }

    /// Returns the stock of a SKU that staff have changed. The lists of locations and of low stock
    /// follow at once.
    pub(super) async fn stock_after_change(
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
    pub(super) async fn supply(&self, sku: &Sku) -> Option<Supply> {
        let catalog = &self.checkouts.catalog;
        let skus = std::slice::from_ref(sku);
        let prices = catalog.prices(&background_context(), skus).await.ok()?;
        let quote = prices.first()?;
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

    pub(super) async fn history(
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
            .map_err(database_unavailable)
    }
}

/// Returns the stock of an SKU by location.
#[utoipa::path(get, path = "/admin/v1/stock/{sku}", params(("sku" = Sku, Path)), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = StockDetail), (status = 404, body = Problem)))]
pub(super) async fn show(State(desk): State<Arc<Desk>>, Path(sku): Path<String>) -> Answer {
    let stock = desk.goods_in_stock(&sku).await?;
    let reorder_point = desk
        .stock
        .reorder_point(&stock.sku)
        .await
        .ok()
        .flatten()
        .unwrap_or_default();
    Ok(private(
        StatusCode::OK,
        &StockDetail {
            supply: desk.supply(&stock.sku).await,
            stock,
            reorder_point,
        },
    ))
}

/// Returns every change of the stock, the newest first.
#[utoipa::path(get, path = "/admin/v1/stock/{sku}/history", params(("sku" = Sku, Path), HistoryQuery),
    extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))), responses((status = 200, body = Page<StockMovement>), (status = 404, body = Problem)))]
pub(super) async fn history(
    State(desk): State<Arc<Desk>>,
    Path(sku): Path<String>,
    StrictQuery(query): StrictQuery<HistoryQuery>,
) -> Answer {
    let stock = desk.goods_in_stock(&sku).await?;
    Ok(private(StatusCode::OK, &desk.history(stock, &query).await?))
}

/// Sets the reorder point.
#[utoipa::path(patch, path = "/admin/v1/stock/{sku}", params(("sku" = Sku, Path)), extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))),
    request_body = ReorderPoint, responses((status = 200, body = StockDetail), (status = 404, body = Problem)))]
pub(super) async fn set_reorder_point(
    State(desk): State<Arc<Desk>>,
    Path(sku): Path<String>,
    StrictJson(new): StrictJson<ReorderPoint>,
) -> Answer {
    let stock = desk.goods_in_stock(&sku).await?;
    let units = new.reorder_point.unwrap_or_default();
    desk.stock
        .set_reorder_point(&stock, units)
        .await
        .map_err(database_unavailable)?;
    Ok(private(
        StatusCode::OK,
        &StockDetail {
            supply: desk.supply(&stock.sku).await,
            stock,
            reorder_point: units.into(),
        },
    ))
}

/// The same request always gets the same id, so the inventory executes it once.
pub(super) fn command_id(key: &IdempotencyKey, name: &str) -> Uuid {
    let hash = Sha256::new()
        .chain_update(key.as_str())
        .chain_update(name)
        .finalize();
    let mut id = [0; 16];
    id.copy_from_slice(&hash[..16]);
    Uuid::new_v8(id)
}

fn check_reason(reason: Option<&str>) -> Result<(), ProblemResponse> {
    let is_valid =
        reason.is_none_or(|reason| clean::length(reason) <= 500 && !reason.contains('\0'));
    if is_valid {
        Ok(())
    } else {
        Err(invalid("reason", "use at most 500 characters"))
    }
}

/// Records who sent commands, and adds one entry to the log of changes.
async fn record(
    desk: &Desk,
    ids: &[Uuid],
    object: &str,
    content: &Value,
) -> Result<(), ProblemResponse> {
    // Not in a transaction around the commands: an open one holds back the events of all orders.
    let record = within(async {
        let mut sql = desk.sql.acquire().await?;
        record_author(&mut sql, ids, content["reason"].as_str()).await?;
        record_change(&mut sql, ("stock", object), None, Some((0, content))).await
    });
    record.await.map_err(unrecorded)
}

/// Sends a command to the inventory, and records who sent it.
async fn carry_out<T: Serialize>(
    desk: &Desk,
    headers: &HeaderMap,
    (name, sku, content): (&str, &Sku, &T),
    command: impl FnOnce(CommandId) -> CommandRequest,
) -> Answer {
    let key = required_key(headers)?;
    if is_redemption(sku) {
        return Err(invalid(
            "sku",
            "coupons and gift cards have their own pages",
        ));
    }
    let mut content = serde_json::to_value(content).unwrap_or_default();
    check_reason(content["reason"].as_str())?;
    // Two sellers may choose the same key.
    let id = match calling_seller() {
        Some(seller) => command_id(&key, &format!("{name} of {seller}")),
        None => command_id(&key, name),
    };
    content["command"] = json!(id);
    content["kind"] = Value::from(name);
    let batch = BatchRequest {
        commands: vec![command(CommandId::new(id))],
    };
    let context = background_context();
    let before = desk.inventory.stock(&context, sku, Consistency::Local);
    let is_new = matches!(before.await, Ok(None));
    let outcome = desk
        .inventory
        .batch(&background_context(), &batch)
        .await
        .map_err(inventory_refused)?
        .into_iter()
        .next();
    if outcome
        .as_ref()
        .is_some_and(|outcome| outcome.outcome == OutcomeCode::Ok)
    {
        record(desk, &[id], sku.as_str(), &content).await?;
    }
    let conflict = |detail: &str| {
        Err(Problem::new(ProblemType::InsufficientStock)
            .detail(detail)
            .into())
    };
    match outcome.map(|outcome| outcome.outcome) {
        Some(OutcomeCode::Ok) => show_now(desk, sku, is_new).await,
        Some(OutcomeCode::InsufficientStock) => {
            conflict("the location does not have that many free units; enter fewer")
        }
        Some(OutcomeCode::StaleCount) => conflict(
            "units were sold or received while you counted; look at the new number and count again",
        ),
        Some(OutcomeCode::ConflictingDuplicate) => {
            let detail = "this Idempotency-Key belongs to another change; reload the page, and look whether the first change was made";
            Err(Problem::new(ProblemType::IdempotencyKeyReused)
                .detail(detail)
                .into())
        }
        Some(OutcomeCode::UnknownSku) => Err(invalid(
            "sku",
            "the inventory does not know this SKU; receive units first",
        )),
        Some(OutcomeCode::UnknownLocation) => Err(invalid(
            "location",
            "the inventory does not know this location",
        )),
        _ => Err(Problem::new(ProblemType::CommandRefused)
            .detail("the inventory refused the change; check the quantity")
            .into()),
    }
}

/// Returns the stock after a change. `warnings` names a SKU that neither the inventory nor the
/// catalog knew.
async fn show_now(desk: &Desk, sku: &Sku, is_new: bool) -> Answer {
    let stock = desk.stock_after_change(sku).await?;
    let mut answer = serde_json::to_value(&stock).unwrap_or_default();
    if is_new {
        let names = ProductNames {
            skus: BTreeSet::from([sku.to_string()]),
            ..ProductNames::default()
        };
        unknown_names::warn(&desk.documents.catalog, &names, &mut answer).await;
    }
    Ok(private(StatusCode::OK, &answer))
}

/// Adds units that arrived.
///
/// A new SKU can get its product later. `warnings` names it, because it may be misspelt.
#[utoipa::path(post, path = "/admin/v1/stock/receive", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Receipt,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 409, body = Problem)))]
pub(super) async fn receive(
    State(desk): State<Arc<Desk>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Receipt>,
) -> Answer {
    check_scope(&body.sku)?;
    desk.check_location("location", Some(&body.sku), &body.location, body.is_new)
        .await?;
    let Receipt {
        sku,
        location,
        quantity,
        ..
    } = body.clone();
    let command = |id| {
        CommandRequest::Receive(ReceiveRequest {
            id,
            sku,
            location,
            quantity,
        })
    };
    carry_out(&desk, &headers, ("receive", &body.sku, &body), command).await
}

/// Corrects the units on hand.
#[utoipa::path(post, path = "/admin/v1/stock/count", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Count,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 409, body = Problem)))]
pub(super) async fn count(
    State(desk): State<Arc<Desk>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Count>,
) -> Answer {
    check_scope(&body.sku)?;
    desk.check_location("location", Some(&body.sku), &body.location, body.is_new)
        .await?;
    let Count {
        sku,
        location,
        on_hand,
        expected,
        ..
    } = body.clone();
    let command = |id| {
        CommandRequest::Count(CountRequest {
            id,
            sku,
            location,
            on_hand,
            expected,
        })
    };
    carry_out(&desk, &headers, ("count", &body.sku, &body), command).await
}

/// Sets the units on hand of up to 1,000 SKUs at one location, for example after an import.
#[utoipa::path(post, path = "/admin/v1/stock/counts", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Counts,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 422, body = Problem)))]
pub(super) async fn count_many(
    State(desk): State<Arc<Desk>>,
    headers: HeaderMap,
    StrictJson(Counts {
        location,
        on_hand,
        expected,
        reason,
        is_new,
    }): StrictJson<Counts, MAX_COUNTS_BYTES>,
) -> Answer {
    let key = required_key(&headers)?;
    check_reason(reason.as_deref())?;
    if on_hand.len() > MAX_COUNTS || on_hand.keys().any(is_redemption) {
        return Err(invalid(
            "on_hand",
            "name at most 1,000 SKUs; coupons and gift cards have their own pages",
        ));
    }
    on_hand.keys().try_for_each(check_scope)?;
    if on_hand.is_empty() {
        return Ok(private(StatusCode::OK, &json!({"counted": 0})));
    }
    desk.check_location("location", None, &location, is_new)
        .await?;
    let ids: Vec<_> = on_hand
        .keys()
        .map(|sku| command_id(&key, &format!("counts {sku}")))
        .collect();
    let command = |(id, (sku, units)): (&Uuid, (&Sku, &u32))| {
        let expected = expected.get(sku).copied().map(u64::from);
        let sku = sku.clone();
        let location = location.clone();
        let on_hand = u64::from(*units);
        CommandRequest::Count(CountRequest {
            id: CommandId::new(*id),
            sku,
            location,
            on_hand,
            expected,
        })
    };
    let batch = BatchRequest {
        commands: ids.iter().zip(&on_hand).map(command).collect(),
    };
    let outcomes = desk
        .inventory
        .batch(&background_context(), &batch)
        .await
        .map_err(inventory_refused)?;
    let done: Vec<_> = outcomes
        .iter()
        .filter(|outcome| outcome.outcome == OutcomeCode::Ok)
        .map(|outcome| outcome.id)
        .collect();
    if !done.is_empty() {
        let content =
            json!({"kind": "count", "skus": done.len(), "location": location, "reason": reason});
        record(&desk, &done, location.as_str(), &content).await?;
        desk.follow_counts(&Vec::from_iter(on_hand.keys())).await;
    }
    let wanted: HashMap<Uuid, u64> = ids
        .iter()
        .copied()
        .zip(on_hand.values().map(|units| u64::from(*units)))
        .collect();
    // Somebody who repeats a form after a refusal has set the other numbers before.
    let has_number = |outcome: &Outcome| {
        let present = outcome.lines.first().and_then(|line| line.available);
        outcome.outcome == OutcomeCode::StaleCount
            && present.is_some()
            && present == wanted.get(&outcome.id).copied()
    };
    let refused: BTreeMap<Uuid, OutcomeCode> = outcomes
        .iter()
        .filter(|outcome| outcome.outcome != OutcomeCode::Ok && !has_number(outcome))
        .map(|outcome| (outcome.id, outcome.outcome))
        .collect();
    if !refused.is_empty() {
        let detail = format!(
            "the inventory refused {} of {} counts; send them again with a fresh key",
            refused.len(),
            on_hand.len()
        );
        let problem = Problem::new(ProblemType::CommandRefused).detail(detail);
        let problem = ids
            .iter()
            .zip(on_hand.keys())
            .fold(problem, |problem, (id, sku)| {
                let reason = match refused.get(id) {
                    None => return problem,
                    Some(OutcomeCode::StaleCount) => {
                        "units were sold or received since you saw the number; load the page again"
                    }
                    Some(_) => "the inventory refused this number",
                };
                problem.invalid_param(format!("on_hand.{sku}"), reason)
            });
        return Err(problem.into());
    }
    Ok(private(StatusCode::OK, &json!({"counted": on_hand.len()})))
}

/// Moves units to another location.
#[utoipa::path(post, path = "/admin/v1/stock/move", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Transfer,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 409, body = Problem)))]
pub(super) async fn move_units(
    State(desk): State<Arc<Desk>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Transfer>,
) -> Answer {
    check_scope(&body.sku)?;
    desk.check_location("to", Some(&body.sku), &body.to, body.is_new)
        .await?;
    let Transfer {
        sku,
        location,
        to,
        quantity,
        ..
    } = body.clone();
    let command = |id| {
        CommandRequest::Move(MoveRequest {
            id,
            sku,
            location,
            to,
            quantity,
        })
    };
    carry_out(&desk, &headers, ("move", &body.sku, &body), command).await
}
