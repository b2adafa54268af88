//! The image files in PostgreSQL, and the limits that keep them from delaying checkouts.

use std::{
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Duration,
};

use bytes::Bytes;
use storefront_service::database::Pool;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout},
};

/// A batch ends with the file that reaches this size. The commit of a checkout can wait for one
/// batch to reach the synchronous standby.
pub(crate) const BATCH_BYTES: usize = 1024 * 1024;

/// Each file of a batch needs its own `fsync` in a cache.
pub(crate) const BATCH_FILES: usize = 100;

/// Rows of a list. It has only names, so that is about 70 kB.
pub(crate) const PAGE_SIZE: u16 = 1_000;

/// For imports and the backfill together: a sixth of a link with 100 Mbit/s.
const BULK_BYTES_PER_SECOND: f64 = 2.0 * 1024.0 * 1024.0;

/// Bulk writes pause while a standby lacks more of the log. An archiver such as `pg_receivewal`
/// confirms only whole segments, which have this size.
const MAX_LAG_BYTES: i64 = 16 * 1024 * 1024;

/// A connection that broke silently never gets an answer. Edges wait 6 s for an image.
pub(crate) const QUERY_TIMEOUT: Duration = Duration::from_secs(4);

/// Enough for a batch between two continents.
pub(crate) const BATCH_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) struct ImageFile {
    pub(crate) name: String,
    pub(crate) content: Bytes,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// Somebody waits for it.
    Upload,
    Import,
    /// A copy in a folder. It can be older than the deletion of its image, and never undoes that.
    Folder,
}

#[derive(sqlx::FromRow)]
pub(crate) struct Change {
    pub(crate) sequence: i64,
    pub(crate) name: String,
    /// 0 for a deleted file.
    pub(crate) bytes: i32,
}

pub(crate) struct Database {
    pool: Pool,
    /// Writers wait for each other in PostgreSQL, so a second one would only occupy a connection.
    writer: Mutex<()>,
    /// Held during a bulk write and the pause after it.
    bulk_writer: Mutex<()>,
    is_down: AtomicBool,
}

impl Database {
    pub(crate) fn new(pool: Pool) -> Self {
        Self {
            pool,
            writer: Mutex::new(()),
            bulk_writer: Mutex::new(()),
            is_down: AtomicBool::new(false),
        }
    }

    /// Whether the last read failed.
    pub(crate) fn is_down(&self) -> bool {
        self.is_down.load(Relaxed)
    }

    /// Commits files with distinct names. A stored file keeps its content.
    pub(crate) async fn insert(
        &self,
        files: &[ImageFile],
        origin: Origin,
    ) -> Result<(), sqlx::Error> {
        if origin == Origin::Upload {
            return with_timeout(BATCH_TIMEOUT, self.commit_files(files, origin)).await;
        }
        let bytes: usize = files.iter().map(|file| file.content.len()).sum();
        let _turn = self.bulk_writer.lock().await;
        let began = Instant::now();
        with_timeout(BATCH_TIMEOUT, self.commit_files(files, origin)).await?;
        // The commit waits for the synchronous standby, so a slow link stays free half of the time.
        let pause = Duration::from_secs_f64(bytes as f64 / BULK_BYTES_PER_SECOND);
        sleep(pause.max(began.elapsed())).await;
        Ok(())
    }

    /// One statement, so that the counter is never locked during a round trip to the catalog.
    async fn commit_files(&self, files: &[ImageFile], origin: Origin) -> Result<(), sqlx::Error> {
        let insert = "with counter as (update image_counter set last = last + cardinality($1::text[]) returning last)
             insert into image_file (name, content, sequence)
             select added.name, added.content, counter.last - added.nth + 1
             from counter, unnest($1::text[], $2::bytea[]) with ordinality as added (name, content, nth)
             on conflict (name) do update set content = excluded.content, sequence = excluded.sequence
                 where image_file.content is null and $3::boolean";
        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let contents: Vec<&[u8]> = files.iter().map(|file| &file.content[..]).collect();
        let _turn = self.writer.lock().await;
        sqlx::query(insert)
            .bind(names)
            .bind(contents)
            .bind(origin != Origin::Folder)
            .execute(&self.pool)
            .await
            .map(drop)
    }

    /// Deletes all sizes of the image with this path.
    pub(crate) async fn delete(&self, src: &str) -> Result<(), sqlx::Error> {
        let delete = sqlx::query("select delete_image($1)").bind(src);
        let deleted = with_timeout(BATCH_TIMEOUT, delete.execute(&self.pool)).await;
        deleted.map(drop)
    }

    /// Returns those of the files that exist.
    pub(crate) async fn files(
        &self,
        names: &[String],
        limit: Duration,
    ) -> Result<Vec<ImageFile>, sqlx::Error> {
        let select =
            "select name, content from image_file where name = any($1) and content is not null";
        let select = sqlx::query_as::<_, (String, Vec<u8>)>(select).bind(names);
        let rows = self.watched(limit, select.fetch_all(&self.pool)).await?;
        let files = rows.into_iter().map(|(name, content)| ImageFile {
            name,
            content: content.into(),
        });
        Ok(files.collect())
    }

    pub(crate) async fn has_changes_after(
        &self,
        stored: i64,
        deleted: i64,
    ) -> Result<bool, sqlx::Error> {
        let has_changes = sqlx::query_scalar(
            "select coalesce((select max(sequence) from image_file where content is not null) > $1
                 or (select max(sequence) from image_file where content is null) > $2, false)",
        );
        let has_changes = has_changes.bind(stored).bind(deleted);
        self.watched(QUERY_TIMEOUT, has_changes.fetch_one(&self.pool))
            .await
    }

    pub(crate) async fn stored_after(&self, sequence: i64) -> Result<Vec<Change>, sqlx::Error> {
        let list = "select sequence, name, octet_length(content) as bytes from image_file
             where sequence > $1 and content is not null order by sequence limit $2";
        self.changes_after(list, sequence).await
    }

    pub(crate) async fn deleted_after(&self, sequence: i64) -> Result<Vec<Change>, sqlx::Error> {
        let list = "select sequence, name, 0 as bytes from image_file
             where sequence > $1 and content is null order by sequence limit $2";
        self.changes_after(list, sequence).await
    }

    async fn changes_after(
        &self,
        list: &'static str,
        sequence: i64,
    ) -> Result<Vec<Change>, sqlx::Error> {
        let list = sqlx::query_as::<_, Change>(list)
            .bind(sequence)
            .bind(i64::from(PAGE_SIZE));
        self.watched(QUERY_TIMEOUT, list.fetch_all(&self.pool))
            .await
    }

    /// Returns the names that are neither stored nor deleted, each once.
    pub(crate) async fn unknown_among(&self, names: &[String]) -> Result<Vec<String>, sqlx::Error> {
        let unknown = "select distinct wanted from unnest($1::text[]) as wanted
             where not exists (select from image_file where name = wanted)";
        let unknown = sqlx::query_scalar::<_, String>(unknown).bind(names);
        self.watched(QUERY_TIMEOUT, unknown.fetch_all(&self.pool))
            .await
    }

    /// Reads the slots, because `pg_stat_replication` needs a role that the catalog does not have.
    /// The slot of a base backup is temporary.
    pub(crate) async fn is_standby_behind(&self) -> Result<bool, sqlx::Error> {
        let is_behind = "select exists (select from pg_replication_slots
             where slot_type = 'physical' and active and not temporary
                 and pg_wal_lsn_diff(pg_current_wal_flush_lsn(), restart_lsn) > $1::bigint)";
        let is_behind = sqlx::query_scalar::<_, bool>(is_behind).bind(MAX_LAG_BYTES);
        self.watched(QUERY_TIMEOUT, is_behind.fetch_one(&self.pool))
            .await
    }

    /// Runs a read, and notes its outcome for [`Self::is_down`].
    async fn watched<T>(
        &self,
        limit: Duration,
        query: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, sqlx::Error> {
        let result = with_timeout(limit, query).await;
        self.is_down.store(result.is_err(), Relaxed);
        result
    }
}

async fn with_timeout<T>(
    limit: Duration,
    query: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<T, sqlx::Error> {
    let result = timeout(limit, query).await;
    result.unwrap_or(Err(sqlx::Error::PoolTimedOut))
}
