//! Calls with which `orders` follows the primary, and recovers after a restore of either store.

use storefront_types::{CallContext, Page};
use time::OffsetDateTime;

use super::{Called, InventoryClient, encode};
use crate::{
    Accepted, BatchRequest, BatchResponse, InstanceReport, LeaderStatus, Outcome, Placement,
    Reservation, SkuMovement, Watermark, paths::admin,
};

impl InventoryClient {
    pub async fn placement(&self, context: &CallContext) -> Called<Placement> {
        self.get(context, admin::PLACEMENT, false).await
    }

    /// Tells the leader about this instance, and returns the placement and the inventory's problems.
    pub async fn exchange_reports(
        &self,
        context: &CallContext,
        report: &InstanceReport,
    ) -> Called<LeaderStatus> {
        self.post(context, admin::REPORTS, report).await
    }

    /// Like [`Self::batch`], but also for a cluster that waits to be reconciled.
    pub async fn reconcile_batch(
        &self,
        context: &CallContext,
        request: &BatchRequest,
    ) -> Called<Vec<Outcome>> {
        let answered: BatchResponse = self.post(context, admin::RECONCILE_BATCH, request).await?;
        Ok(answered.outcomes)
    }

    /// Lets a restored cluster sell again.
    pub async fn reconciled(&self, context: &CallContext) -> Called<Accepted> {
        self.post(context, admin::RECONCILED, &()).await
    }

    /// Reservations that were acknowledged since a time and still have their memos, oldest first. A
    /// page can be empty and still have a next one.
    pub async fn kept_memos(
        &self,
        context: &CallContext,
        since: OffsetDateTime,
        cursor: Option<&str>,
    ) -> Called<Page<Reservation>> {
        let path = page_since(admin::KEPT_MEMOS, since, cursor);
        self.get(context, &path, false).await
    }

    /// Like [`Self::kept_memos`], for the movements that no reservation has made.
    pub async fn stock_commands(
        &self,
        context: &CallContext,
        since: OffsetDateTime,
        cursor: Option<&str>,
    ) -> Called<Page<SkuMovement>> {
        let path = page_since(admin::STOCK_COMMANDS, since, cursor);
        self.get(context, &path, false).await
    }

    pub async fn watermark(&self, context: &CallContext) -> Called<Watermark> {
        self.get(context, admin::WATERMARK, false).await
    }

    pub async fn raise_watermark(&self, context: &CallContext, to: Watermark) -> Called<()> {
        let raised = self.post::<_, Accepted>(context, admin::WATERMARK, &to);
        raised.await.map(drop)
    }

    /// Ignores leaders of earlier terms from now on. A restored cluster begins with a higher term
    /// than the old one can reach, so this fences the old one.
    pub fn require_term(&self, term: u64) {
        self.members.require_term(term);
    }
}

fn page_since(path: &str, since: OffsetDateTime, cursor: Option<&str>) -> String {
    match cursor {
        Some(cursor) => format!("{path}?cursor={}", encode(cursor)),
        None => format!("{path}?since_s={}", since.unix_timestamp().max(0)),
    }
}
