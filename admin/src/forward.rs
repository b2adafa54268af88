//! Forwards requests to the admin API of the service that owns the path.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use accounts_api::{ADDRESS_HEADER, StaffToken, paths::admin};
use axum::{
    body::Body,
    extract::{
        State,
        multipart::{Field, MultipartError},
    },
    response::{IntoResponse, Response},
};
use bytes::{Bytes, BytesMut};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use quick_cache::sync::Cache;
use storefront_failover::{PeerError, Peers, Primary};
use storefront_service::{Context, ProblemResponse};
use storefront_types::{CallContext, Problem, ProblemType};

use crate::{
    config::Config,
    cookie, messages,
    operations::Sources,
    owners::{self, Owner},
};

/// Longest wait for a service.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Size limit of a body from someone who is not signed in, and of JSON for a service.
pub(crate) const MAX_BODY_BYTES: usize = 1024 * 1024;

/// Size limit of other bodies. Photos of a phone have up to 12 MB, and a product with 2,048
/// variants has 400 KB.
pub(crate) const MAX_UPLOAD_BYTES: usize = 15 * 1024 * 1024;

/// Size limit of a file that shoppers buy, with the other fields of its form. `orders` has the same
/// limit for the file.
pub(crate) const MAX_FILE_BYTES: usize = (1024 + 1) * 1024 * 1024;

/// Size limit of a list of licence keys, as in `orders`.
const MAX_KEYS_BYTES: usize = 4 * 1024 * 1024;

/// A revoked session or key stops working after this time.
const TOKEN_REFRESH: Duration = Duration::from_secs(5);

/// Tokens are valid for 10 minutes. While `accounts` does not answer, staff can work on with the
/// last one.
const TOKEN_MAX_AGE: Duration = Duration::from_secs(540);

/// Sessions and API keys whose tokens are remembered.
pub(crate) const CACHED_TOKENS: usize = 10_000;

/// The catalog sends it with the profile of a shop that has sellers.
pub(crate) const HAS_SELLERS: &str = "has-sellers";

/// Headers that services and clients may see.
const FORWARDED: [HeaderName; 11] = [
    HeaderName::from_static(HAS_SELLERS),
    header::USER_AGENT,
    HeaderName::from_static(ADDRESS_HEADER),
    header::CONTENT_TYPE,
    header::ACCEPT,
    header::ALLOW,
    header::IF_MATCH,
    header::ETAG,
    header::LOCATION,
    header::CACHE_CONTROL,
    header::RETRY_AFTER,
];

pub(crate) struct Services {
    pub(crate) accounts: Peers,
    orders: Peers,
    pub(crate) catalog: Peers,
    edges: Peers,
    pub(crate) notifications: Peers,
    pub(crate) operations: Sources,
    pub(crate) primary: Primary,
    pub(crate) has_tls: bool,
    /// The address of the dashboard for browsers.
    pub(crate) admin_url: String,
    /// By the secret of the session or the API key.
    tokens: Cache<String, (Arc<StaffToken>, Instant)>,
}

/// A request to a service.
pub(crate) struct Call<'a> {
    pub(crate) method: Method,
    pub(crate) path: &'a str,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    pub(crate) token: Option<String>,
}

pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl IntoResponse for Answer {
    fn into_response(self) -> Response {
        let mut response = (self.status, Body::from(self.body)).into_response();
        *response.headers_mut() = self.headers;
        response
    }
}

pub(crate) async fn body(request: Request<Body>, limit: usize) -> Result<Bytes, ProblemResponse> {
    let body = Limited::new(request.into_body(), limit).collect().await;
    Ok(body.map_err(|_| too_large(limit))?.to_bytes())
}

fn too_large(limit: usize) -> Problem {
    Problem::new(ProblemType::BodyTooLarge).detail(messages::upload_too_large(limit >> 20))
}

/// The largest body that a service takes at a path. A service refuses a much larger one before it has
/// arrived, which would look like a lost answer.
fn largest_body(path: &str) -> usize {
    let path = path.split('?').next().unwrap_or_default();
    match path.rsplit('/').next() {
        Some("file" | "import" | "pictures" | "logo" | "icon" | "banner") => MAX_UPLOAD_BYTES,
        Some("customer-imports" | "order-imports") => MAX_UPLOAD_BYTES,
        Some("keys") => MAX_KEYS_BYTES,
        _ => MAX_BODY_BYTES,
    }
}

fn chosen(headers: &HeaderMap) -> HeaderMap {
    let also = [HeaderName::from_static("idempotency-key")];
    let names = FORWARDED.into_iter().chain(also);
    names
        .filter_map(|name| Some((name.clone(), headers.get(name)?.clone())))
        .collect()
}

impl Services {
    pub(crate) fn new(config: Config) -> anyhow::Result<Self> {
        config.service.install()?;
        let [accounts, orders, catalog, notifications] = [
            &config.accounts,
            &config.orders,
            &config.catalog,
            &config.notifications,
        ]
        .map(|addresses| Peers::new(addresses, TIMEOUT));
        // A request of staff needs up to twenty round trips to PostgreSQL.
        let primary = orders.find_primary();
        let [accounts, orders, catalog, notifications] =
            [accounts, orders, catalog, notifications].map(|peers| peers.beside(&primary));
        let operations = Sources::new(&config, primary.clone());
        let Config {
            edges, admin_url, ..
        } = config;
        let edges = Peers::in_plaintext(&edges, TIMEOUT);
        let has_tls = admin_url.starts_with("https://");
        Ok(Self {
            accounts,
            orders,
            catalog,
            edges,
            notifications,
            operations,
            primary,
            has_tls,
            admin_url: admin_url.trim_end_matches('/').to_owned(),
            tokens: Cache::new(CACHED_TOKENS),
        })
    }

    /// Asks the first instance that can be reached.
    pub(crate) async fn ask(
        &self,
        service: &Peers,
        context: &CallContext,
        call: &Call<'_>,
    ) -> Result<Answer, ProblemResponse> {
        let limit = largest_body(call.path);
        if call.body.len() > limit {
            return Err(too_large(limit).into());
        }
        let mut request = Request::new(call.body.clone());
        *request.method_mut() = call.method.clone();
        *request.uri_mut() = call
            .path
            .parse()
            .map_err(|_| Problem::new(ProblemType::NotFound))?;
        *request.headers_mut() = chosen(&call.headers);
        let token = call
            .token
            .as_ref()
            .and_then(|token| HeaderValue::try_from(format!("Bearer {token}")).ok());
        request
            .headers_mut()
            .extend(token.map(|token| (header::AUTHORIZATION, token)));
        match service
            .send(context, &request, call.method == Method::GET)
            .await
        {
            Ok(response) => {
                let (parts, body) = response.into_parts();
                Ok(Answer {
                    status: parts.status,
                    headers: chosen(&parts.headers),
                    body,
                })
            }
            Err(PeerError::Unavailable(error)) => {
                tracing::info!(error, "a service is unavailable");
                let detail = messages::service_unavailable();
                Err(Problem::new(ProblemType::Unavailable).detail(detail).into())
            }
            Err(PeerError::Unknown(error)) => {
                tracing::warn!(error, "the outcome of a request is unknown");
                let detail = messages::upstream_timeout();
                Err(Problem::new(ProblemType::UpstreamTimeout)
                    .detail(detail)
                    .into())
            }
        }
    }

    /// Begins to receive a long file.
    pub(crate) async fn download(
        &self,
        context: &CallContext,
        path: &str,
        token: &str,
    ) -> Result<http::Response<Incoming>, ProblemResponse> {
        let request = Request::builder()
            .uri(path)
            .header(header::AUTHORIZATION, format!("Bearer {token}"))
            .body(Bytes::new())
            .map_err(|_| Problem::new(ProblemType::NotFound))?;
        self.owner_of(path)
            .download(context, &request)
            .await
            .map_err(|error| {
                tracing::info!(%error, "a service sends no file");
                let detail = messages::service_unavailable();
                Problem::new(ProblemType::Unavailable).detail(detail).into()
            })
    }

    pub(crate) fn forget(&self, secret: &str) {
        self.tokens.remove(secret);
    }

    /// Exchanges a session or an API key for a token. `headers` are those of the request that needs
    /// it.
    pub(crate) async fn token(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        secret: &str,
    ) -> Result<Arc<StaffToken>, ProblemResponse> {
        let known = self
            .tokens
            .get(secret)
            .filter(|(_, since)| since.elapsed() < TOKEN_MAX_AGE);
        if let Some((token, _)) = known
            .as_ref()
            .filter(|(_, since)| since.elapsed() < TOKEN_REFRESH)
        {
            return Ok(token.clone());
        }
        let (own, role) = secret.split_once(cookie::AS).unwrap_or((secret, ""));
        let path = if role.is_empty() {
            admin::TOKEN.to_owned()
        } else if let Some(seller) = role.strip_prefix(cookie::FOR_SELLER) {
            format!("{}?as_seller={seller}", admin::TOKEN)
        } else {
            format!("{}?as_role={role}", admin::TOKEN)
        };
        let token = Some(own.to_owned());
        let call = Call {
            method: Method::POST,
            path: &path,
            headers: headers.clone(),
            body: Bytes::new(),
            token,
        };
        let answer = match (self.ask(&self.accounts, context, &call).await, known) {
            (Ok(answer), Some((token, _))) if answer.status.is_server_error() => return Ok(token),
            (Err(_), Some((token, _))) => return Ok(token),
            (answer, _) => answer?,
        };
        if answer.status.is_server_error() {
            let detail = accounts_api::messages::accounts_unavailable();
            return Err(Problem::new(ProblemType::Unavailable).detail(detail).into());
        }
        if !answer.status.is_success() {
            self.forget(secret);
            // `accounts` knows whether a key has expired, or is closed since a restore.
            let refusal = serde_json::from_slice::<Problem>(&answer.body).ok();
            let detail = match refusal.and_then(|refusal| refusal.detail) {
                Some(reason) if api_key(headers).is_some() => {
                    messages::sign_in_required().with_text(reason)
                }
                _ => messages::sign_in_required(),
            };
            return Err(Problem::new(ProblemType::Unauthenticated)
                .detail(detail)
                .into());
        }
        let token: StaffToken = serde_json::from_slice(&answer.body)
            .map_err(|_| Problem::new(ProblemType::BadGateway))?;
        let token = Arc::new(token);
        self.tokens
            .insert(secret.to_owned(), (token.clone(), Instant::now()));
        Ok(token)
    }

    pub(crate) fn owner_of(&self, path: &str) -> &Peers {
        match owners::of(path) {
            Owner::Accounts => &self.accounts,
            Owner::Catalog => &self.catalog,
            Owner::Edges => &self.edges,
            Owner::Notifications => &self.notifications,
            Owner::Orders => &self.orders,
        }
    }
}

pub(crate) fn api_key(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    value.strip_prefix("Bearer ").map(str::trim)
}

/// The API key of a request, or else its session.
pub(crate) fn secret(headers: &HeaderMap) -> Result<&str, ProblemResponse> {
    match (api_key(headers), cookie::of(headers)) {
        (Some(key), _) => Ok(key),
        (None, Some(secret)) => {
            cookie::require_same_origin(headers)?;
            Ok(secret)
        }
        (None, None) => Err(ProblemType::Unauthenticated.into()),
    }
}

/// Sends a request of the dashboard, or of a program with an API key, to the service that owns the
/// path.
pub(crate) async fn forward(
    State(services): State<Arc<Services>>,
    Context(context): Context,
    request: Request<Body>,
) -> Result<Response, ProblemResponse> {
    let secret = secret(request.headers())?.to_owned();
    let token = services.token(&context, request.headers(), &secret).await?;
    let path = request
        .uri()
        .path_and_query()
        .map_or("/", |path| path.as_str())
        .to_owned();
    let method = request.method().clone();
    let headers = request.headers().clone();
    let call = Call {
        method,
        path: &path,
        headers,
        body: body(request, MAX_UPLOAD_BYTES).await?,
        token: Some(token.token.clone()),
    };
    Ok(services
        .ask(services.owner_of(&path), &context, &call)
        .await?
        .into_response())
}

/// Reads an image or a table. The services accept no larger ones.
pub(crate) async fn read_file(mut part: Field<'_>) -> Result<Bytes, MultipartError> {
    let mut file = BytesMut::new();
    // A browser shows the answer only if it could send everything.
    while let Some(chunk) = part.chunk().await? {
        if file.len() <= MAX_UPLOAD_BYTES {
            file.extend_from_slice(&chunk);
        }
    }
    Ok(file.freeze())
}
