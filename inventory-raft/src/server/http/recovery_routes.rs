//! Routes with which `orders` recovers after a restore of the inventory or of PostgreSQL.

use std::sync::Arc;

use axum::extract::State;
use inventory_api::{Memo, Reservation};
use serde::Deserialize;
use storefront_service::StrictQuery;
use storefront_types::{MAX_PAGE_LIMIT, Page, ReservationId};
use uuid::Uuid;

use super::{
    api::Api,
    convert, error,
    query_routes::{Answer, confirmed_cursor, cursor},
};
use crate::ledger::{self, LogTime, Setting};

pub(super) async fn reconciled(State(api): State<Arc<Api>>) -> Answer {
    api.configure(Setting::Reconciled).await
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct KeptQuery {
    /// Seconds since 1970.
    #[serde(default)]
    since_s: u64,
    cursor: Option<String>,
}

pub(super) async fn kept_memos(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<KeptQuery>,
) -> Answer {
    let since = LogTime(query.since_s.saturating_mul(1_000));
    let after = cursor(query.cursor.as_deref(), confirmed_cursor)?;
    let after = after.unwrap_or((since, ReservationId::new(Uuid::nil())));
    api.linearize().await?;
    let applied = api.node.shared.read();
    let (found, next) = applied
        .inventory
        .with_kept_memos(after, MAX_PAGE_LIMIT as usize);
    let with_memo = |(id, found): (_, &ledger::Reservation)| Reservation {
        memo: found.memo.as_deref().cloned().map(Memo),
        ..convert::reservation(id, found, false)
    };
    let page = Page {
        items: found.into_iter().map(with_memo).collect(),
        next_cursor: next.map(|(at, id)| format!("{}.{id}", at.0)),
    };
    drop(applied);
    Ok(error::found(page, &api.node.view()))
}
