//! Forwards the files of a multipart form: images, tables and downloads.

use axum::{
    body::Body,
    extract::{FromRequest, Multipart, multipart::Field},
};
use bytes::BytesMut;
use catalog_api::UploadedPicture;
use http::{HeaderMap, HeaderValue, Method, Request, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

use super::{PRODUCT_FILE, Refused, Sender};
use crate::{
    forward::{Answer, MAX_UPLOAD_BYTES, read_file},
    i18n::t,
    resource::Resource,
};

/// Where staff upload images for the home page.
const SHOP_IMAGES: &str = "shop/pictures";

/// Precedes `logo`, `icon` and `banner`.
const BRAND_IMAGES: &str = "shop/images/";

/// A chunk of a file that shoppers buy. `orders` accepts no larger ones.
const CHUNK_BYTES: usize = 8 * 1024 * 1024;

/// The path for a product file. Colleagues see its name, and can assign the columns of any table.
fn file_path(name: &str) -> String {
    let name = utf8_percent_encode(name, NON_ALPHANUMERIC);
    format!("{PRODUCT_FILE}?assign=true&file_name={name}")
}

pub(super) async fn parts_of(request: Request<Body>) -> Result<Multipart, Refused> {
    let parts = Multipart::from_request(request, &()).await;
    parts.map_err(|_| Refused::broken_file())
}

pub(super) async fn first_part(parts: &mut Multipart) -> Result<Field<'_>, Refused> {
    let part = parts.next_field().await.ok().flatten();
    part.ok_or_else(Refused::broken_file)
}

impl Sender<'_> {
    /// Sends the only file of a form as CSV. `too_large` is the refusal of one above `max_bytes`.
    pub(super) async fn upload_csv(
        &self,
        method: &Method,
        path: &str,
        request: Request<Body>,
        max_bytes: usize,
        too_large: String,
    ) -> Result<Answer, Refused> {
        let mut parts = parts_of(request).await?;
        let part = first_part(&mut parts).await?;
        let file = read_file(part).await.map_err(|_| Refused::broken_file())?;
        if file.len() > max_bytes {
            return Err(Refused::new(ProblemType::BodyTooLarge, too_large));
        }
        let csv = HeaderValue::from_static("text/csv");
        let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, csv)]);
        Refused::unless_success(self.ask(method, path, headers, file).await?)
    }

    /// Sends a file that shoppers buy in chunks, so that it needs little memory.
    async fn upload_file(&self, path: &str, request: Request<Body>) -> Result<String, Refused> {
        let broken = |_| {
            ProblemResponse::from(
                Problem::new(ProblemType::InvalidRequest).detail(t!("refused-broken-file")),
            )
        };
        let mut parts = Multipart::from_request(request, &())
            .await
            .map_err(|_| ProblemResponse::from(ProblemType::InvalidRequest))?;
        while let Some(mut part) = parts.next_field().await.map_err(broken)? {
            let Some(name) = part.file_name().filter(|name| !name.is_empty()) else {
                continue;
            };
            let name = utf8_percent_encode(name, NON_ALPHANUMERIC).to_string();
            let kind = part
                .content_type()
                .and_then(|kind| HeaderValue::from_str(kind).ok());
            let kind = kind.unwrap_or(HeaderValue::from_static("application/octet-stream"));
            let upload = uuid::Uuid::now_v7();
            let mut waiting = BytesMut::new();
            let mut offset = 0;
            let mut has_more = true;
            while has_more {
                let next = part.chunk().await.map_err(broken)?;
                let is_end = next.is_none();
                waiting.extend_from_slice(&next.unwrap_or_default());
                while has_more && (is_end || waiting.len() > CHUNK_BYTES) {
                    let chunk = waiting.split_to(waiting.len().min(CHUNK_BYTES));
                    has_more = !is_end || !waiting.is_empty();
                    let query =
                        format!("name={name}&upload={upload}&offset={offset}&has_more={has_more}");
                    offset += chunk.len();
                    let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, kind.clone())]);
                    let path = format!("{path}?{query}");
                    let answer = self
                        .ask(&Method::POST, &path, headers, chunk.freeze())
                        .await?;
                    Refused::unless_success(answer)?;
                }
            }
        }
        Ok(format!("/{}?done=saved", path.trim_end_matches("/file")))
    }

    /// Adds the images of a form to a product, or stores one of the shop itself.
    pub(super) async fn upload(
        &self,
        path: &str,
        request: Request<Body>,
    ) -> Result<String, Refused> {
        if path.starts_with("stock/") {
            return self.upload_file(path, request).await;
        }
        let broken = |_| {
            ProblemResponse::from(
                Problem::new(ProblemType::InvalidRequest).detail(t!("refused-broken-file")),
            )
        };
        let is_table = path == PRODUCT_FILE;
        let mut parts = Multipart::from_request(request, &())
            .await
            .map_err(|_| ProblemResponse::from(ProblemType::InvalidRequest))?;
        while let Some(part) = parts.next_field().await.map_err(broken)? {
            let kind = part
                .content_type()
                .and_then(|kind| HeaderValue::from_str(kind).ok());
            let kind = kind.or_else(|| {
                is_table.then_some(HeaderValue::from_static("application/octet-stream"))
            });
            let path = &match path {
                PRODUCT_FILE => file_path(part.file_name().unwrap_or_default()),
                path => path.to_owned(),
            };
            let file = read_file(part).await.map_err(broken)?;
            if file.len() > MAX_UPLOAD_BYTES {
                let detail = match is_table {
                    true => t!("refused-large-table"),
                    false => t!("refused-large-picture"),
                };
                let problem = Problem::new(ProblemType::BodyTooLarge).detail(detail);
                return Err(ProblemResponse::from(problem).into());
            }
            if is_table && file.is_empty() {
                let detail = t!("refused-empty-file");
                let problem = Problem::new(ProblemType::InvalidRequest).detail(detail);
                return Err(ProblemResponse::from(problem).into());
            }
            let Some(kind) = kind.filter(|_| !file.is_empty()) else {
                continue;
            };
            let answer = self
                .ask(
                    &Method::POST,
                    path,
                    HeaderMap::from_iter([(header::CONTENT_TYPE, kind)]),
                    file,
                )
                .await?;
            let answer = Refused::unless_success(answer)?;
            // Any block can show the image, so the page only says where it is.
            if path == SHOP_IMAGES {
                let UploadedPicture { src } =
                    Resource::new(&Method::POST, path, &answer).parse()?;
                let src = utf8_percent_encode(&src, NON_ALPHANUMERIC);
                return Ok(format!("/content?picture={src}"));
            }
        }
        if path.starts_with(BRAND_IMAGES) {
            return Ok("/settings?done=saved".to_owned());
        }
        // Nothing is saved before the merchant has seen the changes.
        if is_table {
            return Ok(format!("/{PRODUCT_FILE}"));
        }
        Ok(format!(
            "/{}?done=saved",
            path.trim_end_matches("/pictures")
        ))
    }
}
