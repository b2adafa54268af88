//! Keeps the search index current. One catalog writes it from PostgreSQL, and the others copy its
//! files.

mod commits;
mod copy;
mod folder;
mod lease;
mod load;
mod writer;

use std::{
    collections::HashSet,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError, RwLock, Weak},
    time::Duration,
};

use catalog_products::{
    database, leadership::Leadership, redirects, scheduled_sales, seller, store, store::SHOP,
    wakeups::Due,
};
use commits::{LONGEST_WAIT, MAX_PENDING};
use copy::Follower;
pub(crate) use copy::{Copies, FILE, LIST, file, list};
use folder::OpenIndex;
pub use lease::Candidate;
use lease::Lease;
use sqlx::postgres::PgListener;
use storefront_service::database::Pool;
use storefront_service::{
    Readiness,
    jobs::{Job, note_work},
};
use time::OffsetDateTime;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::{sync::CancellationToken, task::AbortOnDropHandle};
use uuid::Uuid;
use writer::Writer;

use crate::{
    documents::{CONTENT, Snapshot},
    purge_feed::PurgeFeed,
    stock::Stock,
};

/// Pause after an error.
const RETRY: Duration = Duration::from_millis(500);

/// Interval between two questions for a newer index.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A catalog that copies the index looks this often whether the writer is another one.
const CHECK: Duration = Duration::from_secs(1);

/// The writer looks for changes this often, even without a notification, because one can be lost.
/// The jobs that it wakes react as late, unless their work comes with a notification.
const WRITER_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Longest wait for the listener's connection. The pool may offer one that broke silently.
const LISTENER_TIMEOUT: Duration = Duration::from_secs(5);

/// Changed products loaded at once.
const CHANGES: i64 = 2_000;

/// Longest wait for the names of changed products. Without them, caches drop all products.
const NAMES: Duration = Duration::from_secs(2);

/// Products named in one purge. If more change at once, caches drop all products.
const MAX_NAMED: i64 = 1_000;

/// The index as searches use it.
pub struct CurrentIndex {
    snapshot: RwLock<Option<Arc<Snapshot>>>,
    /// When the index last agreed with PostgreSQL.
    as_of: RwLock<OffsetDateTime>,
}

impl CurrentIndex {
    pub(crate) fn new() -> Self {
        Self {
            snapshot: RwLock::default(),
            as_of: RwLock::new(OffsetDateTime::UNIX_EPOCH),
        }
    }

    /// `None` until there is an index.
    pub fn get(&self) -> Option<Arc<Snapshot>> {
        self.snapshot
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    pub(crate) fn as_of(&self) -> OffsetDateTime {
        *self.as_of.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn confirm(&self, as_of: OffsetDateTime) {
        *self.as_of.write().unwrap_or_else(PoisonError::into_inner) = as_of;
    }
}

fn purge_all(feed: &PurgeFeed) {
    feed.purge([SHOP, "listing", "product"].map(str::to_owned).to_vec());
}

/// The loss of the lease can end the writer between a new snapshot and its purges. The next snapshot no
/// longer differs in these changes, so the edges would keep the old pages.
struct PurgeAllOnDrop<'a>(Option<&'a PurgeFeed>);

impl Drop for PurgeAllOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(feed) = self.0 {
            purge_all(feed);
        }
    }
}

pub struct Indexer {
    /// Cancelled when the schema is current.
    pub is_migrated: CancellationToken,
    pub pool: Pool,
    pub folder: PathBuf,
    pub candidate: Candidate,
    pub language: String,
    pub leadership: Leadership,
    pub current: Arc<CurrentIndex>,
    pub copies: Arc<Copies>,
    pub stock: Arc<Stock>,
    pub feed: Arc<PurgeFeed>,
    pub readiness: Readiness,
    pub stopping: CancellationToken,
}

impl Indexer {
    /// Runs until the program stops.
    pub async fn run(&self, job: &Job) {
        // The last run may have ended with a panic.
        self.leadership.set(false);
        // The index of the last run serves shoppers until PostgreSQL or another catalog has a newer
        // one.
        if let Err(error) = self.open_last().await {
            tracing::warn!(%error, "cannot use the search index of the last run");
        }
        let mut follower = Follower::new(self.folder.clone());
        let mut writer: Option<String> = None;
        while !self.stopping.is_cancelled() {
            let claim = self.claim();
            let Some(claim) = self.stopping.run_until_cancelled(claim).await else {
                break;
            };
            let outcome = match claim {
                Ok(Lease::Own) => {
                    let lost = self.stopping.child_token();
                    let renewal = AbortOnDropHandle::new(tokio::spawn(lease::renew(
                        self.pool.clone(),
                        self.candidate.clone(),
                        lost.clone(),
                    )));
                    let mut in_use = Weak::new();
                    // A query on a broken connection would never end.
                    let writing = self.write(&lost, job, &mut in_use);
                    let outcome = lost.run_until_cancelled(writing).await;
                    let outcome = outcome.unwrap_or(Ok(()));
                    renewal.abort();
                    self.leadership.set(false);
                    // A commit goes on in its thread, and would overwrite the copy of the next writer.
                    while in_use.strong_count() > 0 && !self.stopping.is_cancelled() {
                        sleep(POLL_INTERVAL).await;
                    }
                    follower = Follower::new(self.folder.clone());
                    outcome
                }
                Ok(Lease::Other(address)) => {
                    self.copies.withdraw();
                    let outcome = self.follow(&mut follower, &address).await;
                    writer = Some(address);
                    outcome
                }
                // Without PostgreSQL nothing changes, but this catalog may lack the last changes.
                Err(error) => match &writer {
                    Some(address) => self.follow(&mut follower, address).await,
                    None => Err(error),
                },
            };
            if job.note(outcome).is_none() {
                metrics::counter!("catalog_index_errors_total").increment(1);
                job.pause_until(RETRY, self.stopping.cancelled()).await;
            }
        }
        let _ = timeout(RETRY, lease::release(&self.pool, &self.candidate.address)).await;
    }

    async fn claim(&self) -> anyhow::Result<Lease> {
        if !self.is_migrated.is_cancelled() {
            database::migrate(&self.pool).await?;
            self.is_migrated.cancel();
        }
        Ok(lease::claim(&self.pool, &self.candidate).await?)
    }

    async fn open_last(&self) -> anyhow::Result<()> {
        let folder = self.folder.clone();
        let Some(open) = blocking(move || folder::open(&folder)).await? else {
            return Ok(());
        };
        self.show(&Arc::new(open)).await.map(drop)
    }

    /// Lets searches use the current commit.
    async fn show(&self, open: &Arc<OpenIndex>) -> anyhow::Result<Option<Arc<Snapshot>>> {
        let before = self.current.get();
        let stock = Arc::clone(&self.stock);
        let open = Arc::clone(open);
        let opened = blocking(move || {
            let snapshot =
                Snapshot::open(&open.index, &open.reader, open.fields, before.as_deref())?;
            if snapshot.state.sequence.is_none() {
                return Ok(None);
            }
            stock.look_at(&snapshot, before.as_deref());
            Ok(Some((Arc::new(snapshot), before)))
        });
        let Some((snapshot, before)) = opened.await? else {
            return Ok(None);
        };
        let mut unpurged = PurgeAllOnDrop(Some(&self.feed));
        *self
            .current
            .snapshot
            .write()
            .unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&snapshot));
        if let Some(before) = before.clone() {
            // The stock of a new product may have arrived in between.
            let stock = Arc::clone(&self.stock);
            let snapshot = Arc::clone(&snapshot);
            tokio::task::spawn_blocking(move || stock.look_at(&snapshot, Some(&before))).await?;
        }
        metrics::gauge!("catalog_products").set(snapshot.count() as f64);
        if before.as_ref().is_some_and(|before| {
            before.state.shop != snapshot.state.shop
                || before.state.brand_images != snapshot.state.brand_images
                || before.state.front_end != snapshot.state.front_end
                || before.state.price_rules != snapshot.state.price_rules
                || before.state.business != snapshot.state.business
                || before.state.layout != snapshot.state.layout
                || before.state.collections != snapshot.state.collections
                || before.state.sellers != snapshot.state.sellers
                || before.state.theme != snapshot.state.theme
        }) {
            // The languages, currencies, sellers and reductions of products can change too.
            purge_all(&self.feed);
        }
        if before
            .as_ref()
            .is_some_and(|before| before.state.repricing != snapshot.state.repricing)
        {
            self.feed.purge(vec!["listing".to_owned()]);
        }
        let before = before.and_then(|before| before.state.sequence);
        self.purge(before, snapshot.state.sequence.unwrap_or_default())
            .await;
        unpurged.0 = None;
        self.readiness.set("products", Ok(()));
        Ok(Some(snapshot))
    }

    /// Tells the edges which pages are outdated.
    async fn purge(&self, before: Option<i64>, now: i64) {
        if before == Some(now) {
            return;
        }
        let changed = match before {
            Some(before) if (0..=MAX_NAMED).contains(&(now - before)) => {
                let ids = load::changed_ids(&self.pool, before, now - before);
                let ids = timeout(NAMES, ids).await;
                ids.ok().and_then(Result::ok).map(|(ids, _)| ids)
            }
            _ => None,
        };
        let mut tags = vec!["listing".to_owned()];
        match changed {
            Some(mut ids) => {
                ids.sort_unstable();
                ids.dedup();
                tags.extend(ids.iter().map(|id| format!("product:{id}")));
            }
            None => tags.push("product".to_owned()),
        }
        self.feed.purge(tags);
    }

    /// Copies the index from another catalog until the lease must be checked again.
    async fn follow(&self, follower: &mut Follower, writer: &str) -> anyhow::Result<()> {
        let until = Instant::now() + CHECK;
        while Instant::now() < until && !self.stopping.is_cancelled() {
            let Some(fetched) = follower.fetch(writer).await? else {
                sleep(POLL_INTERVAL).await;
                break;
            };
            if let Some(files) = fetched.files {
                let folder = self.folder.clone();
                let Some(open) = blocking(move || folder::open(&folder)).await? else {
                    anyhow::bail!("the copied index is unusable")
                };
                self.show(&Arc::new(open)).await?;
                follower.mark_shown();
                let folder = self.folder.clone();
                blocking(move || folder::delete_others(&folder, &files)).await?;
            }
            self.current.confirm(fetched.as_of);
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Writes the index until another catalog has the lease. `in_use` gets the writer.
    async fn write(
        &self,
        lost: &CancellationToken,
        job: &Job,
        in_use: &mut Weak<Mutex<Writer>>,
    ) -> anyhow::Result<()> {
        let listener = timeout(
            LISTENER_TIMEOUT,
            PgListener::connect_with(self.pool.inner()),
        )
        .await;
        let mut listener = listener.unwrap_or(Err(sqlx::Error::PoolTimedOut))?;
        // Listen before the first read, so that no change falls between the two.
        listener.listen("catalog").await?;
        let log = load::log(&self.pool).await?;
        let folder = self.folder.clone();
        let last = blocking(move || folder::open(&folder)).await?.map(Arc::new);
        let shown = match &last {
            Some(open) => self.show(open).await?.filter(|shown| {
                log.continues(&shown.state)
                    && shown.state.language == self.language
                    && shown.state.content == CONTENT
            }),
            None => None,
        };
        let (open, writer, mut sequence) = match (last, shown) {
            (Some(open), Some(shown)) => {
                let writer = Writer::new(&open, Some(&shown), log.database, &self.language)?;
                (
                    open,
                    Arc::new(Mutex::new(writer)),
                    shown.state.sequence.unwrap_or_default(),
                )
            }
            _ => {
                let folder = self.folder.clone();
                let open = Arc::new(blocking(move || folder::create(&folder)).await?);
                let writer = Arc::new(Mutex::new(Writer::new(
                    &open,
                    None,
                    log.database,
                    &self.language,
                )?));
                *in_use = Arc::downgrade(&writer);
                self.build(&writer, log.newest, lost).await?;
                (open, writer, log.newest)
            }
        };
        *in_use = Arc::downgrade(&writer);
        self.leadership.set(true);
        let mut watch = seller::Watch::default();
        let mut is_shown = false;
        let mut committed_at = Instant::now();
        let mut changed_at = Instant::now();
        let wakeups = self.leadership.wakeups();
        // What the last pass began with, if it left nothing to do.
        let mut finished = None;
        while !lost.is_cancelled() {
            if is_shown {
                job.succeeded();
            }
            let as_of = OffsetDateTime::now_utc();
            let due = Due::read(&self.pool, sequence).await?;
            // Contracts of sellers end with a day.
            let inputs = Some((due.settings.clone(), due.sellers, as_of.date()));
            if finished == inputs && !due.has_changes && !due.has_scheduled && !due.has_sales {
                wakeups.publish(Some(due));
                self.confirm(as_of);
                wait_for_changes(&mut listener, lost).await?;
                continue;
            }
            wakeups.publish(None);
            if due.has_scheduled {
                store::publish_scheduled(&self.pool).await?;
            }
            if due.has_sales {
                scheduled_sales::apply_due(&self.pool).await?;
            }
            let sellers = watch.current(&self.pool).await?;
            let settings = load::settings(&self.pool).await?;
            let has_repriced = self.reprice(&writer, &settings).await?;
            let changes = load::changes(&self.pool, &settings, sequence, CHANGES).await?;
            let is_current = changes.ids.is_empty();
            if !is_current {
                note_work();
            }
            let next = changes.sequence;
            let written = self.with(&writer, move |writer| {
                let new_settings = writer.set(
                    settings.synonyms,
                    settings.shop,
                    settings.brand_images,
                    settings.front_end,
                    settings.price_rules,
                );
                let new_content = writer.set_content(settings.layout, settings.collections);
                let new_sellers = writer.set_sellers(sellers);
                let new_theme = writer.set_theme(settings.theme);
                let on_sale: HashSet<Uuid> = changes
                    .on_sale
                    .iter()
                    .map(|loaded| loaded.product.id.uuid())
                    .collect();
                changes
                    .ids
                    .iter()
                    .filter(|id| !on_sale.contains(*id))
                    .for_each(|id| writer.remove(*id));
                changes
                    .on_sale
                    .iter()
                    .try_for_each(|product| writer.add(product))?;
                changes
                    .redirects
                    .iter()
                    .try_for_each(|redirect| writer.add_redirect(redirect))?;
                let since_change = match is_current {
                    true => changed_at.elapsed(),
                    false => Duration::ZERO,
                };
                let is_repricing = writer.repricing_after().is_some();
                let new_prices =
                    has_repriced && (!is_repricing || committed_at.elapsed() >= LONGEST_WAIT);
                let is_due = new_settings
                    || new_prices
                    || new_content
                    || new_sellers
                    || new_theme
                    || commits::is_due(writer.pending, committed_at.elapsed(), since_change);
                if is_due {
                    writer.commit(Some(next))?;
                }
                Ok((is_due, writer.pending, is_repricing))
            });
            let (committed, pending, is_repricing) = written.await?;
            sequence = next;
            if committed || !is_shown {
                committed_at = Instant::now();
                if let Some(snapshot) = self.show(&open).await? {
                    self.copies.offer(&snapshot);
                    is_shown = true;
                }
            }
            finished = inputs.filter(|_| is_shown && pending == 0 && !is_repricing);
            if !is_current {
                changed_at = Instant::now();
                continue;
            }
            if pending == 0 {
                self.confirm(as_of);
            }
            if !is_repricing {
                wait_for_changes(&mut listener, lost).await?;
            }
        }
        Ok(())
    }

    fn confirm(&self, as_of: OffsetDateTime) {
        self.current.confirm(as_of);
        self.copies.confirm(as_of);
    }

    /// Gives the next products the prices of the running sales. Returns false if all had them.
    async fn reprice(
        &self,
        writer: &Arc<Mutex<Writer>>,
        settings: &load::Settings,
    ) -> anyhow::Result<bool> {
        let after = self.with(writer, |writer| Ok(writer.repricing_after()));
        let Some(after) = after.await? else {
            return Ok(false);
        };
        let (products, last) = load::after_number(&self.pool, settings, after, CHANGES).await?;
        self.with(writer, move |writer| writer.reprice(&products, last))
            .await?;
        Ok(true)
    }

    async fn with<T: Send + 'static>(
        &self,
        writer: &Arc<Mutex<Writer>>,
        work: impl FnOnce(&mut Writer) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let writer = Arc::clone(writer);
        blocking(move || work(&mut writer.lock().unwrap_or_else(PoisonError::into_inner))).await
    }

    async fn add_redirects(&self, writer: &Arc<Mutex<Writer>>) -> anyhow::Result<()> {
        let mut before = None;
        loop {
            let mut sql = self.pool.acquire().await?;
            let batch = redirects::list(&mut sql, "", before, CHANGES).await?;
            let Some(last) = batch.last() else {
                return Ok(());
            };
            before = Some(last.id);
            let add = move |writer: &mut Writer| {
                batch.iter().try_for_each(|one| writer.add_redirect(one))
            };
            self.with(writer, add).await?;
        }
    }

    /// Creates the index from all products and redirects.
    async fn build(
        &self,
        writer: &Arc<Mutex<Writer>>,
        sequence: i64,
        lost: &CancellationToken,
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        let mut number = 0;
        let mut total = 0;
        let settings = load::settings(&self.pool).await?;
        let synonyms = settings.synonyms.clone();
        let shop = settings.shop.clone();
        let images = settings.brand_images.clone();
        let front_end = settings.front_end.clone();
        let price_rules = settings.price_rules.clone();
        let layout = settings.layout.clone();
        let collections = settings.collections.clone();
        self.with(writer, |writer| {
            writer.set_content(layout, collections);
            Ok(writer.set(synonyms, shop, images, front_end, price_rules))
        })
        .await?;
        let theme = settings.theme.clone();
        self.with(writer, |writer| Ok(writer.set_theme(theme)))
            .await?;
        let mut next = load::after_number(&self.pool, &settings, number, CHANGES).await?;
        while let (products, Some(last)) = next {
            number = last;
            total += products.len();
            let add = self.with(writer, move |writer| {
                products
                    .iter()
                    .try_for_each(|product| writer.add(product))?;
                if writer.pending >= MAX_PENDING {
                    writer.commit(None)
                } else {
                    Ok(())
                }
            });
            // At the same time, PostgreSQL reads the next products.
            let (added, read) = tokio::join!(
                add,
                load::after_number(&self.pool, &settings, number, CHANGES)
            );
            added?;
            next = read?;
            if lost.is_cancelled() {
                return Ok(());
            }
        }
        self.add_redirects(writer).await?;
        self.with(writer, move |writer| writer.commit(Some(sequence)))
            .await?;
        tracing::info!(
            products = total,
            seconds = began.elapsed().as_secs(),
            "created the search index"
        );
        Ok(())
    }
}

/// Fails if the listener's connection is broken.
async fn wait_for_changes(listener: &mut PgListener, lost: &CancellationToken) -> sqlx::Result<()> {
    tokio::select! {
        heard = timeout(WRITER_POLL_INTERVAL, listener.recv()) => heard.ok().transpose().map(drop),
        () = lost.cancelled() => Ok(()),
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    tokio::task::spawn_blocking(work).await?
}
