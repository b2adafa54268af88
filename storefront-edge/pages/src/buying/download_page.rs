//! Sends a file that a shopper bought. `orders` has it in chunks, and any region can send the next
//! one.

use axum::{
    body::Body,
    extract::{Path, Query, State},
    response::Response,
};
use bytes::Bytes;
use futures_util::stream;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use minijinja::context;
use orders_api::{FILE_BYTES_HEADER, FILE_ID_HEADER, FILE_NAME_HEADER, paths};
use serde::{Deserialize, Serialize};
use storefront_edge_traffic::upstream::Answer;
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType};
use uuid::Uuid;

use super::order_pages;
use crate::{Shop, forms, html, view};

/// What the link says. `orders` checks it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Link {
    sku: String,
    until: String,
    token: String,
}

/// A running download.
struct Download {
    shop: Shop,
    context: CallContext,
    path: String,
    file: String,
    next_chunk: u64,
    left: u64,
}

/// Asks for a chunk of the file. Later chunks name the file of the first one, because the merchant may
/// replace it meanwhile.
async fn chunk(
    shop: &Shop,
    context: &CallContext,
    path: &str,
    number: u64,
    file: &str,
) -> Result<Answer, Problem> {
    let path = match file {
        "" => format!("{path}&part={number}"),
        file => format!("{path}&part={number}&file={file}"),
    };
    let headers = HeaderMap::new();
    let answer = shop.ask_orders(context, (Method::GET, &path), &headers, Bytes::new());
    let answer = answer.await?;
    if answer.status.is_success() {
        Ok(answer)
    } else {
        Err(forms::problem_of(&answer))
    }
}

impl Download {
    /// The next chunk, or `None` after the last one.
    async fn next(mut self) -> Result<Option<(Bytes, Self)>, std::io::Error> {
        if self.left == 0 {
            return Ok(None);
        }
        let answer = chunk(
            &self.shop,
            &self.context,
            &self.path,
            self.next_chunk,
            &self.file,
        );
        let answer = answer.await.map_err(|problem| {
            tracing::info!(problem = problem.title, "a download ended early");
            std::io::Error::other("a part of the file is missing")
        })?;
        self.next_chunk += 1;
        self.left = self.left.saturating_sub(answer.body.len() as u64);
        Ok(Some((answer.body, self)))
    }
}

pub(super) async fn download(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    Query(link): Query<Link>,
    headers: HeaderMap,
) -> Response {
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    let query = view::query([
        ("sku", link.sku.as_str()),
        ("until", &link.until),
        ("token", &link.token),
    ]);
    let path = format!(
        "{}?{query}",
        paths::DOWNLOAD.replace("{id}", &id.to_string())
    );
    let first = match chunk(&shop, &context, &path, 0, "").await {
        Ok(first) => first,
        Err(problem) if problem.kind() == Some(ProblemType::Forbidden) => {
            let order = order_pages::page_of(&headers, id);
            return html::private(
                &shop,
                StatusCode::FORBIDDEN,
                "download.html",
                context! { order },
            );
        }
        Err(problem) => return html::problem(&shop, &problem),
    };
    let text = |name: &str| {
        let value = first
            .headers
            .get(name)
            .and_then(|value| value.to_str().ok());
        value.unwrap_or_default().to_owned()
    };
    let bytes: u64 = text(FILE_BYTES_HEADER).parse().unwrap_or_default();
    let name = text(FILE_NAME_HEADER);
    let kind = first.headers.get(header::CONTENT_TYPE).cloned();
    let rest = Download {
        file: text(FILE_ID_HEADER),
        next_chunk: 1,
        left: bytes.saturating_sub(first.body.len() as u64),
        shop,
        context,
        path,
    };
    let chunks = stream::try_unfold((Some(first.body), rest), |(first, rest)| async move {
        match first {
            Some(first) => Ok(Some((first, (None, rest)))),
            None => Ok::<_, std::io::Error>(
                rest.next()
                    .await?
                    .map(|(chunk, rest)| (chunk, (None, rest))),
            ),
        }
    });
    let mut response = Response::new(Body::from_stream(chunks));
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(bytes));
    headers.extend(kind.map(|kind| (header::CONTENT_TYPE, kind)));
    // A page or an image with a script must not run in the origin of the shop.
    let disposition = HeaderValue::try_from(format!("attachment; filename*=UTF-8''{name}"));
    let disposition = disposition.unwrap_or(HeaderValue::from_static("attachment"));
    headers.insert(header::CONTENT_DISPOSITION, disposition);
    headers.insert(
        header::X_CONTENT_TYPE_OPTIONS,
        HeaderValue::from_static("nosniff"),
    );
    headers.insert(
        header::CACHE_CONTROL,
        HeaderValue::from_static("private, no-store"),
    );
    response
}
