//! Records accepted orders that PostgreSQL lacks, and acknowledges them to the inventory.

use std::time::Duration;

use inventory_api::{InventoryClient, Reservation, ReservationState};
use orders_db::DatabaseError;
use serde::Serialize;
use storefront_service::{
    background_context,
    jobs::{Job, note_work, skip_failed},
};
use storefront_types::{CallContext, OrderId, ReservationId};

use super::claims::Claims;
use crate::{AcceptedOrder, NewOrder, OrderStore, RecordError};

/// Pause between two passes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Reservations of one page.
const PAGE: u32 = 200;

/// The result of a pass.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Pass {
    recorded: u64,
    /// Confirmed reservations that no checkout made, or that PostgreSQL refuses.
    pub foreign: u64,
    /// Orders that another instance works on.
    #[serde(skip)]
    claimed_elsewhere: u64,
}

/// Instances share a backlog: each works on orders that no other instance has claimed.
#[derive(Clone)]
pub struct OrderRecovery {
    pub store: OrderStore,
    pub inventory: InventoryClient,
    /// `None` for a pass by hand, which works on all orders.
    pub claims: Option<Claims>,
}

impl OrderRecovery {
    /// Never ends.
    pub async fn run(mut self, older_than_ms: u64, job: Job) {
        loop {
            job.pause(POLL_INTERVAL).await;
            if let Some(pass) = job.note(self.pass(older_than_ms).await)
                && pass.recorded > 0
            {
                note_work();
                tracing::info!(orders = pass.recorded, "recorded accepted orders");
            }
        }
    }

    pub async fn pass(&mut self, older_than_ms: u64) -> anyhow::Result<Pass> {
        let context = background_context();
        let mut total = Pass::default();
        let mut cursor = None;
        loop {
            let page = self
                .inventory
                .unacknowledged(&context, older_than_ms, PAGE, cursor.as_deref())
                .await?;
            let done = self.record_page(page.items).await;
            if let Some(claims) = &mut self.claims {
                claims.release().await?;
            }
            let done = done?;
            total.recorded += done.recorded;
            total.foreign += done.foreign;
            total.claimed_elsewhere += done.claimed_elsewhere;
            cursor = page.next_cursor;
            if cursor.is_none() {
                // Otherwise some foreign reservations may be among those that another instance
                // claimed.
                if total.claimed_elsewhere == 0 {
                    metrics::gauge!("orders_foreign_reservations").set(total.foreign as f64);
                }
                metrics::counter!("orders_reconciled_total").increment(total.recorded);
                return Ok(total);
            }
        }
    }

    async fn record_page(&mut self, mut page: Vec<Reservation>) -> anyhow::Result<Pass> {
        let all = page.len();
        if let Some(claims) = &mut self.claims
            && !page.is_empty()
        {
            let ids: Vec<ReservationId> = page.iter().map(|reservation| reservation.id).collect();
            let mut claimed = claims.claim(&ids).await?.into_iter();
            page.retain(|_| claimed.next().unwrap_or(false));
        }
        // At the same time, because the store joins them into few transactions.
        let results = futures_util::future::join_all(
            page.iter()
                .map(|reservation| record(&self.store, reservation)),
        )
        .await;
        let mut recorded: Vec<ReservationId> = Vec::new();
        for (reservation, is_recorded) in page.iter().zip(results) {
            if is_recorded? {
                recorded.push(reservation.id);
            }
        }
        let recorded = self.store.acknowledge(&self.inventory, &recorded).await?;
        let [recorded, foreign, claimed_elsewhere] =
            [recorded, page.len() - recorded, all - page.len()].map(|count| count as u64);
        Ok(Pass {
            recorded,
            foreign,
            claimed_elsewhere,
        })
    }
}

/// Records the order of a confirmed reservation. `false`: no checkout made the reservation, or
/// PostgreSQL refuses the order. Other orders do not wait for such a reservation.
pub(super) async fn record(
    store: &OrderStore,
    reservation: &Reservation,
) -> Result<bool, DatabaseError> {
    let Some(content) = AcceptedOrder::of(reservation) else {
        if reservation.memo.is_some() {
            tracing::error!(id = %reservation.id, "the memo of a confirmed reservation is unreadable; a newer version of `orders` may read it");
        }
        return Ok(false);
    };
    let id = OrderId::new(reservation.id.uuid());
    match store
        .record(NewOrder {
            id,
            content,
            reference: None,
        })
        .await
    {
        Ok(()) => Ok(true),
        Err(error) if error.is_temporary() => Err(error),
        Err(error) => {
            tracing::error!(%error, order = %id, "PostgreSQL refuses an accepted order; `chaos audit` shows it");
            metrics::counter!("orders_poisoned_total").increment(1);
            skip_failed::<()>(id, Err(error));
            Ok(false)
        }
    }
}

/// Records an accepted order now, for a command that needs the order in PostgreSQL. `false`: the
/// inventory has no such order.
pub async fn record_now(
    store: &OrderStore,
    inventory: &InventoryClient,
    context: &CallContext,
    id: OrderId,
) -> Result<bool, RecordError> {
    match inventory.reservation(context, id.into()).await? {
        Some(found) if found.state == ReservationState::Confirmed => {
            Ok(record(store, &found).await?)
        }
        _ => Ok(false),
    }
}
