//! Files that shoppers download. PostgreSQL has them, so every region and every backup has them, too.

use bytes::Bytes;
use orders_api::messages;
use orders_db::{Connections, DatabaseError, within};
use serde::Serialize;
use sqlx::{AssertSqlSafe, Connection};
use storefront_types::{OrderId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Digital;

/// A chunk of a file, as PostgreSQL stores it and edges request it. One fits into the memory of each
/// download, and into the time limit of a request.
pub(crate) const CHUNK_BYTES: usize = 1024 * 1024;

/// Largest file: some hours of music, or a short film.
pub(crate) const MAX_FILE_BYTES: u64 = 1024 * 1024 * 1024;

/// The file of a SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct StoredFile {
    pub id: Uuid,
    pub name: String,
    pub(crate) media_type: String,
    pub(crate) bytes: u64,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub(crate) completed_at: OffsetDateTime,
}

/// A piece of a new file. All pieces but the last one have a multiple of [`CHUNK_BYTES`].
pub(crate) struct NewChunk {
    pub(crate) file: Uuid,
    pub(crate) name: String,
    pub(crate) media_type: String,
    /// Where the piece begins.
    pub(crate) offset: u64,
    pub(crate) content: Bytes,
    pub(crate) is_last: bool,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum NotStored {
    #[error("{}", messages::upload_incomplete())]
    Incomplete,
    #[error(transparent)]
    Database(#[from] DatabaseError),
}

type Row = (Uuid, String, String, i64, OffsetDateTime);

fn stored((id, name, media_type, bytes, completed_at): Row) -> StoredFile {
    StoredFile {
        id,
        name,
        media_type,
        bytes: bytes.cast_unsigned(),
        completed_at,
    }
}

async fn find(
    sql: &Connections,
    which: &'static str,
    sku: &Sku,
    file: Option<Uuid>,
) -> Result<Option<StoredFile>, DatabaseError> {
    let find = format!(
        "select id, name, media_type, bytes, completed_at from digital_file
         where sku = $1 and completed_at is not null and {which} order by completed_at desc limit 1"
    );
    let find = sqlx::query_as::<_, Row>(AssertSqlSafe(find));
    let found = find.bind(sku.as_str()).bind(file).fetch_optional(sql);
    Ok(within(found).await?.map(stored))
}

pub(super) async fn current(
    sql: &Connections,
    sku: &Sku,
) -> Result<Option<StoredFile>, DatabaseError> {
    find(sql, "$2::uuid is null", sku, None).await
}

impl Digital {
    /// The file that the buyers of a SKU get.
    pub async fn file(&self, sku: &Sku) -> Result<Option<StoredFile>, DatabaseError> {
        current(&self.sql, sku).await
    }

    /// The file that a download began with, even if the merchant has replaced it since.
    pub(crate) async fn file_of_download(
        &self,
        sku: &Sku,
        file: Option<Uuid>,
    ) -> Result<Option<StoredFile>, DatabaseError> {
        match file {
            Some(_) => find(&self.sql, "id = $2", sku, file).await,
            None => self.file(sku).await,
        }
    }

    pub async fn chunk(&self, file: Uuid, nth: i32) -> Result<Option<Vec<u8>>, DatabaseError> {
        let chunk = sqlx::query_scalar(
            "select content from digital_file_part where file_id = $1 and nth = $2",
        );
        within(chunk.bind(file).bind(nth).fetch_optional(&self.sql)).await
    }

    /// Notes that a shopper has begun a download.
    pub(crate) async fn note_opened(&self, order: OrderId, sku: &Sku) -> Result<(), DatabaseError> {
        let note = sqlx::query(
            "insert into opened_download (order_id, sku) values ($1, $2) on conflict do nothing",
        );
        let note = note.bind(order.uuid()).bind(sku.as_str());
        within(note.execute(&self.sql)).await.map(drop)
    }

    /// Stores a piece. The file is for shoppers after the last one. Safe to repeat.
    pub(crate) async fn add_chunk(&self, sku: &Sku, chunk: &NewChunk) -> Result<(), NotStored> {
        let begin = sqlx::query(
            "insert into digital_file (id, sku, name, media_type) values ($1, $2, $3, $4) on conflict do nothing",
        );
        let begin = begin.bind(chunk.file).bind(sku.as_str());
        let begin = begin.bind(&chunk.name).bind(&chunk.media_type);
        within(begin.execute(&self.sql)).await?;
        let first = chunk.offset / CHUNK_BYTES as u64;
        for (nth, content) in (first..).zip(chunk.content.chunks(CHUNK_BYTES)) {
            let insert = sqlx::query(
                "insert into digital_file_part (file_id, nth, content) values ($1, $2, $3)
                 on conflict (file_id, nth) do update set content = excluded.content",
            );
            let nth = i32::try_from(nth).unwrap_or(i32::MAX);
            let insert = insert.bind(chunk.file).bind(nth).bind(content);
            within(insert.execute(&self.sql)).await?;
        }
        if chunk.is_last {
            let bytes = chunk.offset + chunk.content.len() as u64;
            self.complete(sku, chunk.file, bytes.cast_signed()).await?;
        }
        Ok(())
    }

    async fn complete(&self, sku: &Sku, file: Uuid, bytes: i64) -> Result<(), NotStored> {
        let is_complete = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let complete = sqlx::query(
                "update digital_file set bytes = $2, completed_at = now()
                 where id = $1 and $2 = (select sum(octet_length(content)) from digital_file_part where file_id = $1)",
            );
            let complete = complete.bind(file).bind(bytes);
            let is_complete = complete.execute(&mut *transaction).await?.rows_affected() == 1;
            // Somebody may still download the former file. Other uploads ended early.
            let forget = sqlx::query(
                "delete from digital_file where sku = $1 and $2 and created_at < now() - interval '1 hour'
                     and id not in (select id from digital_file where sku = $1 and completed_at is not null
                                    order by completed_at desc limit 2)",
            );
            let forget = forget.bind(sku.as_str()).bind(is_complete);
            forget.execute(&mut *transaction).await?;
            transaction.commit().await?;
            Ok(is_complete)
        });
        if is_complete.await? {
            Ok(())
        } else {
            Err(NotStored::Incomplete)
        }
    }
}
