//! Staff receive, count and transfer stock. The inventory trusts `orders`, so permissions are
//! checked here.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use axum::extract::State;
use catalog_api::ProductNames;
use http::{HeaderMap, StatusCode};
use inventory_api::{
    BatchRequest, CommandRequest, Consistency, CountRequest, MoveRequest, Outcome, OutcomeCode,
    ReceiveRequest,
};
use orders_api::messages;
use orders_db::{DatabaseError, within};
use orders_http::{Answer, calling_seller, failed, inventory_refused, required_key, unknown_names};
use orders_pricing::is_redemption;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use storefront_service::{
    ProblemResponse, StrictJson, audit::record_change, background_context, invalid_field, private,
};
use storefront_types::{
    CommandId, IdempotencyKey, LocationId, Message, Problem, ProblemType, Quantity, SellerId, Sku,
};
use texts::clean;
use utoipa::ToSchema;
use uuid::Uuid;

use super::levels::is_in_scope;
use crate::{app::App, history::record_author};

/// SKUs of one count. The inventory accepts slightly more commands at once.
const MAX_COUNTS: usize = 1_000;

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

#[expect(
    clippy::needless_pass_by_value,
    reason = "map_err passes the error by value"
)]
fn unrecorded(error: DatabaseError) -> ProblemResponse {
    failed(&error, messages::stock_author_not_saved())
}

fn check_scope(sku: &Sku) -> Result<(), ProblemResponse> {
    if is_in_scope(sku) {
        return Ok(());
    }
    let prefix = calling_seller().as_ref().map(SellerId::sku_prefix);
    let detail = messages::foreign_sku(sku, prefix.unwrap_or_default());
    Err(Problem::new(ProblemType::NotFound).detail(detail).into())
}

/// The same request always gets the same id, so the inventory executes it once.
pub(crate) fn command_id(key: &IdempotencyKey, name: &str) -> Uuid {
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
        Err(invalid_field("reason", messages::too_long(500)))
    }
}

/// Records who sent commands, and adds one entry to the log of changes.
async fn record(
    app: &App,
    ids: &[Uuid],
    object: &str,
    content: &Value,
) -> Result<(), ProblemResponse> {
    // Not in a transaction around the commands: an open one holds back the events of all orders.
    let record = within(async {
        let mut sql = app.sql.acquire().await?;
        record_author(&mut sql, ids, content["reason"].as_str()).await?;
        record_change(&mut sql, ("stock", object), None, Some((0, content))).await
    });
    record.await.map_err(unrecorded)
}

/// Sends a command to the inventory, and records who sent it.
async fn carry_out<T: Serialize>(
    app: &App,
    headers: &HeaderMap,
    (name, sku, content): (&str, &Sku, &T),
    command: impl FnOnce(CommandId) -> CommandRequest,
) -> Answer {
    let key = required_key(headers)?;
    if is_redemption(sku) {
        return Err(invalid_field("sku", messages::redemption_sku()));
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
    let before = app.inventory.stock(&context, sku, Consistency::Local);
    let is_new = matches!(before.await, Ok(None));
    let outcome = app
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
        record(app, &[id], sku.as_str(), &content).await?;
    }
    let conflict = |detail: Message| {
        Err(Problem::new(ProblemType::InsufficientStock)
            .detail(detail)
            .into())
    };
    match outcome.map(|outcome| outcome.outcome) {
        Some(OutcomeCode::Ok) => show_now(app, sku, is_new).await,
        Some(OutcomeCode::InsufficientStock) => conflict(messages::insufficient_free_units()),
        Some(OutcomeCode::StaleCount) => conflict(messages::stale_count()),
        Some(OutcomeCode::ConflictingDuplicate) => {
            let detail = messages::idempotency_key_reused();
            Err(Problem::new(ProblemType::IdempotencyKeyReused)
                .detail(detail)
                .into())
        }
        Some(OutcomeCode::UnknownSku) => {
            Err(invalid_field("sku", messages::sku_not_in_inventory()))
        }
        Some(OutcomeCode::UnknownLocation) => Err(invalid_field(
            "location",
            messages::location_not_in_inventory(),
        )),
        _ => Err(Problem::new(ProblemType::CommandRefused)
            .detail(messages::stock_change_refused())
            .into()),
    }
}

/// Returns the stock after a change. `warnings` names a SKU that neither the inventory nor the
/// catalog knew.
async fn show_now(app: &App, sku: &Sku, is_new: bool) -> Answer {
    let stock = app.stock_after_change(sku).await?;
    let mut answer = serde_json::to_value(&stock).unwrap_or_default();
    if is_new {
        let names = ProductNames {
            skus: BTreeSet::from([sku.to_string()]),
            ..ProductNames::default()
        };
        unknown_names::warn(&app.catalog, &names, &mut answer).await;
    }
    Ok(private(StatusCode::OK, &answer))
}

/// Adds units that arrived.
///
/// A new SKU can get its product later. `warnings` names it, because it may be misspelt.
#[utoipa::path(post, path = "/admin/v1/stock/receive", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Receipt,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 409, body = Problem)))]
pub(crate) async fn receive(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Receipt>,
) -> Answer {
    check_scope(&body.sku)?;
    app.check_location("location", Some(&body.sku), &body.location, body.is_new)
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
    carry_out(&app, &headers, ("receive", &body.sku, &body), command).await
}

/// Corrects the units on hand.
#[utoipa::path(post, path = "/admin/v1/stock/count", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Count,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 409, body = Problem)))]
pub(super) async fn count(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Count>,
) -> Answer {
    check_scope(&body.sku)?;
    app.check_location("location", Some(&body.sku), &body.location, body.is_new)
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
    carry_out(&app, &headers, ("count", &body.sku, &body), command).await
}

/// Sets the units on hand of up to 1,000 SKUs at one location, for example after an import.
#[utoipa::path(post, path = "/admin/v1/stock/counts", extensions(("x-permission" = json!("stock")), ("x-seller" = json!(true))), request_body = Counts,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)), responses((status = 200, body = Object), (status = 422, body = Problem)))]
pub(crate) async fn count_many(
    State(app): State<Arc<App>>,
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
        return Err(invalid_field(
            "on_hand",
            messages::invalid_count_skus(messages::Grouped(MAX_COUNTS)),
        ));
    }
    on_hand.keys().try_for_each(check_scope)?;
    if on_hand.is_empty() {
        return Ok(private(StatusCode::OK, &json!({"counted": 0})));
    }
    app.check_location("location", None, &location, is_new)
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
    let outcomes = app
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
        record(&app, &done, location.as_str(), &content).await?;
        app.follow_counts(&Vec::from_iter(on_hand.keys())).await;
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
        let detail = messages::counts_refused(refused.len(), on_hand.len());
        let problem = Problem::new(ProblemType::CommandRefused).detail(detail);
        let problem = ids
            .iter()
            .zip(on_hand.keys())
            .fold(problem, |problem, (id, sku)| {
                let reason = match refused.get(id) {
                    None => return problem,
                    Some(OutcomeCode::StaleCount) => messages::stale_stock(),
                    Some(_) => messages::count_refused(),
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
pub(crate) async fn move_units(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Transfer>,
) -> Answer {
    check_scope(&body.sku)?;
    app.check_location("to", Some(&body.sku), &body.to, body.is_new)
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
    carry_out(&app, &headers, ("move", &body.sku, &body), command).await
}
