//! Applies the catalog's purge feed to the caches, with failover to other regions.

use std::{
    pin::Pin,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use catalog_api::{CatalogChange, CatalogClient, ClientError};
use futures_util::{Stream, StreamExt};
use http_cache::Purge;
use storefront_service::{Readiness, background_context, jobs::Job};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::Shop;

/// Pause before the edge tries all catalogs again.
const RETRY: Duration = Duration::from_millis(300);

/// A catalog sends a heartbeat every second.
const MAX_SILENCE: Duration = Duration::from_secs(4);

/// A catalog that accepts the connection must start the feed within this time.
const START_TIMEOUT: Duration = Duration::from_secs(1);

/// Time between two attempts to return to a nearer catalog. Each change of the catalog makes the
/// whole cache stale.
const RETURN: Duration = Duration::from_secs(10);

/// The catalog's tag for the shop's name, look and own pages.
const SHOP_TAG: &str = "shop";

/// Epoch and number of the last purge.
type Position = Option<(String, u64)>;
type Feed = Pin<Box<dyn Stream<Item = Result<CatalogChange, ClientError>> + Send>>;

/// A catalog that can send its purges.
struct Source {
    client: CatalogClient,
    /// The log says that it does not send them.
    is_logged: AtomicBool,
}

/// Never returns.
pub async fn follow((shop, readiness): (Shop, Readiness), job: Job) {
    let addresses = shop.catalog.servers.addresses();
    let source = |address: &String| Source {
        client: CatalogClient::new(std::slice::from_ref(address)),
        is_logged: AtomicBool::new(false),
    };
    let sources: Vec<Source> = addresses.iter().map(source).collect();
    let mut position: Position = None;
    let mut current = 0;
    let mut next_return = Instant::now();
    'connect: loop {
        // Start with the current catalog. If only the connection broke, the edge continues after
        // its last purge, and nothing becomes stale.
        let others = (0..sources.len()).filter(|nth| *nth != current);
        for nth in std::iter::once(current).chain(others) {
            let Some(feed) = sources[nth].start(&position).await else {
                continue;
            };
            shop.catalog.servers.prefer(nth);
            readiness.set("catalog", Ok(()));
            if nth != current {
                next_return = Instant::now() + RETURN;
            }
            current = nth;
            tokio::select! {
                () = apply_all(&shop, &mut position, feed, &job) => tracing::info!(catalog = addresses[nth], "the catalog's feed ended"),
                nearer = nearer_catalog(&sources[..nth], &mut next_return) => current = nearer,
            }
            sleep(RETRY).await;
            continue 'connect;
        }
        job.failed("no catalog sends its changes");
        job.pause(RETRY).await;
    }
}

impl Source {
    /// Logs only the first of several failures, because the edge tries this three times a second.
    async fn start(&self, position: &Position) -> Option<Feed> {
        let after = position
            .as_ref()
            .map(|(epoch, sequence)| (epoch.as_str(), *sequence));
        let context = background_context();
        let reason = match timeout(START_TIMEOUT, self.client.changes(&context, after)).await {
            Ok(Ok(feed)) => {
                self.is_logged.store(false, Ordering::Relaxed);
                return Some(Box::pin(feed));
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "it accepts connections, and sends nothing".to_owned(),
        };
        if !self.is_logged.swap(true, Ordering::Relaxed) {
            tracing::info!(reason, "a catalog does not send its changes");
        }
        None
    }
}

/// Returns when the feed ends or is silent.
async fn apply_all(shop: &Shop, position: &mut Position, mut feed: Feed, job: &Job) {
    while let Ok(Some(Ok(change))) = timeout(MAX_SILENCE, feed.next()).await {
        apply(shop, position, change);
        shop.catalog.servers.followed();
        job.succeeded();
    }
}

/// Waits until one of these works. `next` is the time of the next attempt, so that a feed that
/// breaks often does not postpone it.
async fn nearer_catalog(sources: &[Source], next: &mut Instant) -> usize {
    loop {
        sleep_until(*next).await;
        *next = Instant::now() + RETURN;
        for (nth, source) in sources.iter().enumerate() {
            if source.start(&None).await.is_some() {
                return nth;
            }
        }
    }
}

fn apply(shop: &Shop, position: &mut Position, change: CatalogChange) {
    let (epoch, sequence, tags, before) = match change {
        CatalogChange::Purge {
            epoch,
            sequence,
            tags,
        } => (epoch, sequence, tags, sequence.checked_sub(1)),
        CatalogChange::Heartbeat { epoch, sequence } => {
            (epoch, sequence, Vec::new(), Some(sequence))
        }
        CatalogChange::Reset { epoch, sequence } => (epoch, sequence, Vec::new(), None),
    };
    let last = position.replace((epoch, sequence));
    let is_next = last
        .as_ref()
        .zip(position.as_ref())
        .is_some_and(|(last, now)| last.0 == now.0 && Some(last.1) == before);
    if is_next && tags.is_empty() {
        return;
    }
    if !is_next {
        tracing::info!("this edge may have missed purges, so all responses are stale now");
    }
    let is_site_outdated = !is_next || tags.iter().any(|tag| tag == SHOP_TAG);
    // Soft, so that shoppers get old pages instead of errors while the catalog is unavailable.
    let purge = Purge {
        tags,
        everything: !is_next,
        soft: true,
    };
    match last {
        Some(_) => shop.catalog.cache.purge(&purge),
        // After a start, the responses in Redis are still valid. The other edges have purged them.
        None => shop.catalog.cache.purge_locally(&purge),
    }
    // Only after the purge, because the site is read through the cache.
    if is_site_outdated {
        shop.pages.site.outdated.notify_one();
    }
}
