//! The job that stores those files in PostgreSQL that only the folder has. They come from the
//! `pictures.tar` of a backup, from commits that PostgreSQL has lost, or from an older data folder.

use std::{io, path::Path, sync::Arc, time::Duration};

use anyhow::{Context, ensure};
use bytes::Bytes;
use storefront_service::jobs::{Job, note_work, skip_failed};
use tokio::fs::{self, ReadDir};

use crate::{
    cache::Cache,
    database::{BATCH_BYTES, BATCH_FILES, ImageFile, Origin, PAGE_SIZE},
    names,
};

/// An operator can unpack a backup into the folder at any time.
const SCAN_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// Pause after an error, and while a standby lags.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// More than a catalog writes for an image of pure noise.
const MAX_FILE_MIB: u64 = 8;

/// The last bytes of a complete file.
const JPEG_END: &[u8] = b"\xff\xd9";
const PNG_END: &[u8] = b"IEND\xae\x42\x60\x82";

/// Never returns.
pub(crate) async fn run(cache: Arc<Cache>, job: Job) {
    let mut pause = Duration::ZERO;
    loop {
        job.pause(pause).await;
        let scanned = scan(&cache, &job).await;
        pause = match job.note(scanned) {
            Some(()) => SCAN_INTERVAL,
            None => RETRY_INTERVAL,
        };
    }
}

/// Can take hours, so each batch is a pass of the job.
async fn scan(cache: &Cache, job: &Job) -> anyhow::Result<()> {
    let entries = fs::read_dir(&cache.folder).await;
    let mut entries = entries.with_context(|| format!("cannot list {}", cache.folder.display()))?;
    let mut stored = 0;
    loop {
        let page = next_names(&mut entries).await?;
        if page.is_empty() {
            break;
        }
        let mut unknown = cache.database.unknown_among(&page).await?;
        while !unknown.is_empty() {
            if cache.database.is_standby_behind().await? {
                job.succeeded();
                job.pause(RETRY_INTERVAL).await;
                continue;
            }
            let batch = next_batch(&cache.folder, &mut unknown).await;
            if !batch.is_empty() {
                cache.database.insert(&batch, Origin::Folder).await?;
                stored += batch.len();
                note_work();
                job.succeeded();
            }
        }
    }
    if stored > 0 {
        tracing::info!(files = stored, "the backfill of images has finished");
    }
    Ok(())
}

async fn next_names(entries: &mut ReadDir) -> io::Result<Vec<String>> {
    let mut page = Vec::new();
    while page.len() < usize::from(PAGE_SIZE) {
        let Some(entry) = entries.next_entry().await? else {
            break;
        };
        let name = entry.file_name().into_string().unwrap_or_default();
        if names::is_valid(&name) {
            page.push(name);
        }
    }
    Ok(page)
}

/// Takes the names of the batch off `waiting`.
async fn next_batch(folder: &Path, waiting: &mut Vec<String>) -> Vec<ImageFile> {
    let mut batch = Vec::new();
    let mut bytes = 0;
    while bytes < BATCH_BYTES && batch.len() < BATCH_FILES {
        let Some(name) = waiting.pop() else {
            break;
        };
        let path = folder.join(&name);
        let content = read_complete(&path).await;
        if let Some(content) = skip_failed(path.display(), content) {
            bytes += content.len();
            batch.push(ImageFile { name, content });
        }
    }
    batch
}

/// A file that `tar` still writes, or that a power cut has shortened, must not reach all regions.
async fn read_complete(path: &Path) -> anyhow::Result<Bytes> {
    let size = fs::metadata(path).await?.len();
    ensure!(
        size <= MAX_FILE_MIB * 1024 * 1024,
        "the file has more than {MAX_FILE_MIB} MiB; delete it, and upload the image in the dashboard"
    );
    let content = fs::read(path).await?;
    ensure!(
        content.ends_with(JPEG_END) || content.ends_with(PNG_END),
        "the file is no complete JPEG or PNG image; replace it from a backup, or delete it"
    );
    Ok(content.into())
}
