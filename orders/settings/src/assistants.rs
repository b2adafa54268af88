//! Keeps the settings for assistants. Edges read them, and speak the protocol.

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use orders_api::{Assistants, StoredAssistants, messages, paths};
use orders_db::{Connections, DatabaseError, Wakeup};
use storefront_service::jobs::Job;
use storefront_types::FieldError;
use texts::clean;
use url::Url;

use crate::setting::{Setting, Versioned};

/// Edges get a copy in memory, so that no assistant waits for PostgreSQL in another region.
const COPY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) const ASSISTANTS: Setting<Assistants> = Setting::new(
    "assistants",
    "select value, version from assistants",
    "insert into assistants (version, value) values ($1::bigint + 1, $2)
     on conflict (is_only) do update set version = excluded.version, value = excluded.value
     where assistants.version = $1 returning version",
);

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

    pub async fn read(&self) -> Result<StoredAssistants, DatabaseError> {
        Ok(self.keep(ASSISTANTS.read(&self.sql).await?))
    }

    /// Remembers what PostgreSQL has, and returns it as the API shows it.
    pub(crate) fn keep(
        &self,
        Versioned { value, version }: Versioned<Assistants>,
    ) -> StoredAssistants {
        let path = paths::GOOGLE_FEED.replace("{key}", &value.feed_key);
        let stored = StoredAssistants {
            feed_url: value.has_feed.then(|| format!("{}{path}", self.shop_url)),
            settings: value,
            version,
        };
        *self.last.write().unwrap_or_else(PoisonError::into_inner) = Some(stored.clone());
        stored
    }

    /// The settings as of the last answer of PostgreSQL.
    pub fn last(&self) -> Option<StoredAssistants> {
        let last = self.last.read().unwrap_or_else(PoisonError::into_inner);
        last.clone()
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
