//! Searches all of the shop's authorisations for those without an order, such as late payments.

use std::mem;

use futures_util::{StreamExt, stream};
use inventory_api::{ClientError, ReservationState};
use orders_payments::PaymentError;
use storefront_service::jobs::{Job, skip_failed};
use storefront_types::OrderId;
use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    scan::{SHORT_PAUSE, Scan, idle_pause},
    schedule,
    turns::Turns,
};
use crate::{
    checkout::Finished,
    payment_recovery::{PARALLEL, PaymentRecovery},
};

/// Payments of one page of the provider's list, and pages of one pass.
const PAGE: u32 = 100;
const PAGES: usize = 2;

/// Further payments that wait for PostgreSQL are left to the next sweep.
const MAX_POSTPONED: usize = 200;

/// A sweep finds only payments with the mark of its own URL. So instances ask for an idle sweep up to
/// this much late, and each URL gets its share.
const MAX_JITTER_S: u128 = 64;

struct Sweep {
    recovery: PaymentRecovery,
    turns: Turns,
    /// Of the holds that ended without a sale.
    scans: [Scan; 2],
    /// The latest stamp of their ends, on the inventory's clock.
    last_stamp: i64,
    /// When a payment without an order last became possible.
    last_end: i64,
    last_due: i64,
    /// Where the next pass continues in the provider's list.
    place: Option<(OffsetDateTime, String)>,
    /// They wait for PostgreSQL, which costs no reads.
    postponed: Vec<(OrderId, String)>,
}

impl PaymentRecovery {
    /// Finishes payments without an order. Never ends.
    pub async fn run(self, job: Job) {
        let idle = idle_pause(self.older_than);
        let mut sweep = Sweep {
            turns: Turns::new(self.checkouts.services.inventory.clone()),
            recovery: self,
            scans: [ReservationState::Expired, ReservationState::Released].map(Scan::of),
            last_stamp: 0,
            last_end: 0,
            last_due: 0,
            place: None,
            postponed: Vec::new(),
        };
        let mut pause = SHORT_PAUSE;
        loop {
            let began = Instant::now();
            job.pause(pause).await;
            // Only "run now" ends a pause early.
            job.note(sweep.pass(began.elapsed() < pause).await);
            let has_more = sweep.place.is_some() || sweep.scans.iter().any(Scan::has_more);
            pause = if has_more { SHORT_PAUSE } else { idle };
        }
    }
}

impl Sweep {
    async fn pass(&mut self, is_requested: bool) -> anyhow::Result<()> {
        if is_requested || self.place.is_some() || self.take_turn().await? {
            return Ok(self.search().await?);
        }
        let postponed = mem::take(&mut self.postponed);
        self.finish_all(postponed).await;
        Ok(())
    }

    async fn take_turn(&mut self) -> Result<bool, ClientError> {
        let services = &self.recovery.checkouts.services;
        let is_starting = self.scans.iter().any(|scan| !scan.has_finished);
        let mut stamp = 0;
        for scan in &mut self.scans {
            let holds = scan.next_page(&*services.inventory).await?;
            let changes = holds.iter().filter_map(|hold| hold.changes.last());
            stamp = changes
                .map(|end| end.at.unix_timestamp())
                .fold(stamp, i64::max);
        }
        let now = OffsetDateTime::now_utc().unix_timestamp();
        if stamp > self.last_stamp {
            self.last_stamp = stamp;
            let ended = schedule::ended_at(now, stamp, is_starting);
            self.last_end = self.last_end.max(ended);
        }
        if let Some(stray) = self.recovery.settlement.payments.last_stray() {
            self.last_end = self.last_end.max(stray.unix_timestamp());
        }
        let min_interval = self.recovery.older_than.as_secs().cast_signed();
        let (due, url) = match schedule::after_expiry(now, self.last_end, min_interval) {
            Some(due) => (due, &*services.shop_url),
            None => {
                let jitter = (Uuid::new_v4().as_u128() % MAX_JITTER_S) as i64;
                (schedule::for_idle_sweep(now - jitter), "")
            }
        };
        if due <= self.last_due {
            return Ok(false);
        }
        let is_first = self.turns.take(&format!("sweep {due} {url}")).await?;
        self.last_due = due;
        Ok(is_first)
    }

    async fn search(&mut self) -> Result<(), PaymentError> {
        for _ in 0..PAGES {
            // A cursor is valid only for the query that returned it. If the provider refuses the
            // cursor, the next sweep starts from the beginning.
            let last = self.place.take();
            let before = last.as_ref().map_or_else(
                || OffsetDateTime::now_utc() - self.recovery.older_than,
                |(before, _)| *before,
            );
            let cursor = last.as_ref().map(|(_, cursor)| cursor.as_str());
            let payments = &self.recovery.settlement.payments;
            let page = payments.uncaptured(before, PAGE, cursor).await?;
            self.finish_all(page.items).await;
            self.place = page.next_cursor.map(|cursor| (before, cursor));
            if self.place.is_none() {
                break;
            }
        }
        Ok(())
    }

    async fn finish_all(&mut self, payments: Vec<(OrderId, String)>) {
        let recovery = &self.recovery;
        let finish = |(order, reference): (OrderId, String)| async move {
            let finished = recovery.finish(order, Some(&reference)).await;
            let finished = skip_failed(order, finished);
            if finished == Some(Finished::Later) {
                skip_failed::<()>(order, Err("the inventory or the provider does not answer"));
            }
            finished.is_none().then_some((order, reference))
        };
        let failed = stream::iter(payments).map(finish);
        let failed: Vec<_> = failed.buffer_unordered(PARALLEL).collect().await;
        self.postponed.extend(failed.into_iter().flatten());
        self.postponed.sort();
        self.postponed.dedup();
        self.postponed.truncate(MAX_POSTPONED);
    }
}
