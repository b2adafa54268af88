//! Decides whether a cancelled order gives the use of a limited discount back.

use orders_db::{Connections, DatabaseError, within};
use orders_pricing::discount_of_customer_sku;
use sqlx::types::Json;
use storefront_types::{COUPON_PREFIX, OrderId, Sku};
use uuid::Uuid;

use crate::Plan;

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
