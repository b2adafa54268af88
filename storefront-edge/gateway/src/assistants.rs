//! What an edge knows about assistants: the merchant's settings, and the profiles of platforms.

mod profiles;

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, Instant},
};

use http::HeaderMap;
use orders_api::{AssistantPlatform, Assistants as Settings};
use sha2::{Digest, Sha256};
use storefront_types::Problem;
use tokio::{sync::Mutex, time::timeout};
use ucp::Ids;

pub use profiles::ProfileArgs;
pub use profiles::Profiles;

pub const API_KEY_HEADER: &str = "x-api-key";

/// A change in the dashboard counts after this time. An edge without such requests never asks.
const CACHE_TTL: Duration = Duration::from_secs(2);

/// Longest wait for newer settings while the edge has older ones. It is enough for `orders` on
/// another continent.
const TIMEOUT: Duration = Duration::from_secs(1);

pub struct Assistants {
    /// With the time of the last attempt to read them.
    last: RwLock<Option<(Arc<Settings>, Instant)>>,
    reading: Mutex<()>,
    pub profiles: Profiles,
    pub ids: Ids,
}

/// The platform that has this API key, with its name.
pub fn owner_of_key<'a>(
    settings: &'a Settings,
    key: &[u8],
) -> Option<(&'a String, &'a AssistantPlatform)> {
    let hash = hex::encode(Sha256::digest(key));
    let mut platforms = settings.platforms.iter();
    platforms.find(|(_, platform)| platform.key_hash == hash)
}

/// Stands for a platform wherever the edge counts by network address, because platforms send the
/// requests of all their buyers from a few addresses.
pub fn number_of(platform: &str) -> u128 {
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&blake3::hash(platform.as_bytes()).as_bytes()[..16]);
    u128::from_le_bytes(bytes)
}

impl Assistants {
    pub fn new(profiles: Profiles, secret: &[u8; 32]) -> Self {
        Self {
            last: RwLock::default(),
            reading: Mutex::default(),
            profiles,
            ids: Ids::new(secret),
        }
    }

    fn last(&self) -> Option<(Arc<Settings>, Instant)> {
        let last = self.last.read().unwrap_or_else(PoisonError::into_inner);
        last.clone()
    }

    fn keep(&self, settings: Arc<Settings>) -> Arc<Settings> {
        let mut last = self.last.write().unwrap_or_else(PoisonError::into_inner);
        *last = Some((settings.clone(), Instant::now()));
        settings
    }

    /// The current settings, or the last ones if `read` fails. One request at a time waits for it.
    pub async fn settings(
        &self,
        read: impl Future<Output = Result<Settings, Problem>>,
    ) -> Result<Arc<Settings>, Problem> {
        let Some((last, read_at)) = self.last() else {
            return Ok(self.keep(Arc::new(read.await?)));
        };
        if read_at.elapsed() < CACHE_TTL {
            return Ok(last);
        }
        let Ok(_reading) = self.reading.try_lock() else {
            return Ok(last);
        };
        Ok(match timeout(TIMEOUT, read).await {
            Ok(Ok(settings)) => self.keep(Arc::new(settings)),
            Ok(Err(_)) | Err(_) => self.keep(last),
        })
    }

    /// The [`number_of`] the platform whose API key a request has.
    pub(crate) fn sender_of(&self, headers: &HeaderMap) -> Option<u128> {
        let key = headers.get(API_KEY_HEADER)?;
        let (settings, _) = self.last()?;
        owner_of_key(&settings, key.as_bytes()).map(|(name, _)| number_of(name))
    }
}
