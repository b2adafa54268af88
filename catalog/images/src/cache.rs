//! A folder as a cache of the image files in PostgreSQL. Several catalogs can share it.

use std::{
    path::PathBuf,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use bytes::Bytes;
use catalog_api::messages;
use catalog_products::response::database_error;
use object_store::{ObjectStoreExt, local::LocalFileSystem, path::Path as ObjectPath};
use storefront_service::{ProblemResponse, database::Pool};
use storefront_types::{Problem, ProblemType};
use tokio::{sync::Semaphore, time::timeout};

use crate::{
    database::{BATCH_TIMEOUT, Database, ImageFile, QUERY_TIMEOUT},
    names,
};

/// Half of the connections of the pool.
const MAX_DOWNLOADS: u8 = 2;

/// Longest wait of a request for a download permit. It occupies a permit of its edge meanwhile.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(1);

/// Anybody can invent names. After so many lookups in vain, misses get `503` until the window ends.
const MAX_UNKNOWN_NAMES: u32 = 20;
const UNKNOWN_NAMES_WINDOW: Duration = Duration::from_secs(1);

struct UnknownNames {
    since: Instant,
    count: u32,
}

pub(crate) struct Cache {
    pub(crate) folder: PathBuf,
    pub(crate) files: LocalFileSystem,
    pub(crate) database: Database,
    /// A permit is held from the query until its files are written.
    downloads: Semaphore,
    unknown_names: Mutex<UnknownNames>,
}

impl Cache {
    pub(crate) fn open(folder: PathBuf, pool: Pool) -> object_store::Result<Self> {
        Ok(Self {
            // A power cut must not leave an empty file, which would count as cached.
            files: LocalFileSystem::new_with_prefix(&folder)?.with_fsync(true),
            folder,
            database: Database::new(pool),
            downloads: Semaphore::new(usize::from(MAX_DOWNLOADS)),
            unknown_names: Mutex::new(UnknownNames {
                since: Instant::now(),
                count: 0,
            }),
        })
    }

    /// Answers a request for a file that the folder lacks.
    pub(crate) async fn on_miss(&self, name: &str) -> Result<Option<Bytes>, ProblemResponse> {
        if !names::is_generated(name) {
            return Ok(None);
        }
        let permit = timeout(PERMIT_TIMEOUT, self.downloads.acquire()).await;
        if permit.is_err() || self.database.is_down() || self.has_too_many_unknown_names() {
            // Caches would keep a 404 in place of the image.
            let problem = Problem::new(ProblemType::Unavailable);
            return Err(problem.detail(messages::image_store_unavailable()).into());
        }
        let wanted = [name.to_owned()];
        let found = self.database.files(&wanted, QUERY_TIMEOUT).await;
        let Some(file) = found.map_err(database_error)?.pop() else {
            self.unknown_names().count += 1;
            return Ok(None);
        };
        // The fill job reports a folder that takes no files.
        let _ = self.save(&file).await;
        Ok(Some(file.content))
    }

    /// Copies a batch of files into the folder.
    pub(crate) async fn download(&self, names: &[String]) -> anyhow::Result<()> {
        let _permit = self.downloads.acquire().await?;
        let files = self.database.files(names, BATCH_TIMEOUT).await?;
        for file in &files {
            self.save(file).await?;
        }
        Ok(())
    }

    /// Call this between a deletion in PostgreSQL and that in the folder. A download that has read
    /// the file earlier would write it again.
    pub(crate) async fn finish_downloads(&self) {
        let _all = self.downloads.acquire_many(u32::from(MAX_DOWNLOADS)).await;
    }

    async fn save(&self, file: &ImageFile) -> object_store::Result<()> {
        let path = ObjectPath::from(file.name.as_str());
        let saved = self.files.put(&path, file.content.clone().into()).await;
        saved.map(drop)
    }

    fn has_too_many_unknown_names(&self) -> bool {
        self.unknown_names().count >= MAX_UNKNOWN_NAMES
    }

    /// Those of the current window.
    fn unknown_names(&self) -> MutexGuard<'_, UnknownNames> {
        let unknown = self.unknown_names.lock();
        let mut unknown = unknown.unwrap_or_else(PoisonError::into_inner);
        if unknown.since.elapsed() >= UNKNOWN_NAMES_WINDOW {
            unknown.since = Instant::now();
            unknown.count = 0;
        }
        unknown
    }
}
