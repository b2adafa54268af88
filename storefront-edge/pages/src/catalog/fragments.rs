//! Optional page fragments, such as reviews and related products.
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

use super::{image_lookup, render::Extras};
use crate::Shop;

/// All fragments together delay a page by this time at most. Shoppers do not notice such a delay.
const TIMEOUT: Duration = Duration::from_millis(100);

/// The edge asks again after this time for fragments that failed.
const RETRY: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
pub(super) enum Fragment {
    Categories,
    Aisles,
    Collections,
    SellerGoods,
    Related,
    Reviews,
    Delivery,
}

const FRAGMENTS: usize = Fragment::Delivery as usize + 1;

/// The fragments that were late last time. No page waits for them, so a service that does not respond
/// delays one page, and not all.
#[derive(Debug, Default)]
pub(super) struct LateFragments([AtomicBool; FRAGMENTS]);

impl LateFragments {
    fn contains(&self, fragment: Fragment) -> bool {
        self.0[fragment as usize].load(Ordering::Relaxed)
    }

    fn set(&self, fragment: Fragment, is_late: bool) {
        self.0[fragment as usize].store(is_late, Ordering::Relaxed);
    }
}

/// The fragments of one page, each of which arrives by itself.
pub(super) struct Fragments {
    shop: Shop,
    found: Arc<Mutex<Extras>>,
    /// The second value says whether the page waits for the fragment.
    fetches: Vec<(JoinHandle<()>, bool)>,
}

impl Fragments {
    /// `first`: shown until the fragments arrive.
    pub(super) fn new(shop: &Shop, first: Extras) -> Self {
        Self {
            shop: shop.clone(),
            found: Arc::new(Mutex::new(first)),
            fetches: Vec::new(),
        }
    }

    /// Starts to fetch a fragment. The answer is `None` if the page has no such fragment.
    pub(super) fn fetch<T: Send>(
        &mut self,
        fragment: Fragment,
        answer: impl Future<Output = Result<Option<T>, Problem>> + Send + 'static,
        add: impl FnOnce(&mut Extras, T) + Send + 'static,
    ) {
        let pages = self.shop.pages.clone();
        let found = self.found.clone();
        let is_expected = !pages.late_fragments.contains(fragment);
        lock(&found).missing += 1;
        let work = async move {
            let began = Instant::now();
            let answer = answer.await;
            pages
                .late_fragments
                .set(fragment, began.elapsed() > TIMEOUT);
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
        let _ = timeout(TIMEOUT, join_all(expected.map(|(fetch, _)| fetch))).await;
        Arc::new(self.so_far())
    }

    /// Renders the page again when the late fragments have arrived.
    pub(super) fn complete_later(mut self, key: String) {
        tokio::spawn(async move {
            // A handle must not be polled again after its end.
            let late = self.fetches.iter_mut().map(|(fetch, _)| fetch);
            join_all(late.filter(|fetch| !fetch.is_finished())).await;
            let extras = self.so_far();
            if let Some(page) = self.shop.pages.complete(&key, extras, Instant::now()) {
                image_lookup::learn(&self.shop, &key, page.plain().1).await;
            }
        });
    }
}

fn lock(found: &Mutex<Extras>) -> std::sync::MutexGuard<'_, Extras> {
    found.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time that the fragments of a personal page may take together.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Deadline(tokio::time::Instant);

impl Deadline {
    pub(crate) fn start() -> Self {
        Self(tokio::time::Instant::now() + TIMEOUT)
    }

    /// Returns `None` if the fragment is late.
    pub(crate) async fn wait_for<T>(self, fragment: impl Future<Output = T>) -> Option<T> {
        timeout_at(self.0, Caller::optionally(fragment)).await.ok()
    }
}
