//! Forwards an export of Shopify's customers or orders in parts, so that it needs little memory.

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    body::Body,
    extract::State,
    response::{IntoResponse, Response},
    routing::post,
};
use bytes::{Bytes, BytesMut};
use futures_util::{
    StreamExt,
    stream::{BoxStream, Fuse},
};
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use serde::Deserialize;
use storefront_service::{Context, ProblemResponse, invalid_field};
use storefront_types::{CallContext, Message, Problem, ProblemType};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use crate::{
    forward::{self, Answer, Call, Services},
    i18n::t,
};

/// As in the services.
pub(crate) const MAX_EXPORT_BYTES: usize = 256 * 1024 * 1024;

/// A service stores this much well within its timeout.
const PART_BYTES: usize = 8 * 1024 * 1024;

/// A program waits this long for the result. Proxies commonly give up after a minute.
const RESULT_TIMEOUT: Duration = Duration::from_secs(40);
const RESULT_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The paths for one kind of export.
#[derive(Clone, Copy)]
pub(crate) struct Kind {
    /// In the admin API, it imports without a preview. The dashboard's form has this path too.
    import: &'static str,
    pub(crate) imports: &'static str,
    /// The page of an import, without its id.
    pub(crate) page: &'static str,
}

const KINDS: [Kind; 2] = [
    Kind {
        import: "customers/import",
        imports: "customer-imports",
        page: "/customers/imports",
    },
    Kind {
        import: "imported-orders/import",
        imports: "order-imports",
        page: "/orders/imports",
    },
];

impl Kind {
    pub(crate) fn of(path: &str) -> Option<Self> {
        let mut all = KINDS.into_iter();
        all.find(|kind| path == kind.import || path == kind.imports)
    }
}

/// What the dashboard reads of an import.
#[derive(Deserialize)]
pub(crate) struct Import {
    pub(crate) id: Uuid,
    state: String,
    failure: Option<Message>,
}

/// The chunks of a file. `None` stands for a broken connection.
type Chunks<'a> = Fuse<BoxStream<'a, Option<Bytes>>>;

pub(crate) struct Upload<'a> {
    pub(crate) services: &'a Services,
    pub(crate) context: &'a CallContext,
    /// Those of the client's request.
    pub(crate) headers: &'a HeaderMap,
    pub(crate) kind: Kind,
}

impl Upload<'_> {
    /// Gets the token anew, because a slow upload outlasts one.
    async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Bytes,
    ) -> Result<Answer, ProblemResponse> {
        let services = self.services;
        let secret = forward::secret(self.headers)?;
        let token = services.token(self.context, self.headers, secret).await?;
        let path = format!("/admin/v1/{path}");
        let csv = HeaderValue::from_static("text/csv");
        let call = Call {
            method,
            path: &path,
            headers: HeaderMap::from_iter([(header::CONTENT_TYPE, csv)]),
            body,
            token: Some(token.token.clone()),
        };
        services
            .ask(services.owner_of(&path), self.context, &call)
            .await
    }

    /// Returns the first refusal, or else the answer to the last part. That goes to `target`, which
    /// can have a query.
    pub(crate) async fn send(
        &self,
        target: &str,
        file: BoxStream<'_, Option<Bytes>>,
    ) -> Result<Answer, ProblemResponse> {
        let mut file = file.fuse();
        let upload = Uuid::now_v7();
        let last = self.send_parts(upload, &mut file).await;
        let answer = match last {
            Ok(Ok((offset, part))) => {
                let mark = if target.contains('?') { '&' } else { '?' };
                let path = match offset {
                    0 => target.to_owned(),
                    _ => format!("{target}{mark}upload={upload}&offset={offset}"),
                };
                return self.ask(Method::POST, &path, part).await;
            }
            Ok(Err(refusal)) => Ok(refusal),
            Err(problem) => Err(problem),
        };
        // If this fails too, the parts expire.
        let path = format!("{}/{upload}", self.kind.imports);
        let _ = self.ask(Method::DELETE, &path, Bytes::new()).await;
        // A client shows a refusal only if it could send everything.
        let mut ignored = 0;
        while ignored <= MAX_EXPORT_BYTES {
            let Some(Some(chunk)) = file.next().await else {
                break;
            };
            ignored += chunk.len();
        }
        answer
    }

    /// Returns the last part with its offset, or else the service's refusal of an earlier one.
    async fn send_parts(
        &self,
        upload: Uuid,
        file: &mut Chunks<'_>,
    ) -> Result<Result<(usize, Bytes), Answer>, ProblemResponse> {
        let mut offset = 0;
        let mut waiting = BytesMut::new();
        while let Some(chunk) = file.next().await {
            let Some(chunk) = chunk else {
                let broken = Problem::new(ProblemType::InvalidRequest);
                return Err(broken.detail(t!("refused-broken-file")).into());
            };
            waiting.extend_from_slice(&chunk);
            if offset + waiting.len() > MAX_EXPORT_BYTES {
                let large = Problem::new(ProblemType::BodyTooLarge);
                return Err(large.detail(t!("shopify-large-file")).into());
            }
            while waiting.len() > PART_BYTES {
                // A service refuses a large body before it has arrived, which would look like a lost
                // answer. So the first part is small.
                let length = if offset == 0 { 1 } else { PART_BYTES };
                let imports = self.kind.imports;
                let path = format!("{imports}?upload={upload}&offset={offset}&has_more=true");
                let part = waiting.split_to(length).freeze();
                let answer = self.ask(Method::POST, &path, part).await?;
                if !answer.status.is_success() {
                    return Ok(Err(answer));
                }
                offset += length;
            }
        }
        Ok(Ok((offset, waiting.freeze())))
    }

    /// Waits longer than a service can, and answers as it would.
    async fn result(&self, mut answer: Answer) -> Result<Answer, ProblemResponse> {
        let began = Instant::now();
        while answer.status == StatusCode::ACCEPTED {
            let Ok(import) = serde_json::from_slice::<Import>(&answer.body) else {
                break;
            };
            match import.state.as_str() {
                "failed" => return Err(invalid_field("file", import.failure.unwrap_or_default())),
                "preview" | "done" => answer.status = StatusCode::OK,
                "checking" | "applying" if began.elapsed() < RESULT_TIMEOUT => {
                    sleep(RESULT_POLL_INTERVAL).await;
                    let path = format!("{}/{}", self.kind.imports, import.id);
                    match self.ask(Method::GET, &path, Bytes::new()).await {
                        Ok(newer) if newer.status.is_success() => answer.body = newer.body,
                        // The import goes on, and its `Location` tells more later.
                        _ => break,
                    }
                }
                _ => break,
            }
        }
        Ok(answer)
    }
}

/// The routes of the admin API that take an export.
pub(crate) fn routes() -> Router<Arc<Services>> {
    let paths = KINDS.iter().flat_map(|kind| [kind.import, kind.imports]);
    paths.fold(Router::new(), |routes, path| {
        let handler = post(upload).fallback(forward::forward);
        routes.route(&format!("/admin/v1/{path}"), handler)
    })
}

async fn upload(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    request: Request<Body>,
) -> Result<Response, ProblemResponse> {
    let (parts, body) = request.into_parts();
    // Nothing is read of a stranger's file.
    let secret = forward::secret(&parts.headers)?;
    services.token(&context, &parts.headers, secret).await?;
    let path = parts.uri.path().trim_start_matches("/admin/v1/");
    let upload = Upload {
        services: &services,
        context: &context,
        headers: &parts.headers,
        kind: Kind::of(path).ok_or(ProblemType::NotFound)?,
    };
    let target = match parts.uri.query() {
        Some(query) => format!("{path}?{query}"),
        None => path.to_owned(),
    };
    let file = body.into_data_stream().map(Result::ok).boxed();
    let answer = upload.send(&target, file).await?;
    Ok(upload.result(answer).await?.into_response())
}
