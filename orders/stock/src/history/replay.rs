//! Repeats in a restored inventory the stock commands that only the history still has.

use inventory_api::{
    AdjustRequest, BatchRequest, CommandRequest, CorrectRequest, Correction, InventoryClient,
    MAX_BATCH_COMMANDS, MoveRequest, Movement, MovementKind, OutcomeCode, ReceiveRequest,
};
use orders_pricing::is_coupon;
use sqlx::{PgConnection, types::Json};
use storefront_service::background_context;
use storefront_types::{CommandId, Quantity, Sku};
use time::OffsetDateTime;

/// Gift cards and orders repeat their own corrections, and so does the inventory.
const LOST: &str = "
    select sku, movement from stock_movement
    where (movement ->> 'at')::timestamptz > $1 and movement ->> 'kind' in ('received', 'adjusted', 'counted', 'moved')
        and (movement ->> 'kind' = 'received' or sku like 'coupon:%' or exists (select from stock_command where id = (movement ->> 'id')::uuid))
    order by sku, version";

/// The stock commands after the snapshot of a restored inventory. They keep their ids, so each runs once.
pub struct LostCommands {
    after: OffsetDateTime,
    credits: Vec<CommandRequest>,
    debits: Vec<CommandRequest>,
}

impl LostCommands {
    pub async fn read(sql: &mut PgConnection, after: OffsetDateTime) -> anyhow::Result<Self> {
        let mut lost = Self {
            after,
            credits: Vec::new(),
            debits: Vec::new(),
        };
        let rows = sqlx::query_as::<_, (String, Json<Movement>)>(LOST).bind(after);
        for (sku, Json(movement)) in rows.fetch_all(sql).await? {
            lost.add(Sku::parse(&sku)?, &movement)?;
        }
        Ok(lost)
    }

    fn add(&mut self, sku: Sku, movement: &Movement) -> anyhow::Result<()> {
        let id = CommandId::new(movement.id);
        let Some(first) = movement.changes.first() else {
            return Ok(());
        };
        let location = first.location.clone();
        let units = first.on_hand - movement.short.cast_signed();
        let quantity = || anyhow::Ok(Quantity::new(u32::try_from(units.unsigned_abs())?)?);
        let command = match (movement.kind, movement.changes.get(1)) {
            _ if units == 0 => return Ok(()),
            (MovementKind::Received, _) => CommandRequest::Receive(ReceiveRequest {
                id,
                sku,
                location,
                quantity: quantity()?,
            }),
            (MovementKind::Moved, Some(to)) => CommandRequest::Move(MoveRequest {
                id,
                sku,
                location,
                to: to.location.clone(),
                quantity: quantity()?,
            }),
            _ if is_coupon(&sku) => CommandRequest::Adjust(AdjustRequest {
                id,
                sku,
                location,
                quantity: units,
            }),
            _ => CommandRequest::Correct(CorrectRequest {
                id,
                sku,
                location,
                correction: Correction::By { units },
            }),
        };
        match units > 0 || movement.kind == MovementKind::Moved {
            true => self.credits.push(command),
            false => self.debits.push(command),
        }
        Ok(())
    }

    /// Call it before the sales, which may have bought these units.
    pub async fn credit(&self, inventory: &InventoryClient) -> anyhow::Result<()> {
        send(inventory, &self.credits).await
    }

    /// Call it after the sales. The inventory uses the lost versions again, so the history then begins
    /// anew at the snapshot.
    pub async fn debit(
        self,
        sql: &mut PgConnection,
        inventory: &InventoryClient,
    ) -> anyhow::Result<()> {
        send(inventory, &self.debits).await?;
        let forget =
            sqlx::query("delete from stock_movement where (movement ->> 'at')::timestamptz > $1");
        forget.bind(self.after).execute(sql).await?;
        Ok(())
    }
}

async fn send(inventory: &InventoryClient, commands: &[CommandRequest]) -> anyhow::Result<()> {
    for commands in commands.chunks(MAX_BATCH_COMMANDS) {
        let batch = BatchRequest {
            commands: commands.to_vec(),
        };
        let outcomes = inventory.batch(&background_context(), &batch).await?;
        for (command, done) in commands.iter().zip(outcomes) {
            // A duplicate has run in the restored inventory, as its original command.
            if !matches!(
                done.outcome,
                OutcomeCode::Ok | OutcomeCode::ConflictingDuplicate
            ) {
                tracing::warn!(outcome = %done.outcome, ?command, "the inventory refused a lost stock command; count this SKU");
            }
        }
    }
    Ok(())
}
