//! The settings in memory, for quotes.

use std::{sync::Arc, time::Duration};

use orders_db::{DatabaseError, Wakeup};
use orders_pricing::{Names, Setting, Settings};
use redis::{AsyncCommands, aio::ConnectionManager};
use storefront_service::jobs::{Job, skip_failed};
use tokio::sync::watch;

use super::{MARK, SettingStore, names};

/// A changed price rule counts everywhere after this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Longest wait of a checkout right after the start of the process.
const FIRST_LOAD_TIMEOUT: Duration = Duration::from_secs(2);

/// A copy in Redis, for an instance that starts while PostgreSQL is unavailable.
const COPY: &str = "price-settings";

/// Older versions read [`COPY`], and refuse names in it.
const COPY_OF_NAMES: &str = "price-setting-names";

/// Cheap to clone.
#[derive(Clone)]
pub struct CurrentSettings {
    settings: Arc<watch::Sender<Option<Arc<Settings>>>>,
    store: SettingStore,
    redis: ConnectionManager,
}

impl CurrentSettings {
    pub fn new(store: SettingStore, redis: ConnectionManager) -> Self {
        Self {
            settings: Arc::new(watch::Sender::new(None)),
            store,
            redis,
        }
    }

    /// `None` if no store has answered since the start of the process.
    pub async fn get(&self) -> Option<Arc<Settings>> {
        if let Some(settings) = &*self.settings.borrow() {
            return Some(settings.clone());
        }
        let mut settings = self.settings.subscribe();
        let known =
            tokio::time::timeout(FIRST_LOAD_TIMEOUT, settings.wait_for(Option::is_some)).await;
        known.ok()?.ok()?.clone()
    }

    /// Never ends.
    pub async fn follow(mut self, job: Job) {
        let mut wakeup = Wakeup::on_change(
            format!("select mark::text from ({MARK}) mark"),
            POLL_INTERVAL,
        );
        let mut last = None;
        loop {
            let pass = async {
                match self.store.mark().await {
                    Ok(mark) if last == Some(mark) => self.restore_copy().await,
                    // A new database gets its first settings in a moment.
                    Ok((0, _)) => {}
                    Err(error) if last.is_none() && error.is_missing_table() => {}
                    Ok(mark) => {
                        let (settings, names) = self.load().await?;
                        last = Some(mark);
                        self.keep_copy(&settings, &names).await;
                        self.replace(settings, &names);
                    }
                    Err(error) => return Err(error),
                }
                Ok(())
            };
            let has_passed = job.note(pass.await).is_some();
            if !has_passed && self.settings.borrow().is_none() {
                self.read_copy().await;
            }
            if has_passed && last.is_some() {
                wakeup.pause_with(&job, || self.restore_copy()).await;
            } else {
                job.pause(POLL_INTERVAL).await;
            }
        }
    }

    async fn load(&self) -> Result<(Vec<Setting>, Names), DatabaseError> {
        let settings = self.store.load().await?;
        Ok((settings, names::all(&self.store.sql).await?))
    }

    fn replace(&self, settings: Vec<Setting>, names: &Names) {
        let named = settings.into_iter().map(|setting| names.add_to(setting));
        self.settings.send_replace(Some(Arc::new(named.collect())));
    }

    /// Redis may have lost its data since the last change.
    async fn restore_copy(&self) {
        if self
            .redis
            .clone()
            .exists::<_, usize>(&[COPY, COPY_OF_NAMES])
            .await
            .is_ok_and(|copies| copies < 2)
            && let Ok((settings, names)) = self.load().await
        {
            self.keep_copy(&settings, &names).await;
        }
    }

    async fn keep_copy(&self, settings: &[Setting], names: &Names) {
        let settings = serde_json::to_string(settings).unwrap_or_default();
        let names = serde_json::to_string(names).unwrap_or_default();
        let copies = [(COPY, settings), (COPY_OF_NAMES, names)];
        let kept = self.redis.clone().mset::<_, _, ()>(&copies).await;
        skip_failed("the copy in Redis", kept);
    }

    async fn read_copy(&mut self) {
        let copy: Option<String> = self.redis.get(COPY).await.unwrap_or_default();
        if let Some(settings) = copy.and_then(|copy| serde_json::from_str(&copy).ok()) {
            tracing::info!("PostgreSQL does not answer; using Redis's copy of the price settings");
            let names: Option<String> = self.redis.get(COPY_OF_NAMES).await.unwrap_or_default();
            let names = names.and_then(|names| serde_json::from_str::<Names>(&names).ok());
            self.replace(settings, &names.unwrap_or_default());
        }
    }
}
