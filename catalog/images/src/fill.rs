//! The job that keeps the folder equal to PostgreSQL, so that a region serves all images without it.

use std::{sync::Arc, time::Duration};

use object_store::{ObjectStoreExt, path::Path as ObjectPath};
use storefront_service::jobs::{Job, note_work};
use tokio::time::Instant;

use crate::{
    cache::Cache,
    database::{BATCH_BYTES, BATCH_FILES},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The job then compares all names again. The folder can lose files, and a PostgreSQL that has lost
/// commits uses their positions a second time.
const RESCAN_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// Twice the rate of an import, so that a region catches up with one.
const BYTES_PER_SECOND: f64 = 4.0 * 1024.0 * 1024.0;

/// The last changes that the folder has. Deletions have their own position, so that they wait
/// neither for a long fill nor for a full disk.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Position {
    deleted: i64,
    stored: i64,
}

/// Never returns.
pub(crate) async fn run(cache: Arc<Cache>, job: Job) {
    let mut position = Position::default();
    let mut scan_began = Instant::now();
    let mut pause = Duration::ZERO;
    loop {
        job.pause(pause).await;
        let before = position;
        let downloaded = pass(&cache, &mut position).await;
        pause = POLL_INTERVAL;
        let Some(bytes) = job.note(downloaded) else {
            continue;
        };
        if position != before {
            pause = Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND);
        } else if scan_began.elapsed() >= RESCAN_INTERVAL {
            position = Position::default();
            scan_began = Instant::now();
        }
    }
}

/// Returns the bytes that it has downloaded.
async fn pass(cache: &Cache, position: &mut Position) -> anyhow::Result<usize> {
    let has_changes = cache
        .database
        .has_changes_after(position.stored, position.deleted);
    if !has_changes.await? {
        return Ok(0);
    }
    position.deleted = remove_deleted(cache, position.deleted).await?;
    let changes = cache.database.stored_after(position.stored).await?;
    let mut last = position.stored;
    let mut missing = Vec::new();
    let mut bytes = 0;
    for change in changes {
        last = change.sequence;
        if !tokio::fs::try_exists(cache.folder.join(&change.name)).await? {
            bytes += usize::try_from(change.bytes)?;
            missing.push(change.name);
        }
        if bytes >= BATCH_BYTES || missing.len() >= BATCH_FILES {
            break;
        }
    }
    if !missing.is_empty() {
        cache.download(&missing).await?;
        note_work();
    }
    position.stored = last;
    Ok(bytes)
}

/// Returns the new position.
async fn remove_deleted(cache: &Cache, position: i64) -> anyhow::Result<i64> {
    let changes = cache.database.deleted_after(position).await?;
    let Some(last) = changes.last() else {
        return Ok(position);
    };
    cache.finish_downloads().await;
    for change in &changes {
        let path = ObjectPath::from(change.name.as_str());
        match cache.files.delete(&path).await {
            Ok(()) => note_work(),
            Err(object_store::Error::NotFound { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(last.sequence)
}
