//! Brings PostgreSQL up to the stock commands that the inventory has executed since a checkpoint.

use inventory_api::{Consistency, InventoryClient, Movement, MovementKind, SkuMovement};
use orders_db::{Connections, within};
use orders_pricing::{Id, gift_card_of};
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::Sku;
use time::OffsetDateTime;

use crate::{
    gift_cards::{self, withheld},
    recovery::coupon_use::recount_if_limit_changed,
    store_credit,
};

/// Only the ids of restocks and deliveries have a time. See [`crate::recovery::lost_restocks`].
const KEEP_RECEIPTS: &str = "
    insert into uncertain_receipt (id, sku, location, units, at)
    select (movement ->> 'id')::uuid, sku, movement #>> '{changes,0,location}', (movement #>> '{changes,0,on_hand}')::bigint,
        (movement ->> 'at')::timestamptz
    from jsonb_to_recordset($1) as item (sku text, movement jsonb)
    where movement ->> 'kind' = 'received' and substr(movement ->> 'id', 15, 1) = '7'
    on conflict do nothing";

/// Nobody repeats a lost change after that long.
const FORGET_RECEIPTS: &str =
    "delete from uncertain_receipt where order_id is null and at < now() - interval '1 year'";

/// The id of a delivery's receipt ends like that of the delivery.
const RECEIVE_DELIVERIES: &str = "
    with found as (
        insert into incoming_receipt (command, delivery_id, command_key, request, sku, location, units, settled, answered_at)
        select lost.id, delivery.id, lost.id::text, '{}', lost.sku, lost.location, units, least(units, quantity), at
        from uncertain_receipt lost join incoming_delivery delivery using (sku)
        where at >= $1 and state = 'expected' and right(lost.id::text, 8) = right(delivery.id::text, 8)
        on conflict do nothing returning delivery_id, units
    )
    update incoming_delivery
    set quantity = greatest(quantity - units, 0), received = received + units, version = version + 1,
        state = case when units >= quantity then 'received' else state end
    from (select delivery_id, sum(units)::bigint as units from found group by 1) sums where id = delivery_id";

/// Safe to repeat. `since` is on the inventory's clock, and `lost_since` on PostgreSQL's. Without a known
/// loss, the last second may still be lost.
pub(super) async fn follow(
    sql: &Connections,
    inventory: &InventoryClient,
    since: OffsetDateTime,
    lost_since: Option<OffsetDateTime>,
) -> anyhow::Result<()> {
    let context = background_context();
    let mut cursor = None;
    loop {
        let page = inventory.stock_commands(&context, since, cursor.as_deref());
        let page = page.await?;
        let keep = sqlx::query(KEEP_RECEIPTS).bind(Json(&page.items));
        within(keep.execute(sql)).await?;
        for SkuMovement { sku, movement } in &page.items {
            recount_if_limit_changed(sql, (sku, movement), lost_since).await?;
            match (gift_card_of(sku), movement.kind) {
                (Some(card), MovementKind::Received) => restore_card(sql, card, movement).await?,
                (Some(card), MovementKind::Adjusted) if lost_since.is_some() => {
                    restore_block(sql, inventory, card, sku).await?;
                }
                _ => {}
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    within(sqlx::query(RECEIVE_DELIVERIES).bind(since).execute(sql)).await?;
    within(sqlx::query(FORGET_RECEIPTS).execute(sql)).await?;
    Ok(())
}

async fn restore_card(sql: &Connections, card: &str, receipt: &Movement) -> anyhow::Result<()> {
    let amount: i64 = receipt.changes.iter().map(|change| change.on_hand).sum();
    let Some(currency) = gift_cards::currency_in(receipt.id, card) else {
        return store_credit::restore(sql, card, (receipt.id, receipt.at), amount).await;
    };
    let insert = sqlx::query(
        "insert into gift_card (id, currency, amount, created_at, command, is_active) values ($1, $2, $3, $4, $5, true)
         on conflict do nothing",
    );
    let insert = insert.bind(card).bind(currency.as_str()).bind(amount);
    within(insert.bind(receipt.at).bind(receipt.id).execute(sql)).await?;
    Ok(())
}

/// Blocks a card that was blocked or refunded in the lost time. One that was unblocked in it is blocked
/// again, so it loses its balance.
async fn restore_block(
    sql: &Connections,
    inventory: &InventoryClient,
    card: &str,
    sku: &Sku,
) -> anyhow::Result<()> {
    let context = background_context();
    let stock = inventory.stock(&context, sku, Consistency::Linearizable);
    let withheld = stock.await?.as_ref().map_or(0, withheld);
    let is_unexplained = sqlx::query(
        "select from gift_card where id = $1 and adjustment is null and greatest(refunded, claimed) < $2",
    );
    let is_unexplained = is_unexplained.bind(card).bind(withheld);
    if within(is_unexplained.fetch_optional(sql)).await?.is_some() {
        gift_cards::set_blocked(sql, &Id::try_from(card.to_owned())?, true).await?;
    }
    let due = sqlx::query("update gift_card set due_at = now() where id = $1");
    within(due.bind(card).execute(sql)).await?;
    Ok(())
}
