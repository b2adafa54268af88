//! `POST /admin/v1/purge`: operators purge the caches of all regions.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use axum::{
    Json, Router,
    extract::{FromRequest, Request, State},
    middleware,
    routing::post,
};
use futures_util::future::join_all;
use http::Uri;
use http_cache::{Cache, FOLLOW_TIMEOUT, Purge, PurgeLog, SecondTier, url_tag};
use serde::{Deserialize, Serialize};
use storefront_service::{
    ProblemResponse, Staff, StaffGuard, StrictJson, connect_redis, jobs::Jobs, require_permission,
};
use storefront_token::{Permission, Verifier};
use storefront_types::{Problem, ProblemType, Region};

use crate::config::{Config, ProfileName};

const PATH: &str = "/admin/v1/purge";

const REDIS_TIMEOUT: Duration = Duration::from_millis(500);

/// Limits of one request.
const MAX_TAGS: usize = 1_000;
const MAX_TAG_BYTES: usize = 256;
const MAX_URL_BYTES: usize = 4_096;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct PurgeRequest {
    tags: Vec<String>,
    urls: Vec<String>,
    everything: bool,
    soft: bool,
}

#[derive(Serialize)]
struct PurgeResponse {
    /// The regions whose edges get the purge. Without any, only this edge applied it.
    regions: Vec<Region>,
}

struct Admin {
    cache: Arc<Cache>,
    logs: Vec<(Region, PurgeLog)>,
    /// True if each host has its own responses.
    by_host: bool,
}

/// Separates the keys of edges with different origins or rules in Redis. The `Host` is not enough,
/// because clients choose it.
fn cache_name(config: &Config) -> String {
    let profile = match config.profile {
        ProfileName::Rfc => "rfc",
        ProfileName::Storefront => "storefront",
    };
    config.origin.as_ref().map_or_else(
        || "shop".to_owned(),
        |origin| format!("{profile}:{}://{}", origin.scheme, origin.address),
    )
}

pub(crate) fn second_tier(config: &Config) -> anyhow::Result<Option<SecondTier>> {
    let connect = |url: &String| {
        Ok(SecondTier::new(
            &cache_name(config),
            connect_redis(url, REDIS_TIMEOUT)?,
        ))
    };
    config.protect.redis.as_ref().map(connect).transpose()
}

/// Starts to follow the purges of this region. Returns the routes for the admin port.
pub(crate) fn start(
    config: &Config,
    cache: &Arc<Cache>,
    jobs: &mut Jobs,
) -> anyhow::Result<Router> {
    let name = cache_name(config);
    let own = config.protect.redis.as_ref();
    let mut regions: BTreeMap<_, _> = config
        .purge_redis
        .iter()
        .map(|at| (&at.region, &at.address))
        .collect();
    regions.extend(own.map(|own| (&config.region, own)));
    let connect = |(region, url): (&Region, &String)| {
        Ok((
            region.clone(),
            PurgeLog::new(&name, connect_redis(url, REDIS_TIMEOUT)?),
        ))
    };
    let logs = regions
        .into_iter()
        .map(connect)
        .collect::<anyhow::Result<_>>()?;
    if let Some(url) = own {
        let log = PurgeLog::new(&name, connect_redis(url, FOLLOW_TIMEOUT)?);
        jobs.start(
            "purges",
            "purges of other edges do not reach this one",
            &(log, cache.clone()),
            |(log, cache), _| log.follow(cache),
        );
    }
    let admin = Admin {
        cache: cache.clone(),
        logs,
        by_host: config.origin.is_some(),
    };
    let verifier = config
        .token_keys_file
        .as_deref()
        .map(Verifier::open)
        .transpose()?;
    Ok(router(admin, verifier))
}

fn router(admin: Admin, verifier: Option<Verifier>) -> Router {
    let Some(verifier) = verifier else {
        return Router::new().route(PATH, post(not_configured));
    };
    let guard = StaffGuard::for_route(verifier, "POST", PATH, Permission::Purge);
    let routes = Router::new()
        .route(PATH, post(purge))
        .route_layer(middleware::from_fn_with_state(guard, require_permission));
    routes.with_state(Arc::new(admin))
}

async fn not_configured() -> ProblemResponse {
    Problem::new(ProblemType::Forbidden)
        .detail("Start this edge with --token-keys-file to allow purges.")
        .into()
}

async fn purge(
    State(admin): State<Arc<Admin>>,
    staff: Staff,
    request: Request,
) -> Result<Json<PurgeResponse>, ProblemResponse> {
    let StrictJson(request) = StrictJson::<PurgeRequest>::from_request(request, &()).await?;
    let purge = request.parse(admin.by_host)?;
    tracing::info!(staff = %staff.id(), ?purge, "an operator purges the caches");
    admin.cache.purge(&purge);
    let sent = join_all(
        admin
            .logs
            .iter()
            .map(async |(region, log)| (region.clone(), log.append(&purge).await)),
    )
    .await;
    let (reached, failed): (Vec<_>, Vec<_>) = sent.into_iter().partition(|(_, sent)| sent.is_ok());
    if failed.is_empty() {
        return Ok(Json(PurgeResponse {
            regions: reached.into_iter().map(|(region, _)| region).collect(),
        }));
    }
    let failed: Vec<_> = failed.iter().map(|(region, _)| region.as_str()).collect();
    let detail = format!(
        "The Redis of {} is unavailable, so its edges did not get the purge. Repeat the request later.",
        failed.join(", ")
    );
    Err(Problem::new(ProblemType::Unavailable).detail(detail).into())
}

impl PurgeRequest {
    fn parse(self, by_host: bool) -> Result<Purge, Problem> {
        if self.everything == (!self.tags.is_empty() || !self.urls.is_empty()) {
            return Err(invalid(
                "body",
                "send `tags` or `urls`, or only `\"everything\": true`",
            ));
        }
        if self.tags.len() + self.urls.len() > MAX_TAGS {
            return Err(invalid(
                "body",
                &format!("send at most {MAX_TAGS} tags and URLs"),
            ));
        }
        let is_tag = |tag: &String| {
            (1..=MAX_TAG_BYTES).contains(&tag.len())
                && tag.bytes().all(|byte| byte.is_ascii_graphic())
        };
        if let Some(tag) = self.tags.iter().find(|tag| !is_tag(tag)) {
            let reason = format!(
                "{tag:?} is invalid; a tag has 1 to {MAX_TAG_BYTES} printable ASCII characters without spaces"
            );
            return Err(invalid("tags", &reason));
        }
        let mut tags = self.tags;
        for url in &self.urls {
            tags.push(tag_of(url, by_host).map_err(|reason| invalid("urls", &reason))?);
        }
        Ok(Purge {
            tags,
            everything: self.everything,
            soft: self.soft,
        })
    }
}

fn invalid(name: &str, reason: &str) -> Problem {
    Problem::new(ProblemType::InvalidRequest)
        .detail(format!("{name}: {reason}"))
        .invalid_param(name, reason)
}

fn tag_of(url: &str, by_host: bool) -> Result<String, String> {
    if url.len() > MAX_URL_BYTES {
        return Err(format!(
            "a URL has {} bytes; the limit is {MAX_URL_BYTES}",
            url.len()
        ));
    }
    let uri: Uri = url
        .parse()
        .map_err(|error| format!("{url:?} is invalid: {error}"))?;
    let target = uri.path_and_query().map_or("/", |target| target.as_str());
    match uri.authority() {
        _ if !target.starts_with('/') => Err(format!(
            "{url:?} has no path; use http://HOST/PATH or /PATH"
        )),
        _ if !by_host => Ok(url_tag("", target)),
        Some(host) => Ok(url_tag(&host.as_str().to_ascii_lowercase(), target)),
        None => Err(format!(
            "{url:?} has no host; each host has its own responses, so use http://HOST{target}"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_has_the_tag_of_its_response() {
        let url = "HTTP://Shop.Example:8080/a?b=C";
        assert_eq!(
            tag_of(url, true).unwrap(),
            url_tag("shop.example:8080", "/a?b=C")
        );
        assert_eq!(tag_of(url, false).unwrap(), url_tag("", "/a?b=C"));
        assert_eq!(tag_of("/a", false).unwrap(), url_tag("", "/a"));
        assert!(
            tag_of("/a", true).is_err(),
            "a URL without a host is ambiguous"
        );
    }
}
