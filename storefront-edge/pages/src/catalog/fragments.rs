//! Parts that a page can do without, such as reviews and related products.
//!
//! They delay a page only for a moment. If some are late, the edge shows the page without them, and
//! renders it again when they have arrived.

use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use storefront_edge_traffic::upstream::Caller;
use storefront_service::in_current_context;
use storefront_types::Problem;
use tokio::{
    task::JoinHandle,
    time::{timeout, timeout_at},
};

use super::render::Extras;
use crate::Shop;

/// All parts together delay a page by this time at most. Shoppers do not notice such a delay.
const PATIENCE: Duration = Duration::from_millis(100);

/// The edge asks again after this time for parts that failed.
const RETRY: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
pub(super) enum Part {
    Categories,
    Aisles,
    SmallProducts,
    SellerGoods,
    Related,
    Reviews,
    Delivery,
}

const PARTS: usize = Part::Delivery as usize + 1;

/// The parts that were late last time. No page waits for them, so a service that does not respond
/// delays one page, and not all.
#[derive(Debug, Default)]
pub(super) struct LateParts([AtomicBool; PARTS]);

impl LateParts {
    fn contains(&self, part: Part) -> bool {
        self.0[part as usize].load(Ordering::Relaxed)
    }

    fn set(&self, part: Part, is_late: bool) {
        self.0[part as usize].store(is_late, Ordering::Relaxed);
    }
}

/// The parts of one page, each of which arrives by itself.
pub(super) struct Parts {
    shop: Shop,
    found: Arc<Mutex<Extras>>,
    /// The second value says whether the page waits for the part.
    fetches: Vec<(JoinHandle<()>, bool)>,
}

impl Parts {
    /// `first`: shown until the parts arrive.
    pub(super) fn new(shop: &Shop, first: Extras) -> Self {
        Self {
            shop: shop.clone(),
            found: Arc::new(Mutex::new(first)),
            fetches: Vec::new(),
        }
    }

    /// Starts to fetch a part. The answer is `None` if the page has no such part.
    pub(super) fn fetch<T: Send>(
        &mut self,
        part: Part,
        answer: impl Future<Output = Result<Option<T>, Problem>> + Send + 'static,
        add: impl FnOnce(&mut Extras, T) + Send + 'static,
    ) {
        let pages = self.shop.pages.clone();
        let found = self.found.clone();
        let is_expected = !pages.late_parts.contains(part);
        lock(&found).missing += 1;
        let work = async move {
            let began = Instant::now();
            let answer = answer.await;
            pages.late_parts.set(part, began.elapsed() > PATIENCE);
            if let Ok(answer) = answer {
                let mut found = lock(&found);
                found.missing -= 1;
                if let Some(answer) = answer {
                    add(&mut found, answer);
                }
            }
        };
        let work = tokio::spawn(in_current_context(Caller::optionally(work)));
        self.fetches.push((work, is_expected));
    }

    fn so_far(&self) -> Extras {
        let mut extras = lock(&self.found).clone();
        extras.retry_at = (extras.missing > 0).then(|| Instant::now() + RETRY);
        extras
    }

    /// Waits a moment, and returns what has arrived.
    pub(super) async fn wait(&mut self) -> Arc<Extras> {
        let expected = self
            .fetches
            .iter_mut()
            .filter(|(_, is_expected)| *is_expected);
        // Those that are still missing after this time come with `complete_later`.
        let _ = timeout(PATIENCE, join_all(expected.map(|(fetch, _)| fetch))).await;
        Arc::new(self.so_far())
    }

    /// Renders the page again when the late parts have arrived.
    pub(super) fn complete_later(mut self, key: String) {
        tokio::spawn(async move {
            // A handle must not be polled again after its end.
            let late = self.fetches.iter_mut().map(|(fetch, _)| fetch);
            join_all(late.filter(|fetch| !fetch.is_finished())).await;
            let extras = self.so_far();
            self.shop.pages.complete(&key, extras, Instant::now());
        });
    }
}

fn lock(found: &Mutex<Extras>) -> std::sync::MutexGuard<'_, Extras> {
    found.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time that the parts of a personal page may take together.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment(tokio::time::Instant);

impl Moment {
    pub(crate) fn begin() -> Self {
        Self(tokio::time::Instant::now() + PATIENCE)
    }

    /// Returns `None` if the part is late.
    pub(crate) async fn wait_for<T>(self, part: impl Future<Output = T>) -> Option<T> {
        timeout_at(self.0, Caller::optionally(part)).await.ok()
    }
}
