//! The keys behind order links and gift card codes. PostgreSQL has them, so that all instances agree,
//! and a secret of the settings encrypts them, so that a dump alone yields neither.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use sqlx::PgConnection;
use storefront_service::Cipher;

use crate::Connections;

/// Each instance reads the keys this often.
pub const KEY_POLL_INTERVAL: Duration = Duration::from_secs(3);

/// A new key is first used after this time, so that every instance can show what another one issues.
pub const NEW_KEY_DELAY: Duration = Duration::from_secs(10);

const PURPOSE: &str = "shop key";

const FIRST_VERSION: i32 = 1;

/// Replacements of the key that a restore may have undone.
const LOST_VERSIONS: i32 = 3;

const NO_KEY: &str = "SHOP_SECRET does not open the key of order links and gift card codes. \
    Set the secret that the shop had. If that is lost, run `orders replace-key --lost`";

const READ: &str = "
    select $1::integer as version, key, false, true from link_key
    union all select version, sealed, true, used_from <= now() from shop_key order by 1";

#[derive(Default)]
pub struct Keys {
    /// By version. A key whose secret this instance lacks is missing.
    opened: BTreeMap<i32, Vec<u8>>,
    current: i32,
    /// The keys of the next replacements. The inventory may have their cards if PostgreSQL went back.
    next: Vec<Vec<u8>>,
    /// `false`: a dump has the key in plaintext.
    pub is_sealed: bool,
}

impl Keys {
    /// Signs all links, and makes new codes.
    pub fn current(&self) -> sqlx::Result<&[u8]> {
        let key = self.opened.get(&self.current).map(Vec::as_slice);
        key.ok_or_else(|| sqlx::Error::Configuration(NO_KEY.into()))
    }

    pub fn oldest(&self) -> Option<&[u8]> {
        self.opened.values().next().map(Vec::as_slice)
    }

    /// Each key that may have made a code.
    pub fn all(&self) -> impl Iterator<Item = &[u8]> {
        self.opened.values().chain(&self.next).map(Vec::as_slice)
    }
}

/// Derives a replacement from the secret, so that no restore loses it.
fn derived_key(secret: &[u8; 32], version: i32) -> Vec<u8> {
    let key = blake3::keyed_hash(secret, format!("{PURPOSE} {version}").as_bytes());
    key.as_bytes().to_vec()
}

#[derive(Default)]
pub(crate) struct KeyRing {
    /// Hashes of the secrets, the newest first.
    secrets: Vec<[u8; 32]>,
    last: Mutex<Option<Arc<Keys>>>,
}

impl fmt::Debug for KeyRing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyRing").finish_non_exhaustive()
    }
}

impl KeyRing {
    fn newest(&self) -> sqlx::Result<&[u8; 32]> {
        let missing = || sqlx::Error::Configuration("SHOP_SECRET is missing".into());
        self.secrets.first().ok_or_else(missing)
    }

    fn seal(&self, key: &[u8]) -> sqlx::Result<Vec<u8>> {
        let sealed = Cipher::new(self.newest()?, PURPOSE).seal(key.to_vec());
        sealed.ok_or_else(|| sqlx::Error::Encode("the key is too long".into()))
    }

    fn open(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        let open = |secret| Cipher::new(secret, PURPOSE).open(sealed.to_vec());
        self.secrets.iter().find_map(open)
    }
}

impl Connections {
    /// The newest secret comes first. Call this before you clone the connections.
    pub fn with_secrets<'a>(mut self, secrets: impl Iterator<Item = &'a str>) -> Self {
        let secrets = secrets.map(|secret| blake3::hash(secret.as_bytes()).into());
        self.keys = Arc::new(KeyRing {
            secrets: secrets.collect(),
            last: Mutex::default(),
        });
        self
    }

    pub fn has_secret(&self) -> bool {
        !self.keys.secrets.is_empty()
    }

    /// `None` while PostgreSQL has not answered since the start of this process.
    pub fn known_keys(&self) -> Option<Arc<Keys>> {
        let last = self.keys.last.lock();
        last.unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub async fn keys(&self) -> sqlx::Result<Arc<Keys>> {
        match self.known_keys() {
            Some(keys) => Ok(keys),
            None => self.read_keys().await,
        }
    }

    pub async fn read_keys(&self) -> sqlx::Result<Arc<Keys>> {
        let rows = sqlx::query_as::<_, (i32, Vec<u8>, bool, bool)>(READ).bind(FIRST_VERSION);
        let known = self.known_keys().unwrap_or_default();
        let mut keys = Keys::default();
        for (version, stored, is_sealed, is_used) in rows.fetch_all(self).await? {
            // Another region may have got a secret before this one.
            let key = match is_sealed {
                true => self
                    .keys
                    .open(&stored)
                    .or_else(|| known.opened.get(&version).cloned()),
                false => Some(stored),
            };
            keys.opened.extend(key.map(|key| (version, key)));
            keys.is_sealed = is_sealed;
            if is_used {
                keys.current = version;
            }
        }
        for version in (1..=LOST_VERSIONS).map(|ahead| keys.current + ahead) {
            let secrets = self.keys.secrets.iter();
            keys.next
                .extend(secrets.map(|secret| derived_key(secret, version)));
        }
        let keys = Arc::new(keys);
        let last = self.keys.last.lock();
        *last.unwrap_or_else(PoisonError::into_inner) = Some(keys.clone());
        Ok(keys)
    }

    /// Takes the first key out of its plaintext, and returns it. `None`: that is done already.
    pub async fn seal_first_key(
        &self,
        transaction: &mut PgConnection,
    ) -> sqlx::Result<Option<Vec<u8>>> {
        let take = sqlx::query_scalar::<_, Vec<u8>>("delete from link_key returning key");
        let key = take.fetch_optional(&mut *transaction).await?;
        if let Some(key) = &key {
            let add = sqlx::query("insert into shop_key values ($1, $2, '-infinity')");
            let add = add.bind(FIRST_VERSION).bind(self.keys.seal(key)?);
            add.execute(transaction).await?;
        }
        Ok(key)
    }

    /// Adds the next version of the key, and seals the earlier ones with the newest secret.
    pub async fn add_key(&self) -> sqlx::Result<()> {
        let keys = self.read_keys().await?;
        let mut transaction = self.begin().await?;
        for (version, key) in &keys.opened {
            let seal = sqlx::query("update shop_key set sealed = $2 where version = $1");
            let seal = seal.bind(version).bind(self.keys.seal(key)?);
            seal.execute(&mut *transaction).await?;
        }
        let next = sqlx::query_scalar::<_, i32>("select max(version) + 1 from shop_key");
        let next = next.fetch_one(&mut *transaction).await?;
        let sealed = self.keys.seal(&derived_key(self.keys.newest()?, next))?;
        let add =
            sqlx::query("insert into shop_key values ($1, $2, now() + make_interval(secs => $3))");
        let add = add
            .bind(next)
            .bind(sealed)
            .bind(NEW_KEY_DELAY.as_secs_f64());
        add.execute(&mut *transaction).await?;
        transaction.commit().await
    }
}
