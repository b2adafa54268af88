//! Pages for one shopper, and pages about errors.

use axum::{
    response::{Html, IntoResponse, Redirect, Response},
    routing::{MethodRouter, get},
};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use minijinja::{Value, context};
use percent_encoding::{CONTROLS, utf8_percent_encode};
use storefront_types::{Problem, ProblemType};

use crate::{
    Shop, policy, security,
    site::{Visit, local},
};

fn guarded(mut response: Response, policy: HeaderValue) -> Response {
    security::guard_private(response.headers_mut(), policy);
    response
}

/// A page for one shopper.
pub(crate) fn private(shop: &Shop, status: StatusCode, template: &str, content: Value) -> Response {
    private_page(shop, status, template, content, policy::is_sensitive)
}

/// The page after a purchase. Unlike the order's page later on, it may load the merchant's tracker.
pub(crate) fn confirmation(
    shop: &Shop,
    status: StatusCode,
    template: &str,
    content: Value,
) -> Response {
    private_page(shop, status, template, content, policy::has_secret)
}

fn private_page(
    shop: &Shop,
    status: StatusCode,
    template: &str,
    content: Value,
    is_sensitive: fn(&str) -> bool,
) -> Response {
    let site = &shop.pages.site;
    let mut visit = Visit::current(site);
    if !status.is_success() {
        // The links to other languages lead to a page that works.
        "/".clone_into(&mut visit.path);
    }
    let is_sensitive = is_sensitive(&visit.target);
    let content = context! { is_sensitive, ..content };
    let page = match site.render(&visit, template, content, None) {
        Ok(text) => (status, Html(text)).into_response(),
        Err(error) => return failed(&error),
    };
    let mut page = guarded(page, site.brand().policy.of(is_sensitive));
    if policy::has_secret(&visit.target) {
        // Scripts of the next page would find the URL in `document.referrer`.
        let origin = HeaderValue::from_static("strict-origin");
        page.headers_mut().insert(header::REFERRER_POLICY, origin);
    }
    page
}

pub(crate) fn failed(error: &(dyn std::error::Error + 'static)) -> Response {
    tracing::error!(error, "a page cannot be rendered");
    StatusCode::INTERNAL_SERVER_ERROR.into_response()
}

/// Seconds until an unavailable service may be back: about one leader election.
const RETRY_AFTER_S: HeaderValue = HeaderValue::from_static("2");

/// Adds `Retry-After` to the statuses that need it.
pub(crate) fn with_retry(mut response: Response) -> Response {
    if matches!(
        response.status(),
        StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS
    ) {
        response
            .headers_mut()
            .insert(header::RETRY_AFTER, RETRY_AFTER_S);
    }
    response
}

/// Adds `Retry-After` with the real wait, if the problem names it.
pub(crate) fn with_wait(response: Response, problem: &Problem) -> Response {
    let mut response = with_retry(response);
    if let Some(seconds) = problem.retry_after_s() {
        response
            .headers_mut()
            .insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

/// The wait that a page should name. A short one is over when the shopper has read the page.
fn minutes(seconds: u64) -> Option<u64> {
    (seconds > 30).then(|| seconds.div_ceil(60))
}

pub(crate) fn minutes_to_wait(problem: &Problem) -> Option<u64> {
    minutes(problem.retry_after_s()?)
}

pub(crate) fn status_of(problem: &Problem) -> StatusCode {
    StatusCode::from_u16(problem.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

/// Creates an error page. Its text depends only on the status and the wait.
pub(crate) fn problem(shop: &Shop, problem: &Problem) -> Response {
    let status = status_of(problem);
    let wait = minutes_to_wait(problem);
    let content = context! { status => status.as_u16(), wait };
    with_wait(private(shop, status, "error.html", content), problem)
}

pub(crate) fn not_found(shop: &Shop) -> Response {
    problem(shop, &Problem::new(ProblemType::NotFound))
}

/// Leads to another page after a form.
pub(crate) fn see_other(path: &str) -> Response {
    redirect(StatusCode::SEE_OTHER, &local(path))
}

/// Leads from a former URL to the current one, also for search engines.
pub(crate) fn moved(path: &str) -> Response {
    redirect(StatusCode::MOVED_PERMANENTLY, &local(path))
}

/// `url` has its language already.
pub(crate) fn redirect(status: StatusCode, url: &str) -> Response {
    // A header takes only ASCII, and a handle can have any letter.
    let url = utf8_percent_encode(url, CONTROLS).to_string();
    let mut response = guarded(Redirect::to(&url).into_response(), policy::strict());
    *response.status_mut() = status;
    response
}

/// Returns the weight of a media type that an `Accept` header names (RFC 9110 section 12.5.1).
fn weight(accept: &str, media_type: &str) -> f32 {
    let range = accept.split(',').find(|range| {
        range
            .split(';')
            .next()
            .is_some_and(|name| name.trim() == media_type)
    });
    let quality = |range: &str| {
        range
            .split(';')
            .skip(1)
            .find_map(|part| part.trim().strip_prefix("q=")?.parse::<f32>().ok())
    };
    range.map_or(0.0, |range| quality(range).unwrap_or(1.0))
}

/// Returns true for browsers, which accept `text/html` by name. Programs that accept anything get a
/// problem document.
pub fn prefers_page(headers: &HeaderMap) -> bool {
    let accept = headers
        .get(header::ACCEPT)
        .and_then(|accept| accept.to_str().ok())
        .unwrap_or_default();
    let page = weight(accept, "text/html");
    page > 0.0
        && page
            >= weight(accept, "application/json").max(weight(accept, "application/problem+json"))
}

/// Replaces a problem document by a page. Unknown URLs and exceeded limits never reach the
/// page handlers.
pub fn problem_as_page(shop: &Shop, answer: Response) -> Response {
    if answer
        .headers()
        .get(header::CONTENT_TYPE)
        .is_none_or(|kind| kind != "application/problem+json")
    {
        return answer;
    }
    let retry_after = answer.headers().get(header::RETRY_AFTER);
    let wait = retry_after
        .and_then(|seconds| seconds.to_str().ok()?.parse().ok())
        .and_then(minutes);
    let content = context! { status => answer.status().as_u16(), wait };
    let mut page = private(shop, answer.status(), "error.html", content);
    for (name, value) in answer.headers() {
        if !matches!(
            *name,
            header::CONTENT_TYPE | header::CONTENT_LENGTH | header::CACHE_CONTROL
        ) {
            page.headers_mut().insert(name, value.clone());
        }
    }
    page
}

/// The answer to a form has the URL of the form. A browser that opens this URL again, from
/// its history or with a restored tab, sends no form, and gets this page instead.
pub(crate) fn back_to(page: &'static str) -> MethodRouter<Shop> {
    get(move || async move { see_other(page) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn browsers_get_pages_and_programs_get_problem_documents() {
        let prefers = |accept: &'static str| {
            prefers_page(&HeaderMap::from_iter([(
                header::ACCEPT,
                HeaderValue::from_static(accept),
            )]))
        };
        for browser in [
            "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8",
            "text/html, application/json;q=0.5",
        ] {
            assert!(prefers(browser), "{browser}");
        }
        for program in [
            "",
            "*/*",
            "application/json",
            "application/json, text/html;q=0.9",
            "text/html;q=0",
            "text/event-stream",
        ] {
            assert!(!prefers(program), "{program}");
        }
    }
}
