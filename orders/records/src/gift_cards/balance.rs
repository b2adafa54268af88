//! Makes a card's balance in the inventory follow PostgreSQL.
//!
//! Any region can spend what the inventory has, also one that never hears of a block. So the shop
//! withholds the balance of a blocked or refunded card: it adjusts the stock down. Nothing else
//! adjusts a card, so the inventory's totals say how much is withheld.

use anyhow::{Context, bail, ensure};
use inventory_api::{
    AdjustRequest, BatchRequest, CommandRequest, Consistency, InventoryClient, MovementKind,
    OutcomeCode, ReceiveRequest, Stock,
};
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::{Id, gift_card_sku, virtual_location};
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::{CommandId, MAX_PAGE_LIMIT, Quantity, ReservationId, Sku};
use uuid::Uuid;

use crate::{EffectBody, receipt_id};

/// Steps of one call. A blocked card with a hold needs seven, and each change that another instance
/// makes at the same time costs one more.
const MAX_STEPS: usize = 20;

#[derive(Clone, Copy)]
pub struct Balances<'a> {
    pub sql: &'a Connections,
    pub inventory: &'a InventoryClient,
}

#[derive(sqlx::FromRow)]
struct Row {
    /// Changes with each write, so a decision from an outdated row is never stored.
    row_version: String,
    is_active: bool,
    is_blocked: bool,
    refunded: i64,
    /// 0 after the claim has expired.
    claimed: i64,
    adjustment: Option<Uuid>,
    adjustment_units: i64,
}

/// The minor units that the shop has taken out of a card's stock.
pub fn withheld(stock: &Stock) -> i64 {
    (-stock.totals.adjusted).max(0)
}

fn sku_of(card: &str) -> anyhow::Result<Sku> {
    gift_card_sku(&Id::try_from(card.to_owned())?).context("no SKU")
}

impl Balances<'_> {
    /// Gives the inventory the first balance of a card. Safe to repeat.
    pub async fn activate(self, card: &str) -> anyhow::Result<()> {
        let issued = sqlx::query_as::<_, (Uuid, i64)>(
            "select command, amount from gift_card where id = $1 and not is_active",
        );
        let Some((command, amount)) = within(issued.bind(card).fetch_optional(self.sql)).await?
        else {
            return Ok(());
        };
        let request = ReceiveRequest {
            id: CommandId::new(command),
            sku: sku_of(card)?,
            location: virtual_location().context("no location")?,
            quantity: Quantity::new(u32::try_from(amount)?)?,
        };
        let context = background_context();
        // The inventory forgets commands, and PostgreSQL may have lost that it sent this one.
        let stock = self
            .inventory
            .stock(&context, &request.sku, Consistency::Linearizable);
        let received = stock.await?.map_or(0, |stock| stock.totals.received);
        if received < amount.unsigned_abs() {
            let outcome = self.inventory.receive(&context, &request).await?.outcome;
            ensure!(
                outcome == OutcomeCode::Ok,
                "the inventory refused the first balance: {outcome}"
            );
        }
        let done = sqlx::query("update gift_card set is_active = true where id = $1");
        within(done.bind(card).execute(self.sql)).await?;
        Ok(())
    }

    /// Withholds what is refunded or claimed, as far as the card has it, and gives the rest back.
    /// Afterwards, a blocked card has no stock and no hold. Any number of instances may do this at
    /// the same time.
    pub async fn reconcile(self, card: &str) -> anyhow::Result<()> {
        self.withhold_refunds(card).await?;
        let sku = sku_of(card)?;
        let context = background_context();
        for _ in 0..MAX_STEPS {
            let Some(row) = self.read(card).await? else {
                return Ok(());
            };
            if !row.is_active {
                self.activate(card).await?;
                continue;
            }
            if let Some(command) = row.adjustment {
                self.adjust(card, command, row.adjustment_units).await?;
                continue;
            }
            let stock = self
                .inventory
                .stock(&context, &sku, Consistency::Linearizable);
            let stock = stock.await?.context("the inventory lacks the card")?;
            let wanted = match row.is_blocked {
                true => i64::MAX,
                false => row.refunded.max(row.claimed),
            };
            let units = (withheld(&stock) - wanted).max(-stock.available().cast_signed());
            if units > 0 {
                // PostgreSQL may have lost the reason why this is withheld.
                let is_compared =
                    sqlx::query_scalar::<_, bool>("select is_compared_with_inventory()");
                ensure!(
                    within(is_compared.fetch_one(self.sql)).await?,
                    "the balance waits until the orders are compared with the inventory"
                );
            }
            if units == 0 && row.is_blocked && stock.reserved() > 0 {
                self.release_holds(&sku).await?;
            } else if self.plan(card, &row, &stock, units).await? && units == 0 {
                return Ok(());
            }
        }
        bail!("the balance keeps changing; the shop tries again")
    }

    /// Receives the planned refunds onto a blocked card, and withholds each in the same commit of the
    /// inventory. The refund's own receipt is then a replay, and reports a refusal.
    ///
    /// A refund calls this after storing its plan, and a block after storing itself. So at least one
    /// of them sees the other.
    pub(crate) async fn withhold_refunds(self, card: &str) -> anyhow::Result<()> {
        let sku = sku_of(card)?;
        let pending = sqlx::query_as::<_, (Uuid, Json<EffectBody>)>(
            "select id, body from order_effect where done_at is null and kind = 'restock' and body ->> 'sku' = $1
                 and exists (select from setting where setting.kind = 'blocked_card' and setting.id = $2)",
        );
        let pending = within(pending.bind(sku.as_str()).bind(card).fetch_all(self.sql)).await?;
        let context = background_context();
        for (effect, Json(body)) in pending {
            let EffectBody::Restock {
                plan: Some(plan), ..
            } = body
            else {
                continue;
            };
            // After a restore of the inventory, the shop finds the card by this time.
            let note = sqlx::query("update gift_card set adjusted_at = now() where id = $1");
            within(note.bind(card).execute(self.sql)).await?;
            for (nth, (location, units)) in plan.parts.iter().enumerate() {
                let commands = vec![
                    CommandRequest::Receive(ReceiveRequest {
                        id: receipt_id(effect, nth, &plan),
                        sku: sku.clone(),
                        location: location.clone(),
                        quantity: Quantity::new(*units)?,
                    }),
                    CommandRequest::Adjust(AdjustRequest {
                        id: receipt_id(effect, plan.parts.len() + nth, &plan),
                        sku: sku.clone(),
                        location: location.clone(),
                        quantity: -i64::from(*units),
                    }),
                ];
                let batch = BatchRequest { commands };
                self.inventory.batch(&context, &batch).await?;
            }
        }
        Ok(())
    }

    /// Call this after a refund's receipts. Its card may have been unblocked while they were withheld.
    pub(crate) async fn reconcile_soon(self, card: &str) -> Result<(), DatabaseError> {
        let due = sqlx::query(
            "update gift_card set due_at = now() where id = $1 and adjusted_at is not null",
        );
        within(due.bind(card).execute(self.sql)).await.map(drop)
    }

    async fn read(self, card: &str) -> anyhow::Result<Option<Row>> {
        let row = sqlx::query_as(
            "select xmin::text as row_version, is_active, refunded, adjustment, adjustment_units,
                 case when claimed_until > now() then claimed else 0 end as claimed,
                 exists (select from setting where kind = 'blocked_card' and setting.id = gift_card.id) as is_blocked
             from gift_card where id = $1",
        );
        Ok(within(row.bind(card).fetch_optional(self.sql)).await?)
    }

    /// Stores the next adjustment, or that none is due. `false`: the row has changed.
    async fn plan(self, card: &str, row: &Row, stock: &Stock, units: i64) -> anyhow::Result<bool> {
        // A refund relies on `withheld`. So it falls before an adjustment, and rises after it.
        let plan = sqlx::query(
            "update gift_card set withheld = $3, adjustment = $4::uuid, adjustment_units = $5,
                 adjusted_at = case when $4 is null then adjusted_at else now() end,
                 due_at = case when $4 is not null then now() when $6 then claimed_until end
             where id = $1 and xmin::text = $2",
        );
        let plan = plan
            .bind(card)
            .bind(&row.row_version)
            .bind(withheld(stock) - units.max(0))
            .bind((units != 0).then(Uuid::now_v7))
            .bind(units)
            .bind(row.claimed > 0);
        Ok(within(plan.execute(self.sql)).await?.rows_affected() == 1)
    }

    async fn adjust(self, card: &str, command: Uuid, units: i64) -> anyhow::Result<()> {
        let request = AdjustRequest {
            id: CommandId::new(command),
            sku: sku_of(card)?,
            location: virtual_location().context("no location")?,
            quantity: units,
        };
        let context = background_context();
        let outcome = self.inventory.adjust(&context, &request).await?.outcome;
        // An old id can never run again, and the totals show whether it has.
        ensure!(
            matches!(outcome, OutcomeCode::Ok | OutcomeCode::IdTooOld),
            "the inventory refused adjustment {command}: {outcome}"
        );
        orders_db::fault::after("withhold");
        let done =
            sqlx::query("update gift_card set adjustment = null where id = $1 and adjustment = $2");
        within(done.bind(card).bind(command).execute(self.sql)).await?;
        Ok(())
    }

    /// Ends the checkouts that wait on the payment page with this card.
    async fn release_holds(self, sku: &Sku) -> anyhow::Result<()> {
        let context = background_context();
        let last = MAX_PAGE_LIMIT;
        let page = self
            .inventory
            .ledger(&context, sku, last.into(), last, None);
        let movements = page.await?.map(|page| page.items).unwrap_or_default();
        let mut holds = Vec::new();
        for movement in movements {
            match movement.kind {
                MovementKind::Reserved => holds.push(movement.id),
                _ => holds.retain(|id| *id != movement.id),
            }
        }
        for id in holds {
            // The inventory refuses this for a hold that has just become an order.
            let id = ReservationId::new(id);
            self.inventory.release(&context, id).await?;
        }
        Ok(())
    }
}
