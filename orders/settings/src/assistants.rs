//! Keeps the settings for assistants. Edges read them, and speak the protocol.

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use orders_api::{Assistants, StoredAssistants, messages, paths};
use orders_db::{Connections, DatabaseError, Wakeup, within};
use sqlx::{Connection, types::Json};
use storefront_service::{
    audit::{self, VersionConflict},
    jobs::Job,
};
use storefront_types::FieldError;
use texts::clean;
use url::Url;

/// Edges get a copy in memory, so that no assistant waits for PostgreSQL in another region.
const COPY_INTERVAL: Duration = Duration::from_secs(2);

/// The object in the log of changes.
const OBJECT: (&str, &str) = ("assistants", "shop");

/// Every edge holds all of them in memory.
const MAX_PLATFORMS: usize = 50;
const MAX_HIDDEN_TAGS: usize = 50;

/// A name is a tag of orders, and a part of links.
const MAX_NAME_BYTES: usize = 32;
const MAX_PROFILE_BYTES: usize = 500;
const HASH_DIGITS: usize = 64;

/// Cheap to clone.
#[derive(Clone)]
pub struct AssistantStore {
    sql: Connections,
    shop_url: Arc<str>,
    last: Arc<RwLock<Option<StoredAssistants>>>,
}

impl AssistantStore {
    pub fn new(sql: Connections, shop_url: &str) -> Self {
        Self {
            sql,
            shop_url: shop_url.trim_end_matches('/').into(),
            last: Arc::default(),
        }
    }

    fn shown(&self, settings: Assistants, version: i64) -> StoredAssistants {
        let path = paths::GOOGLE_FEED.replace("{key}", &settings.feed_key);
        StoredAssistants {
            feed_url: settings
                .has_feed
                .then(|| format!("{}{path}", self.shop_url)),
            settings,
            version,
        }
    }

    pub async fn read(&self) -> Result<StoredAssistants, DatabaseError> {
        let query =
            sqlx::query_as::<_, (Json<Assistants>, i64)>("select value, version from assistants");
        let stored = match within(query.fetch_optional(&self.sql)).await? {
            Some((Json(settings), version)) => self.shown(settings, version),
            None => StoredAssistants::default(),
        };
        Ok(self.keep(stored))
    }

    fn keep(&self, stored: StoredAssistants) -> StoredAssistants {
        *self.last.write().unwrap_or_else(PoisonError::into_inner) = Some(stored.clone());
        stored
    }

    /// The settings as of the last answer of PostgreSQL.
    pub fn last(&self) -> Option<StoredAssistants> {
        let last = self.last.read().unwrap_or_else(PoisonError::into_inner);
        last.clone()
    }

    /// Replaces the settings. Returns `None` if they no longer have the version of `before`.
    pub async fn save(
        &self,
        before: &StoredAssistants,
        settings: Assistants,
    ) -> Result<Option<StoredAssistants>, DatabaseError> {
        let old = serde_json::to_value(&before.settings).unwrap_or_default();
        let new = serde_json::to_value(&settings).unwrap_or_default();
        let saved = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let version: Option<i64> = sqlx::query_scalar(
                "insert into assistants (version, value) values ($1::bigint + 1, $2)
                 on conflict (is_only) do update set version = excluded.version, value = excluded.value
                 where assistants.version = $1 returning version",
            )
            .bind(before.version)
            .bind(&new)
            .fetch_optional(&mut *transaction)
            .await?;
            if let Some(version) = version {
                let from = Some((before.version, &old));
                audit::record_change(&mut transaction, OBJECT, from, Some((version, &new))).await?;
            }
            transaction.commit().await?;
            Ok(version)
        });
        Ok(saved
            .await?
            .map(|version| self.keep(self.shown(settings, version))))
    }

    /// Explains why the settings no longer have the version `seen`.
    pub async fn conflict(&self, seen: i64) -> Result<VersionConflict, DatabaseError> {
        let current = self.read().await?.version;
        within(async {
            let mut sql = self.sql.acquire().await?;
            audit::version_conflict(&mut sql, OBJECT, seen, current).await
        })
        .await
    }

    /// Keeps [`Self::last`] current. Never ends.
    pub async fn follow(self, job: Job) {
        Wakeup::on_change("select assistants::text from assistants", COPY_INTERVAL)
            .run(&job, || async { self.read().await.map(drop) })
            .await;
    }
}

fn is_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(is_plain)
}

fn is_profile(address: &str) -> bool {
    address.len() <= MAX_PROFILE_BYTES
        && Url::parse(address).is_ok_and(|url| url.scheme() == "https")
}

fn is_hash(hash: &str) -> bool {
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    hash.len() == HASH_DIGITS && hash.bytes().all(is_digit)
}

/// Removes what nobody sees, and names each wrong field.
pub(crate) fn check(settings: &mut Assistants) -> Vec<FieldError> {
    let mut mistakes = Vec::new();
    let mut wrong = |name: String, reason| mistakes.push(FieldError { name, reason });
    let tags = settings.hidden_tags.iter().map(|tag| clean::line(tag));
    settings.hidden_tags = tags.filter(|tag| !tag.is_empty()).collect();
    if settings.hidden_tags.len() > MAX_HIDDEN_TAGS {
        wrong(
            "hidden_tags".to_owned(),
            messages::too_many_hidden_tags(MAX_HIDDEN_TAGS),
        );
    }
    if settings.platforms.len() > MAX_PLATFORMS {
        wrong(
            "platforms".to_owned(),
            messages::too_many_platforms(MAX_PLATFORMS),
        );
    }
    let mut profiles = Vec::new();
    for (name, platform) in &mut settings.platforms {
        platform.profile = clean::line(&platform.profile);
        if !is_name(name) {
            let reason = messages::invalid_platform_name();
            wrong(format!("platforms.{name}"), reason);
        }
        let field = format!("platforms.{name}.profile");
        if platform.profile.is_empty() {
            if !platform.key_hash.is_empty() {
                wrong(field, messages::platform_profile_required());
            }
        } else if !is_profile(&platform.profile) {
            wrong(field, messages::invalid_profile_url());
        } else if profiles.contains(&platform.profile) {
            wrong(field, messages::platform_profile_taken());
        }
        profiles.push(platform.profile.clone());
        if !platform.key_hash.is_empty() && !is_hash(&platform.key_hash) {
            let reason = "send the SHA-256 of the key in hexadecimal";
            wrong(format!("platforms.{name}.key_hash"), reason.into());
        }
    }
    mistakes
}
