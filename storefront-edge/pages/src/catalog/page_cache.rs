//! Stores rendered pages. While shoppers look at a page, the edge renders it at most a few times a
//! second, and only if its content changes.

use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Response, StatusCode, header};
use http_cache::{
    Cache, ResponseBody,
    compress::{self, ENCODINGS, Effort, Encoding},
    serialize_head,
};
use http_cache_policy::not_modified;
use quick_cache::{Weighter, sync::Cache as Store};
use storefront_edge_gateway::stock::{Bucket, LiveStock, Version};
use storefront_edge_server::date;
use storefront_types::Region;
use time::OffsetDateTime;

use super::{fragments::LateFragments, render::Extras, source::Source};
use crate::{
    site::{Brand, Site},
    view::{self, View},
};

/// 16 MiB of pages with 32 KiB each.
const EXPECTED_PAGES: usize = 512;

/// Size of a page's headers in all encodings, as maps and as text, and of the data about its
/// dependencies.
const PAGE_OVERHEAD_BYTES: usize = 16 * 1_024;

/// A page is rendered at most ten times a second because of its stock, even in a flash sale.
const MIN_STOCK_AGE: Duration = Duration::from_millis(100);

/// Longest delay of the time that a page shows for its stock.
const MAX_TIME_AGE: Duration = Duration::from_millis(250);

/// Headers that describe a body. A 304 has none of them (RFC 9110 section 15.4.5).
const BODY_HEADERS: [header::HeaderName; 3] = [
    header::CONTENT_TYPE,
    header::CONTENT_LENGTH,
    header::CONTENT_ENCODING,
];

/// A rendered page, and what it depends on.
pub(super) struct Page {
    pub(crate) view: View,
    pub(crate) source: Source,
    pub(super) extras: Arc<Extras>,
    pub(crate) brand: Arc<Brand>,
    pub(super) menu_version: u64,
    /// The SKUs whose stock the page shows.
    pub(super) skus: Vec<Bucket>,
    pub(super) stock_version: Version,
    pub(super) stock_as_of: Option<OffsetDateTime>,
    pub(super) shows_current_stock: bool,
    pub(super) rendered_at: Instant,
    pub(super) is_being_replaced: AtomicBool,
    pub(super) rendered: Arc<Rendered>,
}

#[derive(Clone)]
struct Weigh;

impl Weighter<String, Arc<Page>> for Weigh {
    fn weight(&self, key: &String, page: &Arc<Page>) -> u64 {
        (key.len() + page.source.body().len() + page.rendered.max_bytes() + PAGE_OVERHEAD_BYTES)
            as u64
    }
}

pub struct PageCache {
    store: Store<String, Arc<Page>, Weigh>,
    pub(super) responses: Arc<Cache>,
    pub(super) stock: Arc<LiveStock>,
    pub(super) region: Region,
    pub site: Site,
    pub(super) late_fragments: LateFragments,
}

impl PageCache {
    pub fn new(
        bytes: u64,
        responses: Arc<Cache>,
        stock: Arc<LiveStock>,
        region: Region,
        site: Site,
    ) -> Self {
        Self {
            store: Store::with_weighter(EXPECTED_PAGES, bytes, Weigh),
            responses,
            stock,
            region,
            site,
            late_fragments: LateFragments::default(),
        }
    }

    /// Returns the page for a GET or HEAD, without waiting for anything. If its stock has changed,
    /// one request renders it again, and the others get the old page.
    pub fn get(
        &self,
        path_and_query: &str,
        request: &HeaderMap,
        now: Instant,
    ) -> Option<Arc<Rendered>> {
        let key = view::key(path_and_query);
        // Programs can ask for a fresh response. The page cache ignores browsers, because they do
        // so with every reload.
        if key.starts_with("/v1/") && request.contains_key(header::CACHE_CONTROL) {
            return None;
        }
        let page = self.store.get(&*key)?;
        let why = match self.state(&page, now).reuse() {
            Reuse::Yes => return Some(page.rendered.clone()),
            Reuse::AskCatalog => return None,
            Reuse::RenderAgain(_) if page.is_being_replaced.swap(true, Ordering::AcqRel) => {
                return Some(page.rendered.clone());
            }
            Reuse::RenderAgain(why) => why,
        };
        metrics::counter!("edge_pages_remade_total", "why" => why).increment(1);
        let rendered = self.render(
            &key,
            &page.view,
            page.source.clone(),
            page.extras.clone(),
            now,
        );
        if let Err(error) = &rendered {
            tracing::error!(%error, %key, "cannot render a page again with newer stock");
            self.store.remove(&*key);
        }
        rendered.ok()
    }

    pub(super) fn insert(&self, key: &str, page: Page) {
        self.store.insert(key.to_owned(), Arc::new(page));
    }

    pub(super) fn remove(&self, key: &str) {
        self.store.remove(key);
    }

    /// Renders a page again with fragments that were late.
    pub(super) fn complete(
        &self,
        key: &str,
        extras: Extras,
        now: Instant,
    ) -> Option<Arc<Rendered>> {
        let page = self.store.get(key)?;
        if extras.missing >= page.extras.missing {
            return None;
        }
        metrics::counter!("edge_pages_remade_total", "why" => "parts").increment(1);
        let source = page.source.clone();
        let rendered = self.render(key, &page.view, source, Arc::new(extras), now);
        if let Err(error) = &rendered {
            tracing::error!(%error, %key, "cannot render a page again with all its parts");
        }
        rendered.ok()
    }

    fn state(&self, page: &Page, now: Instant) -> PageState {
        let shows_time = page.view == View::ProductJson;
        let is_usable = |source: &Source| match source {
            Source::Stored(stored) => self.responses.is_fresh(stored),
            Source::Stale { until, .. } | Source::WithoutStock { until, .. } => now < *until,
            Source::Once(_) => false,
        };
        PageState {
            age: now.saturating_duration_since(page.rendered_at),
            is_outdated: !is_usable(&page.source)
                || !page.extras.sources.iter().all(is_usable)
                || !self.site.has(&page.brand)
                || page.menu_version != self.site.menu_version()
                || page
                    .extras
                    .home_version
                    .is_some_and(|version| version != self.site.content.changes())
                || page.extras.retry_at.is_some_and(|at| now >= at),
            has_other_stock: self
                .stock
                .changes
                .is_changed(&page.skus, page.stock_version),
            has_old_time: shows_time && self.stock.as_of() != page.stock_as_of,
            is_wrong_about_freshness: !page.skus.is_empty()
                && self.stock.is_current(now) != page.shows_current_stock,
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct PageState {
    age: Duration,
    /// The catalog's response is stale or purged, the merchant has changed the look of the shop, or
    /// it is time to ask again for missing fragments.
    is_outdated: bool,
    /// The stock of one of its SKUs has changed.
    has_other_stock: bool,
    /// It shows the time of its stock, and the stock is confirmed for a later time.
    has_old_time: bool,
    /// The page shows its stock as current although it is old, or the reverse.
    is_wrong_about_freshness: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reuse {
    Yes,
    /// Use the same response of the catalog. The word is for the metrics.
    RenderAgain(&'static str),
    AskCatalog,
}

impl PageState {
    /// Decides whether the page can be sent again.
    fn reuse(&self) -> Reuse {
        if self.is_outdated {
            Reuse::AskCatalog
        } else if self.is_wrong_about_freshness {
            Reuse::RenderAgain("freshness")
        } else if self.has_other_stock && self.age >= MIN_STOCK_AGE {
            Reuse::RenderAgain("stock")
        } else if self.has_old_time && self.age >= MAX_TIME_AGE {
            Reuse::RenderAgain("time")
        } else {
            Reuse::Yes
        }
    }
}

/// A page with its headers, which the edge renders once and sends to many shoppers.
#[derive(Debug)]
pub struct Rendered {
    plain: Form,
    /// Created for the first client that accepts the encoding. `None` if compression is not worth
    /// it.
    encoded: [OnceLock<Option<Form>>; ENCODINGS.len()],
}

/// The page in one encoding.
#[derive(Debug)]
struct Form {
    headers: HeaderMap,
    body: Bytes,
    /// The serialized status line and headers.
    head: OnceLock<Box<[u8]>>,
}

impl Form {
    fn new(mut headers: HeaderMap, body: Bytes) -> Self {
        headers.insert(header::CONTENT_LENGTH, HeaderValue::from(body.len()));
        Self {
            headers,
            body,
            head: OnceLock::new(),
        }
    }
}

impl Rendered {
    pub(super) fn new(mut headers: HeaderMap, body: Bytes) -> Self {
        headers.append(
            header::VARY,
            HeaderValue::from_name(header::ACCEPT_ENCODING),
        );
        Self {
            plain: Form::new(headers, body),
            encoded: Default::default(),
        }
    }

    /// The most memory that the bodies take, including the compressed ones of later requests.
    fn max_bytes(&self) -> usize {
        self.plain.body.len() + compress::max_encoded_bytes(self.plain.body.len())
    }

    /// The page without compression.
    pub(crate) fn plain(&self) -> (&HeaderMap, &Bytes) {
        (&self.plain.headers, &self.plain.body)
    }

    fn form(&self, encoding: Encoding) -> &Form {
        let Some(form) = self.encoded.get(encoding as usize) else {
            return &self.plain;
        };
        form.get_or_init(|| self.compress(encoding))
            .as_ref()
            .unwrap_or(&self.plain)
    }

    fn compress(&self, encoding: Encoding) -> Option<Form> {
        let Form { headers, body, .. } = &self.plain;
        if !compress::is_compressible(headers, body) {
            return None;
        }
        let mut headers = headers.clone();
        let body = encoding.compress(body, Effort::Low)?;
        encoding.apply_to(&mut headers, &body);
        Some(Form::new(headers, body))
    }

    /// Writes the response as HTTP/1.1 without the empty line after its headers, and returns the
    /// body.
    pub fn write(&self, encoding: Encoding, into: &mut Vec<u8>) -> &Bytes {
        let form = self.form(encoding);
        into.extend_from_slice(
            form.head
                .get_or_init(|| serialize_head(StatusCode::OK, &form.headers)),
        );
        [b"date: ", date().as_bytes(), b"\r\n"]
            .iter()
            .for_each(|part| into.extend_from_slice(part));
        &form.body
    }

    /// Answers a GET or HEAD.
    pub fn respond(&self, method: &Method, request: &HeaderMap) -> Response<ResponseBody> {
        let form = self.form(compress::accepted(request));
        let is_known =
            request.contains_key(header::IF_NONE_MATCH) && not_modified(request, &form.headers, 0);
        let has_body = !is_known && *method != Method::HEAD;
        let mut response = Response::new(ResponseBody::Complete(if has_body {
            form.body.clone()
        } else {
            Bytes::new()
        }));
        *response.headers_mut() = form.headers.clone();
        if is_known {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            for name in BODY_HEADERS {
                response.headers_mut().remove(name);
            }
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use http_body::Body as _;
    use proptest::prelude::*;

    use super::*;
    use crate::{policy, security::page_headers};

    proptest! {
        #[test]
        fn a_reused_page_is_correct_or_was_so_a_moment_ago(age_ms in 0u64..2_000, flags in any::<[bool; 4]>()) {
            let [is_outdated, has_other_stock, has_old_time, is_wrong_about_freshness] = flags;
            let age = Duration::from_millis(age_ms);
            match (PageState { age, is_outdated, has_other_stock, has_old_time, is_wrong_about_freshness }).reuse() {
                Reuse::Yes => {
                    prop_assert!(!is_outdated && !is_wrong_about_freshness);
                    prop_assert!(!has_other_stock || age < MIN_STOCK_AGE);
                    prop_assert!(!has_old_time || age < MAX_TIME_AGE);
                }
                // The edge renders no page without a reason.
                Reuse::RenderAgain("freshness") => prop_assert!(is_wrong_about_freshness && !is_outdated),
                Reuse::RenderAgain("stock") => prop_assert!(has_other_stock && age >= MIN_STOCK_AGE),
                Reuse::RenderAgain(_) => prop_assert!(has_old_time && age >= MAX_TIME_AGE),
                Reuse::AskCatalog => prop_assert!(is_outdated),
            }
        }
    }

    fn rendered() -> Rendered {
        let mut headers = HeaderMap::new();
        headers.insert(header::ETAG, HeaderValue::from_static("W/\"one\""));
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/html"));
        Rendered::new(headers, Bytes::from_static(b"hello"))
    }

    #[test]
    fn a_serialized_head_has_the_current_date() {
        let mut head = Vec::new();
        rendered().write(Encoding::Identity, &mut head);
        let head = String::from_utf8(head).unwrap();
        assert!(
            head.starts_with("HTTP/1.1 200 OK\r\netag: W/\"one\"\r\n"),
            "{head}"
        );
        assert!(
            head.contains("content-length: 5\r\ndate: ") && head.ends_with(" GMT\r\n"),
            "{head}"
        );
    }

    #[test]
    fn each_encoding_has_its_own_tag() {
        let page = Rendered::new(
            rendered().plain().0.clone(),
            "a page of text ".repeat(200).into(),
        );
        for (accepted, encoding, tag) in [
            ("gzip, br, zstd", Some("zstd"), "W/\"one-zstd\""),
            ("gzip, br", Some("br"), "W/\"one-br\""),
            ("gzip", Some("gzip"), "W/\"one-gzip\""),
            ("identity", None, "W/\"one\""),
        ] {
            let request = HeaderMap::from_iter([(
                header::ACCEPT_ENCODING,
                HeaderValue::from_static(accepted),
            )]);
            let response = page.respond(&Method::GET, &request);
            let headers = response.headers();
            let length = response.body().size_hint().exact().unwrap();
            assert_eq!(
                headers
                    .get(header::CONTENT_ENCODING)
                    .map(|value| value.to_str().unwrap()),
                encoding
            );
            assert!(
                headers[header::ETAG] == tag && headers[header::VARY] == "accept-encoding",
                "{headers:?}"
            );
            assert_eq!(length < 200, encoding.is_some());
            assert_eq!(headers[header::CONTENT_LENGTH], length.to_string());
        }
    }

    #[test]
    fn the_headers_and_compressed_forms_of_a_page_count() {
        let headers = page_headers(&View::Home, &"eu".parse().unwrap(), policy::strict());
        let page = Rendered::new(headers, "a page of text ".repeat(200).into());
        let forms = ENCODINGS.map(|encoding| page.form(encoding).body.len());
        assert!(page.max_bytes() >= 3_000 + forms.iter().sum::<usize>());
        // Each entry of a `HeaderMap` takes 104 bytes.
        let headers = ENCODINGS.map(|encoding| 104 * page.form(encoding).headers.capacity());
        assert!(PAGE_OVERHEAD_BYTES >= headers.iter().sum::<usize>());
    }

    #[test]
    fn a_client_with_the_current_page_gets_304_and_head_gets_no_body() {
        let page = rendered();
        let asked = |value| {
            HeaderMap::from_iter([(header::IF_NONE_MATCH, HeaderValue::from_static(value))])
        };
        let respond = |method, request: &HeaderMap| {
            let (parts, body) = page.respond(&method, request).into_parts();
            (parts.status, body.size_hint().exact(), parts.headers)
        };
        for known in ["\"one\"", "W/\"one\"", "\"zero\", W/\"one\"", "*"] {
            let (status, length, headers) = respond(Method::GET, &asked(known));
            assert_eq!(status, StatusCode::NOT_MODIFIED, "{known}");
            assert_eq!(length, Some(0), "{known}");
            assert!(
                headers.contains_key(header::ETAG) && !headers.contains_key(header::CONTENT_LENGTH)
            );
        }
        for unknown in [HeaderMap::new(), asked("\"zero\""), asked("one"), asked("")] {
            let (status, length, _) = respond(Method::GET, &unknown);
            assert_eq!(status, StatusCode::OK, "{unknown:?}");
            assert_eq!(length, Some(5), "{unknown:?}");
            let (_, length, headers) = respond(Method::HEAD, &unknown);
            assert_eq!(length, Some(0));
            assert_eq!(headers[header::CONTENT_LENGTH], HeaderValue::from(5));
        }
    }
}
