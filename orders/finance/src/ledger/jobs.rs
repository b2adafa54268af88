//! Scheduled jobs for the debts and payouts of sellers.

use std::time::Duration;

use orders_db::Wakeup;
use storefront_service::jobs::Job;

use super::state::{Ledger, Outcome, in_time};

/// Pause between two rounds.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Pause in a shop in which no seller has sold anything yet.
const UNTIL_FIRST_SALE: Duration = Duration::from_secs(3);

impl Ledger {
    /// Never ends.
    pub(crate) async fn run_debts(self, job: Job) {
        let due = "select true from debt_check limit 1";
        Wakeup::on_row(due, POLL_INTERVAL)
            .run(&job, || self.check_debts())
            .await;
    }

    /// Pays with Stripe. Never ends.
    pub(crate) async fn run_transfers(self, job: Job) {
        self.until_first_sale(&job).await;
        job.every(POLL_INTERVAL, || self.transfer()).await;
    }

    async fn until_first_sale(&self, job: &Job) {
        let mut wakeup =
            Wakeup::on_row("select true from ledger_account limit 1", UNTIL_FIRST_SALE);
        loop {
            match self.has_bookings().await {
                Ok(true) => return,
                none => job.note(none),
            };
            wakeup.pause(job).await;
        }
    }

    async fn has_bookings(&self) -> Outcome<bool> {
        let exists = sqlx::query_scalar("select exists (select from ledger_account)");
        in_time(async { Ok(exists.fetch_one(&self.sql).await?) }).await
    }
}
