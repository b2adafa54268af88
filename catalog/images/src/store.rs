//! Images that staff and shoppers upload: checked, scaled, and stored in PostgreSQL and a
//! folder, or in an S3-compatible store.

pub(crate) mod emblem;

use std::{io::Cursor, path::Path, sync::Arc, time::Duration};

use anyhow::Context;
use bytes::Bytes;
use catalog_api::{IMAGE_SIZES, messages};
use catalog_products::response::database_error;
use http_body_util::{BodyExt, Full};
use image::{
    DynamicImage, ImageDecoder, ImageError, ImageReader, Limits,
    codecs::jpeg::JpegEncoder,
    error::{LimitError, LimitErrorKind},
    imageops::FilterType,
};
use object_store::{
    ClientOptions, ObjectStore, ObjectStoreExt, RetryConfig,
    aws::AmazonS3Builder,
    client::{
        HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
        HttpResponseBody, HttpService,
    },
    local::LocalFileSystem,
    path::Path as ObjectPath,
    prefix::PrefixStore,
};
use storefront_service::{ProblemResponse, database::Pool, jobs::Jobs};
use storefront_tls::PublicClient;
use storefront_types::{Message, Problem, ProblemType};
use tokio::sync::Semaphore;
use uuid::Uuid;

use crate::{
    backfill,
    cache::Cache,
    color,
    database::{ImageFile, Origin},
    fill, names,
};

/// Photos of a phone have up to 12 MB.
pub const MAX_UPLOAD_BYTES: usize = 15 * 1024 * 1024;

/// A small file can contain a huge image, which would need gigabytes of memory.
const MAX_SIDE: u32 = 12_000;
const MAX_DECODED_BYTES: u64 = 256 * 1024 * 1024;

/// The limit of the memory for an image in colour, as people know it.
const MAX_MEGAPIXELS: u64 = MAX_DECODED_BYTES / 3 / 1_000_000;

const QUALITY: u8 = 82;

/// Time limit of a request to an S3-compatible store.
const STORE_LIMIT: Duration = Duration::from_secs(15);

/// Somebody waits for each image. By default, the client tries ten times, for up to three minutes.
const STORE_RETRIES: usize = 2;

/// Sends the requests of `object_store`.
#[derive(Clone, Debug)]
struct StoreClient(PublicClient);

#[async_trait::async_trait]
impl HttpService for StoreClient {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (parts, body) = request.into_parts();
        let body = body
            .collect()
            .await
            .map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?
            .to_bytes();
        let response = self.0.send(http::Request::from_parts(parts, body)).await;
        let response = response.map_err(|error| HttpError::new(HttpErrorKind::Connect, error))?;
        Ok(response
            .map(|body| HttpResponseBody::new(Full::new(body).map_err(|never| match never {}))))
    }
}

impl HttpConnector for StoreClient {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

/// Where the images are. Cheap to clone.
#[derive(Clone)]
pub struct ImageStore {
    store: Arc<dyn ObjectStore>,
    /// The whole bucket, if `store` is a folder of it. Older images are at its root.
    bucket: Option<Arc<dyn ObjectStore>>,
    /// Set if `store` is a folder that caches PostgreSQL.
    cache: Option<Arc<Cache>>,
    /// One image at a time, because each needs a processor and up to 500 MB.
    work: Arc<Semaphore>,
}

impl ImageStore {
    /// Opens a folder or a URL such as `s3://bucket/folder`. The keys and the endpoint of S3 come
    /// from `AWS_...` variables.
    pub fn open(place: &str) -> anyhow::Result<Self> {
        match place.split_once("://") {
            Some(("s3", address)) => {
                let client = StoreClient(PublicClient::new(STORE_LIMIT)?);
                let builder = AmazonS3Builder::from_env()
                    .with_url(place)
                    .with_retry(RetryConfig {
                        max_retries: STORE_RETRIES,
                        retry_timeout: STORE_LIMIT,
                        ..RetryConfig::default()
                    })
                    .with_http_connector(client);
                let bucket = builder
                    .build()
                    .with_context(|| format!("cannot use {place}"))?;
                let folder = address.split_once('/').map_or("", |(_, folder)| folder);
                Ok(Self::in_folder(Arc::new(bucket), folder))
            }
            _ => {
                let files = LocalFileSystem::new_with_prefix(create_folder(place)?)?;
                Ok(Self::in_folder(Arc::new(files), ""))
            }
        }
    }

    /// Like [`Self::open`], but a folder is only a cache, and PostgreSQL has the images. Also call
    /// [`Self::start_jobs`].
    pub fn open_with_database(place: &str, pool: Pool) -> anyhow::Result<Self> {
        if place.starts_with("s3://") {
            return Self::open(place);
        }
        let cache = Cache::open(create_folder(place)?.to_owned(), pool)?;
        let mut images = Self::in_folder(Arc::new(cache.files.clone()), "");
        images.cache = Some(Arc::new(cache));
        Ok(images)
    }

    /// Starts the jobs that copy between the folder and PostgreSQL. They need the migrated schema.
    pub fn start_jobs(&self, jobs: &mut Jobs) {
        let Some(cache) = &self.cache else {
            return;
        };
        jobs.start(
            "image-cache",
            "this catalog's folder gets new and deleted images later",
            cache,
            fill::run,
        );
        jobs.start(
            "image-backfill",
            "images that only this catalog's folder has reach PostgreSQL later",
            cache,
            backfill::run,
        );
    }

    /// An empty `folder` means the whole store.
    fn in_folder(whole: Arc<dyn ObjectStore>, folder: &str) -> Self {
        let work = Arc::new(Semaphore::new(1));
        let folder = folder.trim_matches('/');
        if folder.is_empty() {
            return Self {
                store: whole,
                bucket: None,
                cache: None,
                work,
            };
        }
        Self {
            store: Arc::new(PrefixStore::new(whole.clone(), folder)),
            bucket: Some(whole),
            cache: None,
            work,
        }
    }

    /// Stores an image in all sizes, and returns the path of the largest one. Each owner has files
    /// of their own, so they can be deleted.
    pub async fn add(&self, upload: Bytes, owner: Uuid) -> Result<String, ProblemResponse> {
        self.add_from(upload, owner, Origin::Upload).await
    }

    pub(crate) async fn add_from(
        &self,
        upload: Bytes,
        owner: Uuid,
        origin: Origin,
    ) -> Result<String, ProblemResponse> {
        let permit = Arc::clone(&self.work)
            .acquire_owned()
            .await
            .map_err(|_| ProblemType::Unavailable)?;
        let hash = blake3::Hasher::new()
            .update(owner.as_bytes())
            .update(&upload)
            .finalize();
        let name = names::stem(hash);
        let scaled = tokio::task::spawn_blocking(move || {
            // The work goes on if the client hangs up, so it keeps its place.
            let _permit = permit;
            scale(&upload)
        });
        let scaled = scaled.await.map_err(|_| ProblemType::Internal)?;
        let scaled = scaled
            .map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(reason(&error)))?;
        let mut files = Vec::new();
        for (size, bytes) in IMAGE_SIZES.iter().zip(scaled) {
            files.push(ImageFile {
                name: format!("{name}-{size}.jpg"),
                content: bytes.into(),
            });
        }
        self.save(files, origin).await?;
        Ok(format!(
            "/images/{name}-{}.jpg",
            IMAGE_SIZES[IMAGE_SIZES.len() - 1]
        ))
    }

    async fn save(&self, files: Vec<ImageFile>, origin: Origin) -> Result<(), ProblemResponse> {
        if let Some(cache) = &self.cache {
            let inserted = cache.database.insert(&files, origin).await;
            inserted.map_err(database_error)?;
        }
        for file in files {
            let path = ObjectPath::from(file.name);
            let stored = self.store.put(&path, file.content.into()).await;
            stored.map_err(unavailable)?;
        }
        Ok(())
    }

    /// Whether bulk writes have to pause.
    pub(crate) async fn is_standby_behind(&self) -> Result<bool, sqlx::Error> {
        match &self.cache {
            Some(cache) => cache.database.is_standby_behind().await,
            None => Ok(false),
        }
    }

    /// Deletes an image that [`Self::add`] returned. Call it outside of a transaction, because it
    /// needs a connection of its own.
    pub async fn delete(&self, src: &str) -> object_store::Result<()> {
        let largest = IMAGE_SIZES[IMAGE_SIZES.len() - 1];
        let Some(name) = src
            .strip_prefix("/images/")
            .and_then(|name| name.strip_suffix(&format!("-{largest}.jpg")))
        else {
            return Ok(());
        };
        if let Some(cache) = &self.cache {
            let deleted = cache.database.delete(src).await;
            deleted.map_err(|error| object_store::Error::Generic {
                store: "PostgreSQL",
                source: Box::new(error),
            })?;
            cache.finish_downloads().await;
        }
        for size in IMAGE_SIZES {
            let path = ObjectPath::from(format!("{name}-{size}.jpg"));
            match self.store.delete(&path).await {
                Ok(()) | Err(object_store::Error::NotFound { .. }) => {}
                Err(error) => return Err(error),
            }
            let Some(bucket) = &self.bucket else {
                continue;
            };
            match bucket.delete(&path).await {
                // With access only to the folder, the shop has no images at the root.
                Ok(())
                | Err(
                    object_store::Error::NotFound { .. }
                    | object_store::Error::PermissionDenied { .. },
                ) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// `None` if there is no image with this name.
    pub async fn get(&self, name: &str) -> Result<Option<Bytes>, ProblemResponse> {
        if !names::is_valid(name) {
            return Ok(None);
        }
        let path = ObjectPath::from(name);
        for store in [&self.store].into_iter().chain(&self.bucket) {
            match store.get(&path).await {
                Ok(found) => return found.bytes().await.map(Some).map_err(unavailable),
                // Without the right to list the bucket, S3 refuses the names that it does not have.
                Err(
                    object_store::Error::NotFound { .. }
                    | object_store::Error::PermissionDenied { .. },
                ) => {}
                Err(error) => return Err(unavailable(error)),
            }
        }
        match &self.cache {
            Some(cache) => cache.on_miss(name).await,
            None => Ok(None),
        }
    }
}

fn create_folder(place: &str) -> anyhow::Result<&Path> {
    let folder = place.strip_prefix("file://").unwrap_or(place);
    std::fs::create_dir_all(folder).with_context(|| format!("cannot create {folder}"))?;
    Ok(Path::new(folder))
}

fn unavailable(error: object_store::Error) -> ProblemResponse {
    tracing::error!(%error, "the store for pictures fails");
    Problem::new(ProblemType::Unavailable)
        .detail(messages::image_store_unavailable())
        .into()
}

/// Says what to do about an image that cannot be stored.
fn reason(error: &ImageError) -> Message {
    match error {
        ImageError::Limits(_) => messages::image_too_large(MAX_MEGAPIXELS, MAX_SIDE),
        ImageError::Unsupported(_) => messages::unsupported_image(),
        _ => messages::damaged_image(error.to_string()),
    }
}

/// Encodes the image again, so it has no location or other data of the camera.
fn scale(upload: &[u8]) -> image::ImageResult<Vec<Vec<u8>>> {
    let mut limits = Limits::default();
    (
        limits.max_image_width,
        limits.max_image_height,
        limits.max_alloc,
    ) = (Some(MAX_SIDE), Some(MAX_SIDE), Some(MAX_DECODED_BYTES));
    let mut reader = ImageReader::new(Cursor::new(upload)).with_guessed_format()?;
    reader.limits(limits);
    let mut decoder = reader.into_decoder()?;
    // The decoder itself does not compare the size of the whole image with the limit.
    if decoder.total_bytes() > MAX_DECODED_BYTES {
        return Err(ImageError::Limits(LimitError::from_kind(
            LimitErrorKind::InsufficientMemory,
        )));
    }
    let orientation = decoder.orientation()?;
    let mut image = color::decode_as_srgb(decoder, upload)?;
    image.apply_orientation(orientation);
    let encode = |size: u32| {
        let is_small = image.width() <= size && image.height() <= size;
        let scaled = if is_small {
            image.clone()
        } else {
            image.resize(size, size, FilterType::Triangle)
        };
        let mut bytes = Vec::new();
        JpegEncoder::new_with_quality(&mut bytes, QUALITY).encode_image(&on_white(&scaled))?;
        Ok(bytes)
    };
    IMAGE_SIZES.iter().map(|size| encode(*size)).collect()
}

/// JPEG has no transparency.
fn on_white(image: &DynamicImage) -> DynamicImage {
    if !image.color().has_alpha() {
        return image.to_rgb8().into();
    }
    let mut flat = image::RgbImage::from_pixel(image.width(), image.height(), image::Rgb([255; 3]));
    for (x, y, pixel) in image.to_rgba8().enumerate_pixels() {
        let alpha = u32::from(pixel[3]);
        let mix = |channel: u8| {
            u8::try_from((u32::from(channel) * alpha + 255 * (255 - alpha)) / 255)
                .unwrap_or(u8::MAX)
        };
        flat.put_pixel(
            x,
            y,
            image::Rgb([mix(pixel[0]), mix(pixel[1]), mix(pixel[2])]),
        );
    }
    flat.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn images_are_in_the_folder_of_the_url_and_older_ones_are_still_found() {
        let bucket: Arc<dyn ObjectStore> = Arc::new(object_store::memory::InMemory::new());
        let old = ObjectPath::from("old-1600.jpg");
        bucket.put(&old, "old".into()).await.unwrap();
        let images = ImageStore::in_folder(bucket.clone(), "shop/pictures/");
        let mut png = Vec::new();
        DynamicImage::new_rgb8(2, 2)
            .write_to(&mut Cursor::new(&mut png), image::ImageFormat::Png)
            .unwrap();
        let Ok(src) = images.add(png.into(), Uuid::nil()).await else {
            panic!("the picture is refused");
        };
        let name = src.strip_prefix("/images/").unwrap();
        let stored = ObjectPath::from(format!("shop/pictures/{name}"));
        assert!(bucket.get(&stored).await.is_ok());
        let get = async |name: &str| images.get(name).await.unwrap();
        assert!(get(name).await.is_some());
        assert_eq!(get("old-1600.jpg").await.unwrap(), "old");

        images.delete("/images/old-1600.jpg").await.unwrap();
        assert!(get("old-1600.jpg").await.is_none());
    }

    #[test]
    fn images_are_scaled_and_lose_their_transparency() {
        let mut png = Vec::new();
        let clear = image::RgbaImage::from_pixel(1_000, 500, image::Rgba([0, 0, 0, 0]));
        DynamicImage::from(clear)
            .write_to(&mut Cursor::new(&mut png), image::ImageFormat::Png)
            .unwrap();
        let scaled = scale(&png).unwrap();
        let sizes: Vec<_> = scaled
            .iter()
            .map(|jpeg| image::load_from_memory(jpeg).unwrap())
            .collect();
        assert_eq!(
            sizes
                .iter()
                .map(|image| (image.width(), image.height()))
                .collect::<Vec<_>>(),
            [(320, 160), (800, 400), (1_000, 500)]
        );
        assert!(sizes[0].to_rgb8().pixels().all(|pixel| pixel[0] > 250));
        assert!(scale(b"<svg/>").is_err() && scale(&png[..100]).is_err());
    }
}
