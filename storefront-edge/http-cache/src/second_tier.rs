//! Stores responses in the region's Redis, for its other edges and for this one after a restart.
//!
//! Each entry has the time of Redis before the request to the origin, and each purged tag the time
//! of its purge. Redis compares them when it reads an entry, so an edge never gets a response from
//! before a purge. If Redis loses a purge, an old response can return until it is stale.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use http_cache_policy::{Lifetime, Selecting};
use redis::{RedisResult, Script, aio::ConnectionManager};
use serde::{Deserialize, Serialize};
use tokio::{sync::Semaphore, time::timeout};

use crate::{
    compress::is_compressible,
    purges::Purge,
    store::{KeyRef, StoredResponse},
};

/// A client waits this long for Redis before the edge asks the origin.
const READ_TIMEOUT: Duration = Duration::from_millis(20);

/// Time without requests to Redis after an error.
const PAUSE_MS: u64 = 1_000;

/// Writes at the same time, with up to 1 MiB each.
const MAX_WRITES: usize = 64;

/// Larger responses are not worth the memory of Redis.
const MAX_BODY_BYTES: usize = 1024 * 1024;

/// Redis drops responses and purges after this time. So no response outlives its purge.
const MAX_TTL_S: u64 = 24 * 3_600;

/// Purged tags that wait for Redis. Beyond this number, the edge purges everything there.
const MAX_PENDING: usize = 1_000;

/// The tag of all responses.
const EVERYTHING: &str = "*";

const STATUSES: [u16; 6] = [200, 203, 301, 308, 404, 410];

/// `KEYS`: response, prefix of purged tags. Returns the time in microseconds, and the response
/// unless it is damaged or a later purge affects it.
///
/// Both scripts shorten a tag to one of 65,536 numbers. Otherwise, clients could fill Redis,
/// because each successful POST purges the tag of its URL. If two tags have the same number, a
/// purge affects both, which only costs a request.
const GET: &str = "
local time = redis.call('TIME')
local now = string.format('%.0f', time[1] * 1000000 + time[2])
local entry = redis.pcall('HMGET', KEYS[1], 'time', 'tags', 'response')
if not (entry[2] and entry[3] and tonumber(entry[1])) then return {now, false, false} end
local purged = {KEYS[2] .. '*'}
for tag in string.gmatch(entry[2], '%S+') do purged[#purged + 1] = KEYS[2] .. string.sub(redis.sha1hex(tag), 1, 4) end
for _, at in ipairs(redis.call('MGET', unpack(purged))) do
  if at and tonumber(at) >= tonumber(entry[1]) then return {now, false, false} end
end
return {now, entry[2], entry[3]}";

/// `KEYS`: prefix of purged tags. `ARGV`: seconds until Redis may forget them, tags.
const PURGE: &str = "
local time = redis.call('TIME')
local now = string.format('%.0f', time[1] * 1000000 + time[2])
for nth = 2, #ARGV do
  local tag = ARGV[nth]
  if tag ~= '*' then tag = string.sub(redis.sha1hex(tag), 1, 4) end
  redis.call('SET', KEYS[1] .. tag, now, 'EX', ARGV[1])
end";

/// A response in Redis. Its layout belongs to the version in [`SecondTier::new`].
#[derive(Serialize, Deserialize)]
struct Entry {
    status: u16,
    headers: Vec<(String, Vec<u8>)>,
    fresh_s: u64,
    while_revalidate_s: u64,
    if_error_s: u64,
    strict: bool,
    always_validate: bool,
    initial_age_ms: u64,
    answered_ms: u64,
    body: Bytes,
}

impl Entry {
    fn new(stored: &StoredResponse) -> Self {
        let lifetime = stored.lifetime;
        Self {
            status: stored.status.as_u16(),
            headers: stored
                .headers
                .iter()
                .map(|(name, value)| (name.to_string(), value.as_bytes().to_vec()))
                .collect(),
            fresh_s: lifetime.fresh_s,
            while_revalidate_s: lifetime.while_revalidate_s,
            if_error_s: lifetime.if_error_s,
            strict: lifetime.strict,
            always_validate: lifetime.always_validate,
            initial_age_ms: lifetime.initial_age_ms,
            answered_ms: lifetime.answered_ms,
            body: stored.body.clone(),
        }
    }

    /// Returns `None` for invalid data.
    fn into_stored(self, now_ms: u64) -> Option<StoredResponse> {
        let mut headers = HeaderMap::new();
        for (name, value) in self.headers {
            headers.append(
                name.parse::<HeaderName>().ok()?,
                HeaderValue::from_bytes(&value).ok()?,
            );
        }
        headers.insert(header::CONTENT_LENGTH, HeaderValue::from(self.body.len()));
        let lifetime = Lifetime {
            fresh_s: self.fresh_s,
            while_revalidate_s: self.while_revalidate_s,
            if_error_s: self.if_error_s,
            strict: self.strict,
            always_validate: self.always_validate,
            initial_age_ms: self.initial_age_ms,
            // The clock of the other edge may be ahead.
            answered_ms: self.answered_ms.min(now_ms),
        };
        let compressible = is_compressible(&headers, &self.body);
        let status = StatusCode::from_u16(self.status).ok()?;
        let mut stored =
            StoredResponse::new((status, headers), self.body, lifetime, Selecting::default());
        stored.is_compressible = compressible;
        Some(stored)
    }
}

/// A region's Redis as a second tier of the cache.
pub struct SecondTier {
    redis: ConnectionManager,
    /// Prefixes of the keys in Redis.
    responses: String,
    purged: String,
    get: Script,
    purge: Script,
    /// Purged tags that Redis does not know yet, with the time of their purge. The edge does not
    /// read from Redis until it knows them.
    pending: Mutex<BTreeMap<String, Instant>>,
    sending: tokio::sync::Mutex<()>,
    paused_until_ms: AtomicU64,
    writes: Arc<Semaphore>,
}

impl SecondTier {
    /// Requires a Tokio runtime. `name` separates caches with different origins or rules. The host
    /// is not enough, because clients choose it.
    pub fn new(name: &str, redis: ConnectionManager) -> Self {
        // Connect now. This takes longer than a client waits.
        let mut connecting = redis.clone();
        tokio::spawn(async move { redis::cmd("PING").exec_async(&mut connecting).await });
        Self {
            redis,
            responses: format!("edge:v3:{name}:response:"),
            purged: format!("edge:v3:{name}:purged:"),
            get: Script::new(GET),
            purge: Script::new(PURGE),
            pending: Mutex::default(),
            sending: tokio::sync::Mutex::default(),
            paused_until_ms: AtomicU64::new(0),
            writes: Arc::new(Semaphore::new(MAX_WRITES)),
        }
    }

    fn key(&self, key: KeyRef<'_>) -> String {
        format!("{}{}|{}", self.responses, key.host, key.target)
    }

    /// Returns the time of Redis, and the response with its tags.
    pub(crate) async fn get(
        &self,
        key: KeyRef<'_>,
        now_ms: u64,
    ) -> (Option<u64>, Option<(Vec<String>, StoredResponse)>) {
        if now_ms < self.paused_until_ms.load(Ordering::Relaxed) {
            return (None, None);
        }
        let read = async {
            self.send_pending().await?;
            let mut call = self.get.key(self.key(key));
            call.key(&self.purged)
                .invoke_async::<(u64, Option<Vec<u8>>, Option<Vec<u8>>)>(&mut self.redis.clone())
                .await
        };
        let Ok(Ok((time, tags, entry))) = timeout(READ_TIMEOUT, read).await else {
            tracing::debug!("the region's Redis is slow or unavailable");
            self.paused_until_ms
                .store(now_ms + PAUSE_MS, Ordering::Relaxed);
            count("failed");
            return (None, None);
        };
        let entry = entry.and_then(|entry| {
            postcard::from_bytes::<Entry>(&entry)
                .ok()?
                .into_stored(now_ms)
        });
        count(if entry.is_some() { "hit" } else { "miss" });
        let tags = String::from_utf8_lossy(&tags.unwrap_or_default())
            .split(' ')
            .map(str::to_owned)
            .collect();
        (Some(time), entry.map(|entry| (tags, entry)))
    }

    /// Writes a response in the background, if it is the same for everybody. `time` is the one that
    /// [`SecondTier::get`] returned before the request to the origin.
    pub(crate) fn put(
        &self,
        key: KeyRef<'_>,
        stored: &StoredResponse,
        tags: &BTreeSet<String>,
        time: u64,
        now_ms: u64,
    ) {
        let lifetime = &stored.lifetime;
        let is_suitable = stored.part.is_none()
            && STATUSES.contains(&stored.status.as_u16())
            && stored.selecting.matches_all()
            && stored.body.len() <= MAX_BODY_BYTES
            && lifetime.is_fresh(now_ms);
        if !is_suitable {
            return;
        }
        let Ok(permit) = self.writes.clone().try_acquire_owned() else {
            return count("dropped");
        };
        let stale_s = lifetime.while_revalidate_s.max(lifetime.if_error_s);
        let ttl_s = lifetime.fresh_s.saturating_add(stale_s).min(MAX_TTL_S);
        let Ok(entry) = postcard::to_vec(&Entry::new(stored)) else {
            return;
        };
        let tags = tags
            .iter()
            .map(String::as_str)
            .collect::<Vec<_>>()
            .join(" ");
        let key = self.key(key);
        let mut redis = self.redis.clone();
        tokio::spawn(async move {
            let _permit = permit;
            let mut write = redis::pipe();
            write
                .atomic()
                .cmd("HSET")
                .arg(&key)
                .arg("time")
                .arg(time)
                .arg("tags")
                .arg(tags)
                .arg("response")
                .arg(entry);
            let written = write
                .cmd("EXPIRE")
                .arg(&key)
                .arg(ttl_s)
                .exec_async(&mut redis)
                .await;
            count(if written.is_ok() {
                "written"
            } else {
                "unwritten"
            });
        });
    }

    /// Makes Redis ignore older responses. If it is unavailable, this edge repeats the purge before
    /// it uses Redis again.
    pub(crate) fn purge(self: &Arc<Self>, purge: &Purge) {
        let everything = purge.everything.then(|| EVERYTHING.to_owned());
        self.add_pending(purge.tags.iter().cloned().chain(everything));
        let tier = self.clone();
        tokio::spawn(async move {
            if let Err(error) = tier.send_pending().await {
                tracing::info!(%error, "the region's Redis gets the purge later");
            }
        });
    }

    fn add_pending(&self, tags: impl IntoIterator<Item = String>) {
        let mut pending = self.pending();
        let now = Instant::now();
        pending.extend(tags.into_iter().map(|tag| (tag, now)));
        if pending.len() > MAX_PENDING {
            *pending = BTreeMap::from([(EVERYTHING.to_owned(), now)]);
        }
    }

    fn pending(&self) -> MutexGuard<'_, BTreeMap<String, Instant>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn send_pending(&self) -> RedisResult<()> {
        // Without this lock, another request could read an old response before Redis has the purge.
        let _sending = self.sending.lock().await;
        let started = Instant::now();
        let tags: Vec<String> = self.pending().keys().cloned().collect();
        if tags.is_empty() {
            return Ok(());
        }
        let mut call = self.purge.key(&self.purged);
        // An older response may arrive up to an hour after its purge.
        call.arg(MAX_TTL_S + 3_600).arg(tags);
        call.invoke_async::<()>(&mut self.redis.clone()).await?;
        self.pending().retain(|_, added| *added > started);
        Ok(())
    }
}

fn count(result: &'static str) {
    metrics::counter!("edge_l2_total", "result" => result).increment(1);
}

#[cfg(test)]
mod tests {
    use http_cache_policy::Times;

    use super::*;

    #[test]
    fn a_response_from_redis_has_the_length_of_its_body() {
        let headers = HeaderMap::from_iter([(header::CONTENT_LENGTH, HeaderValue::from(9))]);
        let lifetime = Lifetime::expired(
            &headers,
            Times {
                asked_ms: 0,
                answered_ms: 0,
            },
        );
        let stored = StoredResponse::new(
            (StatusCode::OK, headers),
            "body".into(),
            lifetime,
            Selecting::default(),
        );
        assert_eq!(
            Entry::new(&stored).into_stored(0).unwrap().headers[header::CONTENT_LENGTH],
            "4"
        );
    }
}
