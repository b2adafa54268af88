//! Writes live carts from Redis to PostgreSQL, after the response.

use std::time::Duration;

use futures_util::future::join_all;
use orders_db::DatabaseError;
use storefront_service::jobs::{Job, Progress, skip_failed};
use storefront_types::ShopperId;

use super::{
    CartRecord,
    error::CartError,
    redis_store::{LiveCart, RedisStore},
    table::{CartTable, MAX_BATCH, Save},
};

/// Pause between two rounds. If a region is lost, its shoppers lose the changes of this time.
const PAUSE: Duration = Duration::from_millis(500);

/// Never ends. Several instances may save the same carts.
pub(super) async fn run(redis: RedisStore, table: CartTable, job: Job) {
    job.every(PAUSE, || round(&redis, &table)).await;
}

async fn round(redis: &RedisStore, table: &CartTable) -> Result<Progress, CartError> {
    redis.probe().await;
    let shoppers = redis.unsaved(MAX_BATCH).await?;
    let failed = save(redis, table, &shoppers).await?;
    let has_more = shoppers.len() == MAX_BATCH && failed.len() < MAX_BATCH / 2;
    for (shopper, error) in failed {
        skip_failed::<()>(format_args!("cart:{shopper}"), Err(error));
    }
    Ok(Progress::more_if(has_more))
}

/// Saves the last versions of some carts. Carts that another region changed are merged, and saved
/// by the next call. Returns the carts that PostgreSQL did not take, which stay unsaved.
pub(super) async fn save(
    redis: &RedisStore,
    table: &CartTable,
    shoppers: &[ShopperId],
) -> Result<Vec<(ShopperId, DatabaseError)>, CartError> {
    let live = join_all(shoppers.iter().map(|shopper| redis.read(*shopper))).await;
    let mut saves = Vec::new();
    for (shopper, live) in shoppers.iter().zip(live) {
        // A cart that Redis lost has no unsaved changes any more.
        let Some(LiveCart { record, base }) = live? else {
            redis.saved(&[(*shopper, 0)]).await?;
            continue;
        };
        saves.push(Save {
            shopper: *shopper,
            base,
            record,
        });
    }
    let results = table.save(&saves).await;
    let mut saved = Vec::new();
    let mut changed = Vec::new();
    let mut failed = Vec::new();
    for (save, result) in saves.into_iter().zip(results) {
        match result {
            Ok(true) => saved.push((save.shopper, save.record.version)),
            Ok(false) => changed.push((save.shopper, save.record)),
            Err(error) => failed.push((save.shopper, error)),
        }
    }
    redis.saved(&saved).await?;
    let shoppers: Vec<ShopperId> = changed.iter().map(|(shopper, _)| *shopper).collect();
    let rows = table.read_all(&shoppers).await;
    for ((shopper, record), row) in changed.into_iter().zip(rows) {
        match row {
            Err(error) => failed.push((shopper, error)),
            // Another instance saved it.
            Ok(Some(row)) if row == record => redis.saved(&[(shopper, record.version)]).await?,
            Ok(Some(row)) => {
                redis
                    .write(
                        shopper,
                        record.version,
                        &record.merge(&row),
                        Some(row.version),
                    )
                    .await?;
            }
            // PostgreSQL deleted the idle cart.
            Ok(None) => {
                let next = CartRecord {
                    version: record.version + 1,
                    ..record.clone()
                };
                redis.write(shopper, record.version, &next, Some(0)).await?;
            }
        }
    }
    Ok(failed)
}
