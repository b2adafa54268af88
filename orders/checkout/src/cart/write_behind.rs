//! Writes live carts from Redis to PostgreSQL, after the response.

use std::time::Duration;

use futures_util::future::join_all;
use orders_db::DatabaseError;
use storefront_service::jobs::{Job, Progress, skip_failed};
use storefront_types::ShopperId;

use super::{
    CartRecord,
    error::CartError,
    redis_store::LiveCart,
    store::{Carts, Owner},
    table::{MAX_BATCH, Save},
};

/// Pause between two rounds. If a region is lost, its shoppers lose the changes of this time.
pub const SAVE_EVERY: Duration = Duration::from_millis(500);

/// Longest delay of a shutdown. Redis keeps the rest for the next instance.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

type Failed = Vec<(ShopperId, DatabaseError)>;

impl Carts {
    /// Saves carts, and forgets those that this instance wrote long ago. Never ends.
    pub(crate) async fn write_behind(self, job: Job) {
        tokio::join!(
            job.every(SAVE_EVERY, || self.save_round()),
            self.redis.written.clone().keep_forgetting()
        );
    }

    /// Saves the last changes before a shutdown, because another region may continue the carts.
    pub async fn flush(&self) {
        let rounds = async { while let Ok(Progress::More) = self.save_round().await {} };
        let _ = tokio::time::timeout(FLUSH_TIMEOUT, rounds).await;
    }

    /// Several instances may save the same carts.
    pub async fn save_round(&self) -> Result<Progress, CartError> {
        self.redis.probe().await;
        let shoppers = self.redis.unsaved(MAX_BATCH).await?;
        let failed = self.save(&shoppers).await?;
        let has_more = shoppers.len() == MAX_BATCH && failed.len() < MAX_BATCH / 2;
        for (shopper, error) in failed {
            skip_failed::<()>(format_args!("cart:{shopper}"), Err(error));
        }
        Ok(Progress::more_if(has_more))
    }

    /// Saves a change before the response. Without PostgreSQL, a later round does it.
    ///
    /// # Errors
    /// Redis is lost, and the change perhaps with it.
    pub(crate) async fn save_now(&self, owner: &Owner, cart: &CartRecord) -> Result<(), CartError> {
        if cart.away.is_none() {
            self.save(&[owner.shopper]).await?;
        }
        Ok(())
    }

    /// Saves the last versions of some carts. Returns the carts that PostgreSQL did not take, which
    /// stay unsaved.
    pub(super) async fn save(&self, shoppers: &[ShopperId]) -> Result<Failed, CartError> {
        let mut failed = Vec::new();
        let conflicts = self.save_as_they_are(shoppers, &mut failed).await?;
        let merged = self.merge_rows(conflicts, &mut failed).await?;
        if !merged.is_empty() {
            // After another conflict, the cart waits for the next round.
            self.save_as_they_are(&merged, &mut failed).await?;
        }
        Ok(failed)
    }

    /// Returns the carts that are not based on their rows, each with the version that it is based on.
    async fn save_as_they_are(
        &self,
        shoppers: &[ShopperId],
        failed: &mut Failed,
    ) -> Result<Vec<(ShopperId, i64)>, CartError> {
        let live = join_all(shoppers.iter().map(|shopper| self.redis.read(*shopper))).await;
        let mut saves = Vec::new();
        let mut saved = Vec::new();
        let mut to_merge = Vec::new();
        for (shopper, live) in shoppers.iter().copied().zip(live) {
            match live? {
                // A cart that Redis lost has no unsaved changes any more.
                None => saved.push((shopper, 0)),
                Some(LiveCart { record, base }) if record.away.is_some() => {
                    to_merge.push((shopper, base));
                }
                Some(LiveCart { record, base }) => saves.push(Save {
                    shopper,
                    base,
                    record,
                }),
            }
        }
        let results = self.rows.save(&saves).await;
        for (save, result) in saves.into_iter().zip(results) {
            match result {
                Ok(true) => saved.push((save.shopper, save.record.version)),
                Ok(false) => to_merge.push((save.shopper, save.base)),
                Err(error) => failed.push((save.shopper, error)),
            }
        }
        self.redis.saved(&saved).await?;
        Ok(to_merge)
    }

    /// Merges carts with rows that they are not based on. Returns those of this region, which
    /// can be saved now. The second carts of other regions move into their rows.
    async fn merge_rows(
        &self,
        carts: Vec<(ShopperId, i64)>,
        failed: &mut Failed,
    ) -> Result<Vec<ShopperId>, CartError> {
        let shoppers: Vec<ShopperId> = carts.iter().map(|(shopper, _)| *shopper).collect();
        let rows = self.rows.read_all(&shoppers).await;
        let mut rebased = Vec::new();
        let mut moves = Vec::new();
        let mut moved_versions = Vec::new();
        for ((shopper, old_base), row) in carts.into_iter().zip(rows) {
            // An active shopper has changed the cart while PostgreSQL answered. With another base,
            // another instance has saved or merged it.
            let live = self.redis.read(shopper).await?;
            let Some(LiveCart { record, .. }) = live.filter(|live| live.base == old_base) else {
                continue;
            };
            let version = record.version;
            let (merged, base) =
                match row.map(|row| row.map(|row| self.row_for(Some(&record), row))) {
                    Err(error) => {
                        failed.push((shopper, error));
                        continue;
                    }
                    // Another instance saved it.
                    Ok(Some(row)) if row == record && record.away.is_none() => {
                        self.redis.saved(&[(shopper, version)]).await?;
                        continue;
                    }
                    Ok(Some(row)) => (record.merge(&row), row.version),
                    // PostgreSQL deleted the idle cart, or never had one.
                    Ok(None) => {
                        let version = version + 1;
                        (CartRecord { version, ..record }, 0)
                    }
                };
            if merged.away.is_none() {
                let written = self.redis.write(shopper, version, &merged, Some(base));
                rebased.extend(written.await?.then_some(shopper));
            } else {
                moved_versions.push(version);
                moves.push(Save {
                    shopper,
                    base,
                    record: merged,
                });
            }
        }
        let results = self.rows.save(&moves).await;
        for ((save, version), result) in moves.iter().zip(moved_versions).zip(results) {
            match result {
                Ok(true) => self.redis.forget(save.shopper, version).await?,
                Ok(false) => {}
                Err(error) => failed.push((save.shopper, error)),
            }
        }
        Ok(rebased)
    }
}
