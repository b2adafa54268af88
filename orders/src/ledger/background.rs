//! The work on sellers' money that time brings.

use std::time::Duration;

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
        loop {
            if let Err(error) = self.check_debts().await {
                tracing::debug!(%error, "the debts of sellers are checked later");
            }
            if let Err(error) = self.transfer().await {
                tracing::debug!(%error, "sellers get their transfers later");
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    async fn has_bookings(&self) -> Outcome<bool> {
        let exists = sqlx::query_scalar("select exists (select from ledger_account)");
        in_time(async { Ok(exists.fetch_one(&self.sql).await?) }).await
    }
}
