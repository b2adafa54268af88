//! The passwords and keys of a topology. They are created once, and only their owner can read them.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use storefront_token::{Kind, add_key};

/// Each of these services has a database with its name.
pub(crate) const DATABASES: [&str; 4] = ["catalog", "orders", "accounts", "notifications"];

/// The file with the key for the payment sandbox.
pub(crate) const PAYMENT_KEY: &str = "payment.key";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Secrets {
    /// The password of PostgreSQL's superuser.
    pub(crate) postgres: String,
    pub(crate) catalog: String,
    pub(crate) orders: String,
    /// The bearer token of all control APIs.
    pub(crate) control: String,
    /// Identifies the topology. The command ids for the initial stock depend on it.
    pub(crate) topology_id: String,
}

impl Secrets {
    /// The name of this data in the archive. A restore creates a new one.
    pub(crate) fn stanza(&self) -> String {
        format!("shop-{:.12}", self.topology_id)
    }

    pub(crate) fn file(data: &Path) -> PathBuf {
        data.join("secrets.json")
    }

    pub(crate) fn load(data: &Path) -> anyhow::Result<Option<Self>> {
        read_json(&Self::file(data))
    }

    pub(crate) fn load_or_make(data: &Path) -> anyhow::Result<Self> {
        let file = Self::file(data);
        if let Some(stored) = read_json(&file)? {
            return Ok(stored);
        }
        let made = Self {
            postgres: fresh()?,
            catalog: fresh()?,
            orders: fresh()?,
            control: fresh()?,
            topology_id: fresh()?,
        };
        write_private(&file, &serde_json::to_vec_pretty(&made)?)?;
        Ok(made)
    }

    /// The file with the secret that the test payment provider signs webhooks with.
    pub(crate) fn webhook_secret(data: &Path) -> anyhow::Result<PathBuf> {
        Self::key_file(data, "webhook.key")
    }

    /// The file with the API key for the test payment provider. It accepts every test key.
    pub(crate) fn payment_key(data: &Path) -> anyhow::Result<PathBuf> {
        let file = data.join(PAYMENT_KEY);
        write_private(&file, b"sk_test_local")?;
        Ok(file)
    }

    /// Name and password of each service's database.
    pub(crate) fn databases(&self, data: &Path) -> anyhow::Result<[(&'static str, String); 4]> {
        let [catalog, orders, accounts, notifications] = DATABASES;
        Ok([
            (catalog, self.catalog.clone()),
            (orders, self.orders.clone()),
            (accounts, Self::accounts(data)?),
            (notifications, Self::notifications(data)?),
        ])
    }

    /// The password of the database `accounts`.
    pub(crate) fn accounts(data: &Path) -> anyhow::Result<String> {
        Self::password(data, "accounts.key")
    }

    /// The password of the database `notifications`.
    pub(crate) fn notifications(data: &Path) -> anyhow::Result<String> {
        Self::password(data, "notifications.key")
    }

    /// The password of the Redis of each region.
    pub(crate) fn redis(data: &Path) -> anyhow::Result<String> {
        Self::password(data, "redis.key")
    }

    /// The bearer token of the admin ports.
    pub(crate) fn admin_token(data: &Path) -> anyhow::Result<String> {
        Self::password(data, "admin-token.key")
    }

    fn password(data: &Path, name: &str) -> anyhow::Result<String> {
        let file = Self::key_file(data, name)?;
        fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))
    }

    fn key_file(data: &Path, name: &str) -> anyhow::Result<PathBuf> {
        let file = data.join(name);
        if !file.exists() {
            write_private(&file, fresh()?.as_bytes())?;
        }
        Ok(file)
    }
}

/// Files with the keys of session tokens.
pub(crate) struct TokenKeys {
    /// Edges sign the tokens of guests with it.
    pub(crate) guest: PathBuf,
    /// `accounts` signs the tokens of signed-in shoppers with it.
    pub(crate) shopper: PathBuf,
    /// `accounts` signs the tokens of staff with it.
    pub(crate) staff: PathBuf,
    /// The list of public keys, for all services.
    pub(crate) public: PathBuf,
}

impl TokenKeys {
    /// The guests' key is the last. Without it, the next start creates all keys again.
    pub(crate) const NAMES: [&str; 4] = [
        "token-keys.json",
        "staff-keys.json",
        "shopper-keys.json",
        "guest-keys.json",
    ];

    pub(crate) fn in_folder(folder: &Path) -> Self {
        let [public, staff, shopper, guest] = Self::NAMES.map(|name| folder.join(name));
        Self {
            guest,
            shopper,
            staff,
            public,
        }
    }

    pub(crate) fn load_or_make(data: &Path) -> anyhow::Result<Self> {
        let keys = Self::in_folder(data);
        if !keys.guest.exists() {
            let guest = add_key(Kind::Guest, None, None)?;
            let shopper = add_key(Kind::Shopper, None, Some(&guest.public))?;
            let staff = add_key(Kind::Staff, None, Some(&shopper.public))?;
            let contents = [
                &staff.public,
                &staff.private,
                &shopper.private,
                &guest.private,
            ];
            for (name, content) in Self::NAMES.into_iter().zip(contents) {
                write_private(&data.join(name), content.as_bytes())?;
            }
        }
        Ok(keys)
    }
}

/// Additional passwords for a PostgreSQL with standbys.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ReplicationSecrets {
    pub(crate) replication: String,
    pub(crate) rewind: String,
}

impl ReplicationSecrets {
    pub(crate) fn load_or_make(data: &Path) -> anyhow::Result<Self> {
        let file = data.join("replication-secrets.json");
        if let Some(stored) = read_json(&file)? {
            return Ok(stored);
        }
        let made = Self {
            replication: fresh()?,
            rewind: fresh()?,
        };
        write_private(&file, &serde_json::to_vec_pretty(&made)?)?;
        Ok(made)
    }
}

pub(crate) fn fresh() -> anyhow::Result<String> {
    let mut secret = [0_u8; 32];
    getrandom::fill(&mut secret)
        .map_err(|error| anyhow::anyhow!("the system cannot create random numbers: {error}"))?;
    Ok(secret.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// `None` only if the file is missing, because the caller then writes a new one.
pub(crate) fn read_json<T: DeserializeOwned>(file: &Path) -> anyhow::Result<Option<T>> {
    let bytes = match fs::read(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        read => read.with_context(|| format!("cannot read {}", file.display()))?,
    };
    let parsed = serde_json::from_slice(&bytes).map(Some);
    parsed.with_context(|| format!("{} is damaged", file.display()))
}

pub(crate) fn write_private(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    local_servers::write_private(file, bytes)
        .with_context(|| format!("cannot write {}", file.display()))
}
