//! Where the inventory took the units of orders. It forgets that after two days, but the stock history
//! has a copy.

use std::collections::{BTreeMap, HashMap};

use inventory_api::{ChangeKind, InventoryClient, LevelChange, Reservation};
use orders_db::{Connections, within};
use orders_outbox::UnitsAt;
use orders_pricing::is_redemption;
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::{OrderId, ReservationId, Sku};
use uuid::Uuid;

use crate::RecordError;

/// Orders of one call of [`look_up`].
pub const MAX_ORDERS: usize = 50;

#[derive(Clone, Debug, Default)]
pub struct Origin {
    /// Without coupons and gift cards. Empty if nobody knows them.
    pub lines: Vec<UnitsAt>,
    /// The version of each SKU after the sale. Empty for an older sale.
    pub versions: BTreeMap<Sku, u64>,
}

impl Origin {
    pub fn of(sale: &Reservation) -> Self {
        let goods = sale.lines.iter().filter(|line| !is_redemption(&line.sku));
        let lines = goods.flat_map(|line| {
            line.allocations.iter().map(|part| UnitsAt {
                sku: line.sku.clone(),
                quantity: u32::try_from(part.quantity).unwrap_or(u32::MAX),
                location: part.location.clone(),
            })
        });
        let mut changes = sale.changes.iter();
        let sold =
            changes.find(|one| matches!(one.change, ChangeKind::Purchased | ChangeKind::Confirmed));
        Self {
            lines: lines.collect(),
            versions: sold.map(|sold| sold.versions.clone()).unwrap_or_default(),
        }
    }
}

pub async fn of_order(
    sql: &Connections,
    inventory: &InventoryClient,
    order: OrderId,
) -> Result<Vec<UnitsAt>, RecordError> {
    let known = sqlx::query_scalar("select lines from order_origin where order_id = $1");
    if let Some(Json(lines)) = within(known.bind(order.uuid()).fetch_optional(sql)).await? {
        return Ok(lines);
    }
    let found = look_up(sql, inventory, &[order]).await?.remove(&order);
    Ok(found.unwrap_or_default().lines)
}

/// Finds the origins of up to [`MAX_ORDERS`] orders, and saves those of recorded ones.
pub async fn look_up(
    sql: &Connections,
    inventory: &InventoryClient,
    orders: &[OrderId],
) -> Result<HashMap<OrderId, Origin>, RecordError> {
    let ids: Vec<ReservationId> = orders.iter().map(|id| (*id).into()).collect();
    let sales = inventory.look_up(&background_context(), &ids).await?;
    let origin = |sale: &Reservation| (OrderId::new(sale.id.uuid()), Origin::of(sale));
    let mut origins: HashMap<OrderId, Origin> = sales.iter().map(origin).collect();
    let forgotten = orders.iter().filter(|id| !origins.contains_key(*id));
    let forgotten: Vec<OrderId> = forgotten.copied().collect();
    if !forgotten.is_empty() {
        origins.extend(from_history(sql, &forgotten).await?);
    }
    let (ids, lines): (Vec<Uuid>, Vec<_>) = origins
        .iter()
        .map(|(id, origin)| (id.uuid(), Json(&origin.lines)))
        .unzip();
    // In the order of the ids, so that two of these statements do not wait for each other.
    let save = sqlx::query(
        "insert into order_origin (order_id, lines) select id, lines from unnest($1::uuid[], $2::jsonb[]) as new (id, lines)
         where (select true from shop_order where shop_order.id = new.id limit 1) order by id on conflict do nothing",
    );
    within(save.bind(ids).bind(lines).execute(sql)).await?;
    Ok(origins)
}

async fn from_history(
    sql: &Connections,
    orders: &[OrderId],
) -> Result<HashMap<OrderId, Origin>, RecordError> {
    let ids: Vec<String> = orders.iter().map(ToString::to_string).collect();
    let sales = sqlx::query_as::<_, (Uuid, String, Json<Vec<LevelChange>>)>(
        "select (movement ->> 'id')::uuid, sku, movement -> 'changes' from stock_movement
         where movement ->> 'id' = any($1) and movement ->> 'kind' in ('purchased', 'confirmed') order by sku",
    );
    let mut origins: HashMap<_, _> = orders.iter().map(|id| (*id, Origin::default())).collect();
    for (id, sku, Json(changes)) in within(sales.bind(ids).fetch_all(sql)).await? {
        let Some(sku) = Sku::parse(&sku).ok().filter(|sku| !is_redemption(sku)) else {
            continue;
        };
        let lines = changes.into_iter().map(|change| UnitsAt {
            sku: sku.clone(),
            quantity: u32::try_from(change.on_hand.unsigned_abs()).unwrap_or(u32::MAX),
            location: change.location,
        });
        origins
            .entry(OrderId::new(id))
            .or_default()
            .lines
            .extend(lines);
    }
    Ok(origins)
}
