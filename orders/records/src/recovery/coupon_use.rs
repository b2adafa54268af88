//! Decides whether a cancelled order gives the use of a limited discount back, and which
//! discounts need a recount of their uses after a store has lost writes.

use inventory_api::{Movement, MovementKind};
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::{Id, discount_of_customer_sku};
use sqlx::{PgConnection, types::Json};
use storefront_types::{COUPON_PREFIX, OrderId, Sku};
use time::OffsetDateTime;
use uuid::{Uuid, Version};

use crate::Plan;

/// The `setting_version` of a row of `coupon_stock` that may be wrong about what the inventory has
/// got. No discount has this version, so the row is due.
pub const RECOUNT_VERSION: i64 = -1;

/// For a restored inventory, which may lack the last change of any limit.
pub async fn recount_coupons(sql: &mut PgConnection) -> sqlx::Result<()> {
    let mark = sqlx::query("update coupon_stock set setting_version = $1");
    mark.bind(RECOUNT_VERSION).execute(sql).await.map(drop)
}

/// Asks for a recount if a movement has changed a limit, because PostgreSQL may have lost that.
/// With `lost_since`, a discount that PostgreSQL lacks keeps its uses when staff create it again.
pub(super) async fn recount_if_limit_changed(
    sql: &Connections,
    (sku, movement): (&Sku, &Movement),
    lost_since: Option<OffsetDateTime>,
) -> Result<(), DatabaseError> {
    // The SKUs of customers and drafts have the same prefix, and restocks have a time in their id.
    let discount = sku.as_str().strip_prefix(COUPON_PREFIX);
    let discount = discount.and_then(|id| Id::try_from(id.to_owned()).ok());
    let is_limit = movement.id.get_version() == Some(Version::Random);
    let Some(discount) = discount.filter(|_| is_limit) else {
        return Ok(());
    };
    let mark = sqlx::query(
        "with known as (update coupon_stock set setting_version = $2::bigint where discount_id = $1::text)
         insert into coupon_stock (discount_id, units, setting_version, began_at)
         select $1::text, 0, $2::bigint, $3::timestamptz
         where $3::timestamptz is not null and not exists (select from coupon_stock where discount_id = $1)
         on conflict do nothing",
    );
    let began_at = lost_since.filter(|_| matches!(movement.kind, MovementKind::Received));
    let mark = mark
        .bind(discount.as_str())
        .bind(RECOUNT_VERSION)
        .bind(began_at);
    within(mark.execute(sql)).await.map(drop)
}

/// Gives a restock an empty plan if nobody else may have its uses: the discount is deleted, or it
/// has more uses than its lowered limit. Then the uses count against that surplus.
pub(super) async fn keep_if_not_free(
    sql: &Connections,
    (effect, order): (Uuid, OrderId),
    (sku, uses): (&Sku, u32),
) -> Result<(), DatabaseError> {
    let discount = sku.as_str().strip_prefix(COUPON_PREFIX);
    let Some(discount) = discount.filter(|_| discount_of_customer_sku(sku).is_none()) else {
        return Ok(());
    };
    let nothing = Plan {
        parts: Vec::new(),
        made_at_ms: 0,
    };
    let keep = sqlx::query(
        "with same as (
             select surplus from coupon_stock
             where discount_id = $3 and not is_deleted
                 and not exists (select from shop_order where id = $2 and placed_at < began_at)
             for update
         ), kept as (
             update order_effect set body = jsonb_set(body, '{plan}', $5)
             where id = $1 and jsonb_typeof(body -> 'plan') is distinct from 'object'
                 and not exists (select from same where surplus <= 0)
             returning id
         )
         update coupon_stock set surplus = surplus - $4
         where discount_id = $3 and exists (select from kept) and exists (select from same)",
    );
    let keep = keep
        .bind(effect)
        .bind(order.uuid())
        .bind(discount)
        .bind(i64::from(uses))
        .bind(Json(nothing));
    within(keep.execute(sql)).await.map(drop)
}
