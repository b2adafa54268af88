//! Leads from a URL without a page to the target of its redirect, or else to the page for that URL of
//! a Shopify store.

use axum::{
    Router,
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::any,
};
use catalog_api::{MAX_REDIRECT_HOPS, Redirect, paths};
use http::{HeaderMap, Method, StatusCode};
use percent_encoding::percent_decode_str;
use storefront_service::{Context, ProblemResponse};
use storefront_types::{CallContext, Problem, ProblemType};

use crate::{Shop, html, shopify_links, site::Visit, view};

/// A longer URL is looked up without its query, and a longer path not at all.
const MAX_URL_BYTES: usize = 4 * 1024;

/// Programs get no redirects.
const APIS: [&str; 2] = ["/v1/", "/internal/"];

/// Looks for a redirect wherever these routes, or none, answer `404`.
pub fn with_redirects(routes: Router<Shop>, shop: &Shop) -> Router<Shop> {
    let unknown = || async { ProblemResponse::from(ProblemType::NotFound) };
    routes
        .route("/{*path}", any(unknown))
        .route_layer(from_fn_with_state(shop.clone(), redirect))
}

async fn redirect(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
    next: Next,
) -> Response {
    let is_page = matches!(*request.method(), Method::GET | Method::HEAD)
        && !APIS.iter().any(|api| request.uri().path().starts_with(api));
    let response = next.run(request).await;
    if !is_page || response.status() != StatusCode::NOT_FOUND {
        return response;
    }
    let url = Visit::current(&shop.pages.site).target;
    match Box::pin(target(&shop, &context, &url)).await {
        Ok(Some(hop)) => html::redirect(hop.status, &hop.to),
        Ok(None) => response,
        Err(problem) => html::problem(&shop, &problem),
    }
}

/// One redirect.
struct Hop {
    /// With its language.
    to: String,
    status: StatusCode,
    /// The old URL in the redirect table. `None` for a URL of Shopify.
    source: Option<String>,
}

/// The catalog refuses loops within its table, but a loop can also pass through a language or a URL of
/// Shopify. Each has a redirect of the table, which then does not apply.
async fn target(shop: &Shop, context: &CallContext, url: &str) -> Result<Option<Hop>, Problem> {
    let Some(first) = hop(shop, context, url).await? else {
        return Ok(None);
    };
    let Some(own) = first.source.clone() else {
        return Ok(Some(first));
    };
    let mut url = first.to.clone();
    let mut others = Vec::new();
    for _ in 0..MAX_REDIRECT_HOPS {
        let page = url.split('#').next().unwrap_or_default();
        let Some(next) = hop(shop, context, page).await? else {
            return Ok(Some(first));
        };
        match next.source {
            Some(source) if source == own => break,
            // That loop ends at its own redirect, or at a page that exists.
            Some(source) if others.contains(&source) => return Ok(Some(first)),
            source => others.extend(source),
        }
        url = next.to;
    }
    Ok(None)
}

/// Where a URL would lead if it had no page. A redirect without a language applies in all of them.
async fn hop(shop: &Shop, context: &CallContext, url: &str) -> Result<Option<Hop>, Problem> {
    let site = &shop.pages.site;
    let (base, rest) = match view::split(url) {
        (Some(language), rest) if site.has_language(language) => (site.base(language), rest),
        _ => (String::new(), url),
    };
    let mut found = look_up(shop, context, url).await?;
    if found.is_none() && rest != url {
        found = look_up(shop, context, rest).await?.map(|mut redirect| {
            if view::split(&redirect.to).0.is_none() {
                redirect.to.insert_str(0, &base);
            }
            redirect
        });
    }
    if let Some(redirect) = found {
        return Ok(Some(Hop {
            to: with_query(&redirect, url),
            status: StatusCode::MOVED_PERMANENTLY,
            source: Some(redirect.from),
        }));
    }
    let to = match shopify_links::target(shop, context, rest).await? {
        Some(path) => Some(format!("{base}{path}")),
        None => shopify_links::without_locale(site, rest),
    };
    let status = match shopify_links::may_become_collection(rest) {
        true => StatusCode::FOUND,
        false => StatusCode::MOVED_PERMANENTLY,
    };
    Ok(to.map(|to| Hop {
        to,
        status,
        source: None,
    }))
}

/// The catalog answers from its search index. An outage is an error, because search engines forget a
/// URL after a `404`.
async fn look_up(
    shop: &Shop,
    context: &CallContext,
    url: &str,
) -> Result<Option<Redirect>, Problem> {
    let path = url.split('?').next().unwrap_or_default();
    let Some(url) = [url, path]
        .into_iter()
        .find(|url| url.len() <= MAX_URL_BYTES)
    else {
        return Ok(None);
    };
    let lookup = format!("{}?url={}", paths::REDIRECT, view::encode(url));
    let headers = HeaderMap::new();
    let answer = shop.catalog.fetch(context, &lookup, &headers).await?;
    if answer.status.is_server_error() {
        return Err(Problem::new(ProblemType::Unavailable));
    }
    Ok(serde_json::from_slice(&answer.body).ok())
}

/// Passes on the parameters that the redirect does not name, such as those of a campaign.
fn with_query(redirect: &Redirect, url: &str) -> String {
    let to = &redirect.to;
    let query = url.split_once('?').map_or("", |(_, query)| query);
    let named = redirect.from.split_once('?').map_or("", |(_, query)| query);
    let named = format!("&{named}&");
    // The catalog stores an old URL decoded and in lower case.
    let is_further = |parameter: &&str| {
        let plain = percent_decode_str(parameter).decode_utf8_lossy();
        !named.contains(&format!("&{}&", plain.to_lowercase()))
    };
    let query = Vec::from_iter(query.split('&').filter(is_further)).join("&");
    if query.is_empty() {
        return to.clone();
    }
    let (page, fragment) = to.split_at(to.find('#').unwrap_or(to.len()));
    let separator = if page.contains('?') { '&' } else { '?' };
    format!("{page}{separator}{query}{fragment}")
}
