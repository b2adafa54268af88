//! Writes live carts from Redis to PostgreSQL, after the response.

use std::time::Duration;

use futures_util::future::join_all;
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
pub(super) async fn run(redis: RedisStore, table: CartTable) {
    loop {
        match round(&redis, &table).await {
            // More carts are waiting.
            Ok(saved) if saved >= MAX_BATCH => {}
            Ok(_) => tokio::time::sleep(PAUSE).await,
            Err(error) => {
                tracing::debug!(%error, "carts are saved later");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

async fn round(redis: &RedisStore, table: &CartTable) -> Result<usize, CartError> {
    redis.probe().await;
    let shoppers = redis.unsaved(MAX_BATCH).await?;
    save(redis, table, &shoppers).await?;
    Ok(shoppers.len())
}

/// Saves the last versions of some carts. Carts that another region changed are merged, and saved
/// by the next call.
pub(super) async fn save(
    redis: &RedisStore,
    table: &CartTable,
    shoppers: &[ShopperId],
) -> Result<(), CartError> {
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
    if saves.is_empty() {
        return Ok(());
    }
    let saved = table.save(&saves).await?;
    let (saved, changed): (Vec<Save>, Vec<Save>) = saves
        .into_iter()
        .partition(|save| saved.contains(&save.shopper));
    let versions = saved.iter().map(|save| (save.shopper, save.record.version));
    redis.saved(&versions.collect::<Vec<_>>()).await?;
    if changed.is_empty() {
        return Ok(());
    }
    let rows = table
        .read_all(&changed.iter().map(|save| save.shopper).collect::<Vec<_>>())
        .await?;
    for Save {
        shopper, record, ..
    } in changed
    {
        match rows.get(&shopper) {
            // Another instance saved it.
            Some(row) if *row == record => redis.saved(&[(shopper, record.version)]).await?,
            Some(row) => {
                redis
                    .write(
                        shopper,
                        record.version,
                        &record.merge(row),
                        Some(row.version),
                    )
                    .await?;
            }
            // PostgreSQL deleted the idle cart.
            None => {
                let next = CartRecord {
                    version: record.version + 1,
                    ..record.clone()
                };
                redis.write(shopper, record.version, &next, Some(0)).await?;
            }
        }
    }
    Ok(())
}
