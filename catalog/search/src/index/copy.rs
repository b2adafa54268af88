//! Copies the search index from the catalog that writes it.
//!
//! Segments never change, so a catalog fetches only the files that it lacks, and the list of
//! segments last.

use std::{
    collections::{HashSet, VecDeque},
    fmt, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use axum::{
    Json,
    body::Body,
    extract::{Path as UrlPath, Query, State},
    response::{IntoResponse, Response},
};
use futures_util::TryStreamExt;
use http::{Request, StatusCode, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use serde::{Deserialize, Serialize};
use storefront_service::ProblemResponse;
use storefront_tls::{HttpClient, RequestBody, service_connector};
use storefront_types::ProblemType;
use time::OffsetDateTime;
use tokio::{fs::File, io::AsyncWriteExt, time::timeout};
use tokio_util::io::{ReaderStream, StreamReader};
use uuid::Uuid;

use super::folder::META;
use crate::documents::Snapshot;

/// Path of the list of files, and of each file.
pub(crate) const LIST: &str = "/v1/index";
pub(crate) const FILE: &str = "/v1/index/{generation}/{file}";

/// The writer keeps the files of an old snapshot for this time after the last request for one of
/// them.
const RETENTION: Duration = Duration::from_secs(60);

/// Old snapshots that the writer keeps for others.
const MAX_KEPT: usize = 100;

/// Longest wait for a response or for the next part of a file.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// A catalog has the lease before it has opened its index, and the former writer withdraws its files.
/// A writer that offers nothing for longer is building a new index, or has a fault.
const MAX_HANDOVER: Duration = Duration::from_secs(10);

/// Size limit of the list of files.
const MAX_LIST_BYTES: usize = 16 * 1024 * 1024;

#[derive(Debug, Serialize, Deserialize)]
struct Manifest {
    generation: String,
    #[serde(with = "time::serde::rfc3339")]
    as_of: OffsetDateTime,
    /// `None` if the caller has this generation.
    index: Option<Files>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Files {
    /// The content of `meta.json`.
    meta: String,
    sizes: Vec<(PathBuf, u64)>,
}

struct Kept {
    generation: String,
    snapshot: Arc<Snapshot>,
    used: Instant,
}

/// The snapshots that other catalogs can copy.
pub struct Copies {
    folder: PathBuf,
    /// Distinguishes the generations of this process from those of others.
    process: Uuid,
    /// The newest is the last one, with the time for which it is current.
    kept: Mutex<(VecDeque<Kept>, u64, OffsetDateTime)>,
}

impl Copies {
    pub(crate) fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            process: Uuid::new_v4(),
            kept: Mutex::new((VecDeque::new(), 0, OffsetDateTime::UNIX_EPOCH)),
        }
    }

    /// Offers a snapshot of this catalog's own writer.
    pub(super) fn offer(&self, snapshot: &Arc<Snapshot>) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let (snapshots, count, _) = &mut *kept;
        *count += 1;
        snapshots.retain(|kept| kept.used.elapsed() < RETENTION);
        while snapshots.len() >= MAX_KEPT {
            snapshots.pop_front();
        }
        let generation = format!("{}-{count}", self.process.simple());
        snapshots.push_back(Kept {
            generation,
            snapshot: Arc::clone(snapshot),
            used: Instant::now(),
        });
    }

    pub(super) fn confirm(&self, as_of: OffsetDateTime) {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner).2 = as_of;
    }

    /// Another catalog became the writer.
    pub(super) fn withdraw(&self) {
        self.kept
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .0
            .clear();
    }

    fn manifest(&self, known: Option<&str>) -> Option<Manifest> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let as_of = kept.2;
        let newest = kept.0.back_mut()?;
        newest.used = Instant::now();
        let generation = newest.generation.clone();
        if known == Some(&generation) {
            return Some(Manifest {
                generation,
                as_of,
                index: None,
            });
        }
        let size = |name: PathBuf| Some((self.folder.join(&name).metadata().ok()?.len(), name));
        let files = newest
            .snapshot
            .meta
            .list_segment_files()
            .into_iter()
            .filter_map(size);
        let sizes = files.map(|(size, name)| (name, size)).collect();
        let meta = serde_json::to_string(&newest.snapshot.meta).ok()?;
        Some(Manifest {
            generation,
            as_of,
            index: Some(Files { meta, sizes }),
        })
    }

    fn file(&self, generation: &str, name: &str) -> Option<PathBuf> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let kept = kept
            .0
            .iter_mut()
            .find(|kept| kept.generation == generation)?;
        kept.used = Instant::now();
        kept.snapshot
            .meta
            .list_segment_files()
            .contains(Path::new(name))
            .then(|| self.folder.join(name))
    }
}

#[derive(Deserialize)]
pub(crate) struct Known {
    known: Option<String>,
}

/// `GET /v1/index`. Internal.
pub(crate) async fn list(
    State(copies): State<Arc<Copies>>,
    Query(query): Query<Known>,
) -> Response {
    match copies.manifest(query.known.as_deref()) {
        Some(manifest) => Json(manifest).into_response(),
        None => ProblemResponse::from(ProblemType::NotFound).into_response(),
    }
}

/// `GET /v1/index/{generation}/{file}`. Internal.
pub(crate) async fn file(
    State(copies): State<Arc<Copies>>,
    UrlPath((generation, name)): UrlPath<(String, String)>,
) -> Response {
    let Some(path) = copies.file(&generation, &name) else {
        return ProblemResponse::from(ProblemType::NotFound).into_response();
    };
    match File::open(&path).await {
        Ok(file) => Body::from_stream(ReaderStream::with_capacity(file, 64 * 1024)).into_response(),
        Err(error) => {
            tracing::warn!(%error, path = %path.display(), "cannot read a file of the search index");
            ProblemResponse::from(ProblemType::Internal).into_response()
        }
    }
}

/// Fetches the index of the writer.
pub(super) struct Follower {
    http: HttpClient,
    folder: PathBuf,
    generation: Option<String>,
    /// Searches use `generation`. Until then, each fetch repeats it.
    is_shown: bool,
    /// The first `404` since the last successful fetch.
    missing_since: Option<Instant>,
}

/// The writer has responded to this URL with `404`.
#[derive(Debug)]
struct NotOffered(String);

impl fmt::Display for NotOffered {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "the writer does not offer {} yet", self.0)
    }
}

impl std::error::Error for NotOffered {}

/// The response of the writer.
pub(super) struct Fetched {
    pub(super) as_of: OffsetDateTime,
    /// The files of the index, if it changed.
    pub(super) files: Option<HashSet<PathBuf>>,
}

impl Follower {
    pub(super) fn new(folder: PathBuf) -> Self {
        Self {
            http: HttpClient::new(service_connector()),
            folder,
            generation: None,
            is_shown: false,
            missing_since: None,
        }
    }

    pub(super) fn mark_shown(&mut self) {
        self.is_shown = true;
    }

    async fn get(&self, url: &str) -> anyhow::Result<Incoming> {
        let request = Request::get(url)
            .header(header::ACCEPT, "*/*")
            .body(RequestBody::empty())?;
        let response = timeout(READ_TIMEOUT, self.http.send(request))
            .await
            .context("no response in time")??;
        if response.status() == StatusCode::NOT_FOUND {
            return Err(NotOffered(url.to_owned()).into());
        }
        ensure!(
            response.status() == StatusCode::OK,
            "{url} returned {}",
            response.status()
        );
        Ok(response.into_body())
    }

    /// Copies what changed. If it fails, the local index stays as it was. `None` while the writer
    /// changes.
    pub(super) async fn fetch(&mut self, writer: &str) -> anyhow::Result<Option<Fetched>> {
        match self.copy(writer).await {
            Ok(fetched) => {
                self.missing_since = None;
                Ok(Some(fetched))
            }
            Err(error) if error.is::<NotOffered>() => {
                let since = self.missing_since.get_or_insert_with(Instant::now);
                (since.elapsed() < MAX_HANDOVER)
                    .then_some(None)
                    .ok_or(error)
            }
            Err(error) => Err(error),
        }
    }

    async fn copy(&mut self, writer: &str) -> anyhow::Result<Fetched> {
        let known = self
            .generation
            .as_ref()
            .filter(|_| self.is_shown)
            .map(|generation| format!("?known={generation}"))
            .unwrap_or_default();
        let body = self.get(&format!("http://{writer}{LIST}{known}")).await?;
        let body = http_body_util::Limited::new(body, MAX_LIST_BYTES).collect();
        let body = timeout(READ_TIMEOUT, body)
            .await
            .context("the list of files is late")?;
        let manifest: Manifest =
            serde_json::from_slice(&body.map_err(|error| anyhow::anyhow!(error))?.to_bytes())?;
        let Some(Files { meta, sizes }) = manifest.index else {
            return Ok(Fetched {
                as_of: manifest.as_of,
                files: None,
            });
        };
        tokio::fs::create_dir_all(&self.folder).await?;
        // Two writers can use the same name for different lists of deleted documents.
        let process = |generation: &str| generation.split('-').next().map(str::to_owned);
        let is_new_writer =
            self.generation.as_deref().and_then(process) != process(&manifest.generation);
        for (name, size) in &sizes {
            let target = self.folder.join(name);
            let is_here = tokio::fs::metadata(&target)
                .await
                .is_ok_and(|file| file.len() == *size);
            ensure!(
                name.components().count() == 1,
                "{} is no name of a file",
                name.display()
            );
            if !is_here
                || (is_new_writer && name.extension().is_some_and(|extension| extension == "del"))
            {
                let url = format!(
                    "http://{writer}{LIST}/{}/{}",
                    manifest.generation,
                    name.display()
                );
                self.download(&url, &target, *size)
                    .await
                    .with_context(|| format!("cannot copy {}", name.display()))?;
            }
        }
        write(&self.folder.join(META), meta.as_bytes()).await?;
        self.generation = Some(manifest.generation);
        self.is_shown = false;
        Ok(Fetched {
            as_of: manifest.as_of,
            files: Some(sizes.into_iter().map(|(name, _)| name).collect()),
        })
    }

    async fn download(&self, url: &str, target: &Path, size: u64) -> anyhow::Result<()> {
        let mut source = StreamReader::new(
            self.get(url)
                .await?
                .into_data_stream()
                .map_err(io::Error::other),
        );
        let part = temporary(target);
        let mut file = File::create(&part).await?;
        let copied = tokio::io::copy_buf(&mut source, &mut file).await?;
        ensure!(copied == size, "{copied} of {size} bytes arrived");
        file.sync_all().await?;
        Ok(tokio::fs::rename(part, target).await?)
    }
}

/// Files that begin with a dot do not belong to the index.
fn temporary(target: &Path) -> PathBuf {
    target.with_file_name(format!(
        ".part-{}",
        target.file_name().unwrap_or_default().to_string_lossy()
    ))
}

async fn write(target: &Path, content: &[u8]) -> io::Result<()> {
    let part = temporary(target);
    let mut file = File::create(&part).await?;
    file.write_all(content).await?;
    file.sync_all().await?;
    tokio::fs::rename(part, target).await
}

#[cfg(test)]
mod tests {
    use axum::{Router, routing::get};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_writer_without_an_index_is_a_failure_only_after_the_handover() {
        let folder = tempfile::tempdir().unwrap();
        let copies = Arc::new(Copies::new(folder.path().to_owned()));
        let routes: Router = Router::new().route(LIST, get(list)).with_state(copies);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let writer = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move { axum::serve(listener, routes).await });

        let mut follower = Follower::new(folder.path().to_owned());
        assert!(follower.fetch(&writer).await.unwrap().is_none());
        follower.missing_since = Instant::now().checked_sub(MAX_HANDOVER);
        let late = follower.fetch(&writer).await;
        assert!(late.is_err_and(|error| error.is::<NotOffered>()));
    }
}
