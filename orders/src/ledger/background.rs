//! The work on sellers' money that time brings.

use std::time::Duration;

use outage::Outage;

use super::state::{Ledger, Outcome, in_time};

/// Pause between two rounds.
const EVERY: Duration = Duration::from_secs(1);

/// Pause in a shop in which no seller has sold anything yet.
const UNTIL_FIRST_SALE: Duration = Duration::from_secs(3);

impl Ledger {
    /// Checks debts, and pays with Stripe. Never ends.
    pub(crate) async fn run(self) {
        while !self.has_bookings().await.unwrap_or(false) {
            tokio::time::sleep(UNTIL_FIRST_SALE).await;
        }
        let mut debts = Outage::of("debts", "the debts of sellers are checked later");
        let mut transfers = Outage::of("transfers", "sellers get their transfers later");
        loop {
            debts.note(self.check_debts().await);
            transfers.note(self.transfer().await);
            tokio::time::sleep(EVERY).await;
        }
    }

    async fn has_bookings(&self) -> Outcome<bool> {
        let exists = sqlx::query_scalar("select exists (select from ledger_account)");
        in_time(async { Ok(exists.fetch_one(&self.sql).await?) }).await
    }
}
