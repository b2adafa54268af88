//! The leader's job that downloads the external images of imported products.

use std::{collections::HashSet, time::Duration};

use bytes::Bytes;
use catalog_api::{Image, messages};
use catalog_products::{leadership::Leadership, store, store::Saved};
use futures_util::{StreamExt, stream};
use http::{Request, header};
use serde_json::json;
use sqlx::PgConnection;
use storefront_service::database::Pool;
use storefront_service::{
    audit,
    jobs::{Job, Progress},
};
use storefront_tls::{PublicClient, TlsError};
use storefront_types::{Message, ProductId};
use url::Url;
use uuid::Uuid;

use crate::{database::Origin, store::ImageStore};

/// Pause between two looks for images to copy.
const PAUSE: Duration = Duration::from_secs(1);

/// Time limit of one image.
const LIMIT: Duration = Duration::from_secs(30);

/// Images that are fetched at the same time. More would burden the other shop.
const MAX_CONCURRENCY: usize = 4;

/// Images of one product that are copied together: those of the product and its variants.
const BATCH_SIZE: i64 = 250;

/// Attempts for an image. There are 5 and 10 minutes between them.
const MAX_ATTEMPTS: i16 = 3;

/// Addresses that lead to each other.
const MAX_REDIRECTS: usize = 5;

/// Copies what is due. Cheap to clone.
#[derive(Clone)]
pub struct ImageCopier {
    pool: Pool,
    images: ImageStore,
    http: PublicClient,
}

/// An image that waits for its copy.
#[derive(sqlx::FromRow)]
struct PendingCopy {
    source: String,
    /// The copy of an earlier attempt, or of another product.
    src: Option<String>,
    attempts: i16,
}

impl ImageCopier {
    /// `allows_private`: also fetch from private addresses, for tests.
    pub fn new(pool: Pool, images: ImageStore, allows_private: bool) -> Result<Self, TlsError> {
        let http = match allows_private {
            true => PublicClient::new(LIMIT)?,
            false => PublicClient::of_strangers(LIMIT)?,
        };
        Ok(Self { pool, images, http })
    }

    /// Never returns.
    pub async fn run((copier, leadership): (Self, Leadership), job: Job) {
        let pass = || async {
            leadership
                .if_leader(copier.copy_next())
                .await
                .map(Progress::more_if)
        };
        let wakeups = leadership.wakeups();
        wakeups.run(&job, PAUSE, |due| due.has_images, pass).await;
    }

    /// Copies the images of one product. Returns false if nothing is due, or a standby lags.
    async fn copy_next(&self) -> Result<bool, sqlx::Error> {
        let next =
            "select product_id from picture_copy where due_at <= now() order by due_at limit 1";
        let next: Option<Uuid> = sqlx::query_scalar(next).fetch_optional(&self.pool).await?;
        let Some(product) = next else {
            return Ok(false);
        };
        if self.images.is_standby_behind().await? {
            return Ok(false);
        }
        let waiting = "select source, attempts, (select max(src) from picture_copy as known where known.source = picture_copy.source) as src
             from picture_copy where product_id = $1 and due_at <= now() limit $2";
        let waiting: Vec<PendingCopy> = sqlx::query_as(waiting)
            .bind(product)
            .bind(BATCH_SIZE)
            .fetch_all(&self.pool)
            .await?;
        let copy = async |pending: PendingCopy| {
            let copied = match pending.src.clone() {
                Some(src) => Ok(src),
                None => self.copy(&pending.source, product).await,
            };
            (pending, copied)
        };
        let mut copies =
            stream::iter(waiting.into_iter().map(copy)).buffer_unordered(MAX_CONCURRENCY);
        while let Some((pending, copied)) = copies.next().await {
            self.note(product, &pending, copied).await?;
            if self.images.is_standby_behind().await? {
                break;
            }
        }
        // Unfinished copies stay due, and must not keep their locks.
        drop(copies);
        if let Err(error) = self.replace(ProductId::new(product)).await {
            // Other products must not wait for this one.
            let later = "update picture_copy set due_at = now() + interval '1 minute' where product_id = $1 and src is not null";
            sqlx::query(later).bind(product).execute(&self.pool).await?;
            return Err(error);
        }
        Ok(true)
    }

    /// Stores an image, and returns its path. The error is for the merchant.
    async fn copy(&self, source: &str, product: Uuid) -> Result<String, Message> {
        let image = self.fetch(source).await?;
        let stored = self.images.add_from(image, product, Origin::Import).await;
        stored.map_err(|problem| {
            problem.0.message().unwrap_or_else(|| Message {
                code: problem.0.kind().map(|kind| kind.path().to_owned()),
                ..problem.0.title.into()
            })
        })
    }

    async fn fetch(&self, source: &str) -> Result<Bytes, Message> {
        let mut address = Url::parse(source).map_err(|error| error.to_string())?;
        for _ in 0..=MAX_REDIRECTS {
            let request = Request::get(address.as_str())
                .header(header::USER_AGENT, "storefront")
                .header(header::ACCEPT, "image/jpeg, image/png, image/webp")
                .body(Bytes::new())
                .map_err(|error| error.to_string())?;
            let response = self
                .http
                .send(request)
                .await
                .map_err(|error| error.to_string())?;
            let status = response.status();
            if status.is_success() {
                return Ok(response.into_body());
            }
            let next = response.headers().get(header::LOCATION);
            let next = next.and_then(|next| next.to_str().ok());
            address = match next.filter(|_| status.is_redirection()) {
                Some(next) => address.join(next).map_err(|error| error.to_string())?,
                None => return Err(messages::image_download_failed(status.to_string())),
            };
        }
        Err(messages::too_many_redirects())
    }

    async fn note(
        &self,
        product: Uuid,
        pending: &PendingCopy,
        copied: Result<String, Message>,
    ) -> Result<(), sqlx::Error> {
        let attempts = pending.attempts + 1;
        let (src, failure) = match copied {
            Ok(src) => (Some(src), None),
            Err(reason) => (None, Some(reason)),
        };
        let again = (src.is_none() && attempts < MAX_ATTEMPTS).then_some(i32::from(attempts) * 5);
        // A copy stays due until its product shows it.
        let update = "update picture_copy set src = $3, failure = $4, attempts = $5, failure_message = $7,
                 due_at = case when $3::text is null then now() + make_interval(mins => $6) else due_at end
             where product_id = $1 and source = $2";
        sqlx::query(update)
            .bind(product)
            .bind(&pending.source)
            .bind(src)
            .bind(failure.as_ref().map(|failure| &failure.text))
            .bind(attempts)
            .bind(again)
            .bind(failure.as_ref().map(sqlx::types::Json))
            .execute(&self.pool)
            .await
            .map(drop)
    }

    /// Gives a product the copies of its images. If this fails, they are still due.
    async fn replace(&self, id: ProductId) -> Result<(), sqlx::Error> {
        let mut sql = self.pool.begin().await?;
        if let Some(saved) = store::read(&mut sql, id).await? {
            show_copies(&mut sql, id, saved).await?;
        }
        let done =
            "update picture_copy set due_at = null where product_id = $1 and src is not null";
        sqlx::query(done).bind(id.uuid()).execute(&mut *sql).await?;
        sql.commit().await
    }
}

async fn show_copies(
    sql: &mut PgConnection,
    id: ProductId,
    saved: Saved,
) -> Result<(), sqlx::Error> {
    let mut record = saved.record.clone();
    let of_variants = record
        .variants
        .iter_mut()
        .filter_map(|variant| variant.image.as_mut());
    let images: Vec<&mut Image> = record.images.iter_mut().chain(of_variants).collect();
    let sources: Vec<&str> = images.iter().map(|image| image.src.as_str()).collect();
    let copies = store::copied_images(&mut *sql, &sources).await?;
    for image in images {
        if let Some(copy) = copies.get(&image.src) {
            image.src.clone_from(copy);
        }
    }
    // Two addresses can lead to the same image.
    let mut shown = HashSet::new();
    record
        .images
        .retain(|image| shown.insert(image.src.clone()));
    if record == saved.record {
        return Ok(());
    }
    store::replace(&mut *sql, id, &saved.record, &record).await?;
    store::publish(&mut *sql, &[id.uuid()]).await?;
    let version = saved.revision.version;
    let before = json!({"images": saved.record.images});
    let after = json!({"images": record.images});
    let object = (store::PRODUCT, &*id.to_string());
    let before = Some((version, &before));
    audit::record_change(&mut *sql, object, before, Some((version + 1, &after))).await
}

/// Makes the copies of all images due that products show from other shops. `owner`: only for
/// the products of this seller.
pub(crate) async fn copy_all(pool: &Pool, owner: Option<&str>) -> Result<(), sqlx::Error> {
    let enqueue = "insert into picture_copy (product_id, source)
         select distinct id, source #>> '{}' from product,
             lateral (select jsonb_path_query(content, '$.images[*].src') union select jsonb_path_query(content, '$.variants[*].image.src')) as pictures (source)
         where source #>> '{}' like 'http%' and ($1::text is null or owner = $1)
         on conflict (product_id, source) do update set due_at = now(), attempts = 0, failure = null";
    sqlx::query(enqueue)
        .bind(owner)
        .execute(pool)
        .await
        .map(drop)
}
