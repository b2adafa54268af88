//! Routes with which `orders` recovers after a restore of the inventory or of PostgreSQL.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use inventory_api::{Accepted, Memo, Reservation, SkuMovement, Watermark};
use serde::Deserialize;
use storefront_service::{StrictJson, StrictQuery};
use storefront_types::{MAX_PAGE_LIMIT, Page, ReservationId, Sku};
use uuid::Uuid;

use super::{
    api::Api,
    convert, error,
    ledger_route::movement,
    query_routes::{Answer, confirmed_cursor, cursor},
};
use crate::ledger::{self, LogTime, Setting};

pub(super) async fn reconciled(State(api): State<Arc<Api>>) -> Answer {
    let done = api.configure(Setting::Reconciled).await?;
    api.guard.release();
    Ok(done)
}

pub(super) async fn watermark(State(api): State<Arc<Api>>) -> Answer {
    api.linearize().await?;
    let at = api.node.shared.read().inventory.watermark;
    Ok(error::found(Watermark::new(at.0), &api.node.view()))
}

pub(super) async fn raise_watermark(
    State(api): State<Arc<Api>>,
    StrictJson(watermark): StrictJson<Watermark>,
) -> Answer {
    if api.node.is_leader() && api.holds_sales() {
        let unchanged = Accepted {
            accepted: true,
            unchanged: true,
        };
        return Ok(error::found(unchanged, &api.node.view()));
    }
    api.configure(Setting::Watermark(LogTime(watermark.at_ms)))
        .await
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SinceQuery {
    /// Seconds since 1970, on the log's clock.
    #[serde(default)]
    since_s: u64,
    cursor: Option<String>,
}

type Cursor = (LogTime, ReservationId);

impl SinceQuery {
    fn after(&self) -> Result<Cursor, Response> {
        let since = LogTime(self.since_s.saturating_mul(1_000));
        let after = cursor(self.cursor.as_deref(), confirmed_cursor)?;
        Ok(after.unwrap_or((since, ReservationId::new(Uuid::nil()))))
    }
}

fn page<T>(items: impl Iterator<Item = T>, next: Option<Cursor>) -> Page<T> {
    Page {
        items: items.collect(),
        next_cursor: next.map(|(at, id)| format!("{}.{id}", at.0)),
    }
}

pub(super) async fn stock_commands(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<SinceQuery>,
) -> Answer {
    let after = query.after()?;
    api.linearize().await?;
    let applied = api.node.shared.read();
    let (found, next) = applied
        .inventory
        .commanded_movements(after, MAX_PAGE_LIMIT as usize);
    let with_sku = |(sku, found): (&Sku, ledger::Movement)| SkuMovement {
        sku: sku.clone(),
        movement: movement(&found),
    };
    let page = page(found.into_iter().map(with_sku), next);
    drop(applied);
    Ok(error::found(page, &api.node.view()))
}

pub(super) async fn kept_memos(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<SinceQuery>,
) -> Answer {
    let after = query.after()?;
    api.linearize().await?;
    let applied = api.node.shared.read();
    let (found, next) = applied
        .inventory
        .with_kept_memos(after, MAX_PAGE_LIMIT as usize);
    let with_memo = |(id, found): (_, &ledger::Reservation)| Reservation {
        memo: found.memo.as_deref().cloned().map(Memo),
        ..convert::reservation(id, found, false)
    };
    let page = page(found.into_iter().map(with_memo), next);
    drop(applied);
    Ok(error::found(page, &api.node.view()))
}
