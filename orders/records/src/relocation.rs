//! Moves the sale of an order to other locations.
//!
//! 1. PostgreSQL gets a tentative effect for each SKU.
//! 2. The inventory takes the units at the new locations, so that nobody else can buy them.
//! 3. One transaction changes the order and confirms the effects, unless the recovery has claimed one.
//! 4. The recovery repeats step 2 under the same ids, which tells it what was taken. It then frees the
//!    units of the old locations, or, for an effect that is still tentative, those that were taken.

use inventory_api::{AdjustRequest, ClientError, InventoryClient, OutcomeCode};
use orders_db::{DatabaseError, within};
use sqlx::types::Json;
use storefront_service::background_context;
use storefront_types::{LocationId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{EffectBody, OrderAggregate, Plan, StateStore, StockDetail, receipt_id};

/// The recovery undoes a move that is not confirmed after this time, which outlasts an election.
const TIMEOUT_S: i64 = 10;

#[derive(Debug, thiserror::Error)]
pub enum NotTaken {
    #[error("{location} has only {free} free units of {sku}")]
    TooFew {
        sku: Sku,
        location: LocationId,
        free: u64,
    },
    #[error("the inventory refused the adjustment: {0}; see its ledger")]
    Refused(OutcomeCode),
    #[error(transparent)]
    Inventory(#[from] ClientError),
}

/// The move of one SKU.
#[derive(Debug)]
pub struct Relocation {
    pub effect: Uuid,
    pub(crate) sku: Sku,
    /// See [`crate::places::gains`].
    pub(crate) gains: Vec<(LocationId, i64)>,
    pub(crate) plan: Plan,
}

impl Relocation {
    pub fn new(sku: Sku, gains: Vec<(LocationId, i64)>) -> Self {
        let now_s = OffsetDateTime::now_utc().unix_timestamp();
        let plan = Plan {
            parts: Vec::new(),
            made_at_ms: now_s.unsigned_abs() * 1_000,
        };
        Self {
            effect: Uuid::new_v4(),
            sku,
            gains,
            plan,
        }
    }

    /// Takes all units at the new locations. Call [`StateStore::begin_move`] first.
    pub async fn take(&self, inventory: &InventoryClient) -> Result<(), NotTaken> {
        for (nth, (location, gain)) in self.gains.iter().enumerate() {
            let taken = self.take_free(inventory, nth).await?;
            if gain + taken < 0 {
                return Err(NotTaken::TooFew {
                    sku: self.sku.clone(),
                    location: location.clone(),
                    free: taken.unsigned_abs(),
                });
            }
        }
        orders_db::fault::after("take");
        Ok(())
    }

    /// Returns the units that the `nth` location has lost. Unlike a reservation, an adjustment also
    /// gets units that are kept back for a shortfall, which is why many orders move.
    async fn take_free(&self, inventory: &InventoryClient, nth: usize) -> Result<i64, NotTaken> {
        let (location, gain) = &self.gains[nth];
        if *gain > 0 {
            return Ok(0);
        }
        let request = AdjustRequest {
            // The lower numbers belong to the corrections.
            id: receipt_id(self.effect, self.gains.len() + nth, &self.plan),
            sku: self.sku.clone(),
            location: location.clone(),
            quantity: *gain,
        };
        let outcome = inventory.adjust(&background_context(), &request).await?;
        match outcome.outcome {
            OutcomeCode::Ok => {
                let fewer = outcome.lines.first().and_then(|line| line.available);
                Ok(fewer.map_or(-gain, u64::cast_signed))
            }
            OutcomeCode::UnknownSku | OutcomeCode::UnknownLocation => Ok(0),
            code => Err(NotTaken::Refused(code)),
        }
    }

    /// What each location must still gain to complete the move, or to undo a tentative one.
    pub(crate) async fn outstanding(
        &self,
        inventory: &InventoryClient,
        is_tentative: bool,
    ) -> Result<Vec<(LocationId, i64)>, NotTaken> {
        let mut outstanding = Vec::new();
        for (nth, (location, gain)) in self.gains.iter().enumerate() {
            let due = if is_tentative { 0 } else { *gain };
            outstanding.push((
                location.clone(),
                due + self.take_free(inventory, nth).await?,
            ));
        }
        Ok(outstanding)
    }
}

impl StateStore {
    /// Saves the tentative effect.
    pub async fn begin_move(
        &self,
        order: &OrderAggregate,
        relocation: &Relocation,
    ) -> Result<(), DatabaseError> {
        let body = EffectBody::Restock {
            sku: relocation.sku.clone(),
            quantity: 0,
            location: None,
            plan: Some(relocation.plan.clone()),
            detail: StockDetail {
                gains: relocation.gains.clone(),
                is_tentative: true,
                ..StockDetail::default()
            },
        };
        let insert = sqlx::query(
            "insert into order_effect (id, order_id, version, kind, body, next_attempt_at)
             values ($1, $2, $3, $4, $5, now() + $6::bigint * interval '1 second')",
        );
        let insert = insert
            .bind(relocation.effect)
            .bind(order.id.uuid())
            .bind(order.state.version + 1)
            .bind(body.kind())
            .bind(Json(body))
            .bind(TIMEOUT_S);
        within(insert.execute(&self.sql)).await.map(drop)
    }

    /// Lets the recovery complete or undo a move without waiting for the timeout.
    pub async fn end_move(&self, effects: &[Uuid]) {
        let update = sqlx::query(
            "update order_effect set next_attempt_at = now() where id = any($1) and attempts = 0",
        );
        match within(update.bind(effects).execute(&self.sql)).await {
            Ok(_) => self.wanted.notify_one(),
            Err(error) => tracing::info!(%error, "the units of a move become free later"),
        }
    }
}
