//! Repeats in a restored inventory what orders and gift cards have added to it since.

use inventory_api::{InventoryClient, ReceiveRequest};
use sqlx::{PgConnection, types::Json};
use storefront_service::background_context;
use storefront_types::Quantity;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{EffectBody, gift_cards::Balances, receipt_id};

/// Rows of one query.
const BATCH_SIZE: i64 = 1_000;

/// The job `effects` does them again, and reports a refusal. Moves and write-offs need their sales first.
const REOPEN: &str = "update order_effect set done_at = null, next_attempt_at = now() where kind = 'restock' and done_at >= $1";

/// Gives the inventory the balances of new gift cards, and the restocks. Later orders may have spent
/// them. Safe to repeat.
pub async fn credit_again_since(
    sql: &mut PgConnection,
    balances: Balances<'_>,
    since: OffsetDateTime,
) -> anyhow::Result<()> {
    let cards = sqlx::query_scalar::<_, String>(
        "update gift_card set is_active = false where created_at >= $1 returning id",
    );
    for card in cards.bind(since).fetch_all(&mut *sql).await? {
        balances.activate(&card).await?;
    }
    let mut after = Uuid::nil();
    loop {
        let restocks = sqlx::query_as::<_, (Uuid, Json<EffectBody>)>(
            "select id, body from order_effect where kind = 'restock' and (done_at is null or done_at >= $1) and id > $2 order by id limit $3",
        );
        let restocks = restocks.bind(since).bind(after).bind(BATCH_SIZE);
        let restocks = restocks.fetch_all(&mut *sql).await?;
        let Some((last, _)) = restocks.last() else {
            break;
        };
        after = *last;
        for (effect, Json(body)) in restocks {
            receive(balances.inventory, effect, body).await?;
        }
    }
    sqlx::query(REOPEN).bind(since).execute(sql).await?;
    Ok(())
}

async fn receive(
    inventory: &InventoryClient,
    effect: Uuid,
    body: EffectBody,
) -> anyhow::Result<()> {
    let EffectBody::Restock {
        sku,
        plan: Some(plan),
        ..
    } = body
    else {
        return Ok(());
    };
    for (nth, (location, units)) in plan.parts.iter().enumerate() {
        let request = ReceiveRequest {
            id: receipt_id(effect, nth, &plan),
            sku: sku.clone(),
            location: location.clone(),
            quantity: Quantity::new(*units)?,
        };
        inventory.receive(&background_context(), &request).await?;
    }
    Ok(())
}

/// Withholds the balances of blocked and refunded cards again. Call it after the sales, which have spent
/// from these cards before they were blocked.
pub async fn withhold_again_since(
    sql: &mut PgConnection,
    balances: Balances<'_>,
    since: OffsetDateTime,
) -> anyhow::Result<()> {
    let cards = sqlx::query_scalar::<_, String>(
        "update gift_card set due_at = now() where adjusted_at >= $1 returning id",
    );
    for card in cards.bind(since).fetch_all(sql).await? {
        balances.reconcile(&card).await?;
    }
    Ok(())
}
