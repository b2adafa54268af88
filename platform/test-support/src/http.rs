//! The HTTP client of all tests, with cookies, forms and tokens.

use std::{
    collections::BTreeMap,
    fmt::{self, Display},
    sync::{Arc, Mutex},
    time::Duration,
};

use futures_util::future::BoxFuture;
use reqwest::{Body, Method, RequestBuilder, Url, header::HeaderMap, redirect::Policy};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use uuid::Uuid;

use crate::{contract::Exchange, wait::saw};

/// Browsers give up after as many.
const MAX_REDIRECTS: usize = 20;

/// Services close idle connections after 30 s. A request must not cross that.
const POOL_IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// Values by name, whatever their path and host.
type Cookies = Arc<Mutex<BTreeMap<String, String>>>;

/// A client of one server. It follows no redirect by itself. Clones share cookies and connections.
#[derive(Clone, Debug)]
pub struct Client {
    http: reqwest::Client,
    /// Comes before each path.
    pub base: String,
    /// The bearer token. An empty one is not sent.
    pub token: String,
    headers: BTreeMap<&'static str, String>,
    cookies: Option<Cookies>,
}

fn base_url(address: impl Display) -> String {
    match address.to_string() {
        url if url.contains("://") => url,
        address => format!("http://{address}"),
    }
}

impl Client {
    /// An API client, which keeps no cookies. `base` is a URL or `HOST:PORT`.
    pub fn new(base: impl Display) -> Self {
        let http = reqwest::Client::builder().redirect(Policy::none());
        let http = http.pool_idle_timeout(POOL_IDLE_TIMEOUT);
        Self {
            http: http.build().unwrap(),
            base: base_url(base),
            token: String::new(),
            headers: BTreeMap::new(),
            cookies: None,
        }
    }

    /// A browser without scripts: it keeps cookies.
    pub fn browser(base: impl Display) -> Self {
        Self {
            cookies: Some(Cookies::default()),
            ..Self::new(base)
        }
    }

    /// The same caller at another server.
    pub fn at(&self, base: impl Display) -> Self {
        Self {
            base: base_url(base),
            ..self.clone()
        }
    }

    pub fn with_token(&self, token: impl Display) -> Self {
        Self {
            token: token.to_string(),
            ..self.clone()
        }
    }

    /// Sends this header with each request.
    pub fn with_header(mut self, name: &'static str, value: impl Display) -> Self {
        self.headers.insert(name, value.to_string());
        self
    }

    /// The client keeps cookies from now on.
    pub fn with_cookie(mut self, name: &str, value: impl Display) -> Self {
        let cookies = self.cookies.get_or_insert_default();
        cookies
            .lock()
            .unwrap()
            .insert(name.to_owned(), value.to_string());
        self
    }

    pub fn cookies(&self) -> BTreeMap<String, String> {
        let cookies = self.cookies.as_ref();
        cookies
            .map(|all| all.lock().unwrap().clone())
            .unwrap_or_default()
    }

    /// A whole URL stays as it is.
    pub fn url(&self, path: &str) -> String {
        match path.starts_with("http://") || path.starts_with("https://") {
            true => path.to_owned(),
            false => format!("{}{path}", self.base),
        }
    }

    pub fn request(&self, method: Method, path: &str) -> Request {
        let mut request = send(self.http.request(method, self.url(path)));
        request.cookies.clone_from(&self.cookies);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let cookies = self.cookies().into_iter();
        let cookies = Vec::from_iter(cookies.map(|(name, value)| format!("{name}={value}")));
        if !cookies.is_empty() {
            request = request.header("cookie", cookies.join("; "));
        }
        match self.token.as_str() {
            "" => request,
            token => request.token(token),
        }
    }

    pub fn get(&self, path: &str) -> Request {
        self.request(Method::GET, path)
    }

    pub fn post(&self, path: &str, json: impl Serialize) -> Request {
        self.request(Method::POST, path).json(json)
    }

    pub fn put(&self, path: &str, json: impl Serialize) -> Request {
        self.request(Method::PUT, path).json(json)
    }

    pub fn patch(&self, path: &str, json: impl Serialize) -> Request {
        self.request(Method::PATCH, path).json(json)
    }

    pub fn delete(&self, path: &str) -> Request {
        self.request(Method::DELETE, path)
    }

    /// The JSON of a `GET` that has to answer `200`.
    pub async fn read(&self, path: &str) -> Value {
        self.get(path).await.expect(200).json()
    }

    /// Submits a form of the server's own pages. `fields` are pairs of name and value.
    pub fn form(&self, path: &str, fields: impl Serialize) -> Request {
        self.encoded_form(path, "")
            .with(|request| request.form(&fields))
    }

    /// Like [`Self::form`], for `name=value&…`.
    pub fn encoded_form(&self, path: &str, fields: &str) -> Request {
        let origin = Url::parse(&self.url(path)).unwrap().origin();
        self.request(Method::POST, path)
            .header("origin", origin.ascii_serialization())
            .header("content-type", "application/x-www-form-urlencoded")
            .body(fields.to_owned())
    }

    /// Sends a request, and returns the page after all redirects.
    pub async fn follow(&self, request: Request) -> Reply {
        let mut reply = request.await;
        for _ in 0..MAX_REDIRECTS {
            if reply.location().is_empty() {
                return reply;
            }
            let target = reply.url.join(reply.location()).unwrap();
            reply = self.get(target.as_str()).await;
        }
        panic!("too many redirects: {reply}");
    }
}

/// Awaiting it sends it, and fails the test unless a whole response arrives that fits its OpenAPI
/// document.
#[must_use]
#[derive(Debug)]
pub struct Request {
    builder: RequestBuilder,
    cookies: Option<Cookies>,
}

/// For a request of a specially configured `reqwest` client.
pub fn send(builder: RequestBuilder) -> Request {
    Request {
        builder,
        cookies: None,
    }
}

impl Request {
    /// Sets whatever else `reqwest` offers.
    pub fn with(self, change: impl FnOnce(RequestBuilder) -> RequestBuilder) -> Self {
        Self {
            builder: change(self.builder),
            cookies: self.cookies,
        }
    }

    /// Replaces an earlier header of this name.
    pub fn header(self, name: &str, value: impl Display) -> Self {
        let header = (
            name.parse().unwrap(),
            value.to_string().into_bytes().try_into().unwrap(),
        );
        self.with(|request| request.headers(HeaderMap::from_iter([header])))
    }

    pub fn token(self, token: impl Display) -> Self {
        self.header("authorization", format!("Bearer {token}"))
    }

    /// Sets the `Idempotency-Key`.
    pub fn key(self, key: impl Display) -> Self {
        self.header("idempotency-key", key)
    }

    pub fn new_key(self) -> Self {
        self.key(Uuid::new_v4())
    }

    pub fn if_match(self, version: impl Display) -> Self {
        self.header("if-match", format!("\"{version}\""))
    }

    pub fn json(self, json: impl Serialize) -> Self {
        self.with(|request| request.json(&json))
    }

    pub fn body(self, body: impl Into<Body>) -> Self {
        self.with(|request| request.body(body))
    }

    /// Returns before the body has arrived, for streams.
    pub async fn stream(self) -> reqwest::Result<reqwest::Response> {
        self.begin().await.map(|(_, response)| response)
    }

    async fn begin(self) -> reqwest::Result<(Method, reqwest::Response)> {
        let (http, request) = self.builder.build_split();
        let request = request.map_err(saw)?;
        let method = request.method().clone();
        let response = http.execute(request).await.map_err(saw)?;
        if let Some(cookies) = self.cookies {
            let mut cookies = cookies.lock().unwrap();
            for cookie in response.headers().get_all("set-cookie") {
                let mut attributes = cookie.to_str().unwrap().split(';');
                let (name, value) = attributes.next().unwrap().split_once('=').unwrap();
                match attributes.any(|one| one.trim().eq_ignore_ascii_case("max-age=0")) {
                    true => cookies.remove(name),
                    false => cookies.insert(name.to_owned(), value.to_owned()),
                };
            }
        }
        Ok((method, response))
    }

    /// For a server that may be down, or may crash.
    pub async fn try_send(self) -> reqwest::Result<Reply> {
        let (method, response) = self.begin().await?;
        let status = response.status().as_u16();
        let url = response.url().clone();
        let headers = response.headers().clone();
        let bytes = Vec::from(response.bytes().await?);
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let exchange = Exchange {
            method: &method,
            path: url.path(),
            status,
            headers: &headers,
            body: &bytes,
        };
        if let Some(mismatch) = exchange.mismatch() {
            panic!("{mismatch}\n{url}: {text}");
        }
        Ok(saw(Reply {
            status,
            url,
            headers,
            bytes,
            text,
        }))
    }
}

impl IntoFuture for Request {
    type Output = Reply;
    type IntoFuture = BoxFuture<'static, Reply>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async { self.try_send().await.unwrap() })
    }
}

/// A whole response.
#[derive(Clone)]
#[non_exhaustive]
pub struct Reply {
    pub status: u16,
    pub url: Url,
    pub headers: HeaderMap,
    pub bytes: Vec<u8>,
    pub text: String,
}

impl Reply {
    #[track_caller]
    pub fn expect(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{self}");
        self
    }

    /// Expects any status of 2xx.
    #[track_caller]
    pub fn expect_success(self) -> Self {
        assert!(self.is_success(), "{self}");
        self
    }

    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Expects this text in the body.
    #[track_caller]
    pub fn has(&self, text: &str) {
        assert!(self.text.contains(text), "no {text:?} in {self}");
    }

    /// `null` for an empty body. Any other body has to be JSON.
    #[track_caller]
    pub fn json(&self) -> Value {
        if self.bytes.is_empty() {
            Value::Null
        } else {
            self.parse()
        }
    }

    #[track_caller]
    pub fn parse<T: DeserializeOwned>(&self) -> T {
        match serde_json::from_slice(&self.bytes) {
            Ok(value) => value,
            Err(error) => panic!("{error} in {self}"),
        }
    }

    /// The status and [`Self::json`].
    #[track_caller]
    pub fn parts(&self) -> (u16, Value) {
        (self.status, self.json())
    }

    /// The page with readable paths. Templates escape each slash.
    pub fn html(&self) -> String {
        self.text.replace("&#x2f;", "/")
    }

    /// Empty if the response lacks it.
    pub fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    }

    /// The target of a redirect, or else empty.
    pub fn location(&self) -> &str {
        self.header("location")
    }
}

impl Display for Reply {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} from {}: {}", self.status, self.url, self.text)
    }
}

impl fmt::Debug for Reply {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(self, to)
    }
}

/// The value of a form's field on a page.
#[track_caller]
pub fn field<'p>(page: &'p str, name: &str) -> &'p str {
    let Some((_, rest)) = page.split_once(&format!("name=\"{name}\" value=\"")) else {
        panic!("no field {name}: {page}");
    };
    rest.split('"').next().unwrap()
}
