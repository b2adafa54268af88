//! Seals the key of order links and gift card codes, and `orders replace-key`.

use std::process::ExitCode;

use anyhow::{Context, ensure};
use orders_db::{Connections, KEY_POLL_INTERVAL, NEW_KEY_DELAY};
use orders_records::{OrderLinks, gift_cards::name_sales};
use sqlx::{Connection, PgConnection};
use storefront_service::{database::DatabaseArgs, jobs::Job};

use crate::schema::migrate_for_command;

/// 128 bits in hexadecimal digits.
const MIN_SECRET_CHARS: usize = 32;

const NO_SECRET: &str = "SHOP_SECRET is missing, so every dump reveals all order links and gift card codes. \
    Add it to the settings, with the output of `openssl rand -hex 32`";

#[derive(Clone, clap::Args)]
pub struct SecretArgs {
    /// Random secret that encrypts the key of order links and gift card codes. While you replace it, add
    /// the old one after a comma
    #[arg(long, env = "SHOP_SECRET", hide_env_values = true)]
    shop_secret: Option<String>,
}

impl std::fmt::Debug for SecretArgs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SecretArgs").finish_non_exhaustive()
    }
}

impl SecretArgs {
    pub(crate) fn give_to(&self, sql: Connections) -> anyhow::Result<Connections> {
        let secrets = self.shop_secret.iter().flat_map(|list| list.split(','));
        let secrets = secrets.map(str::trim).filter(|secret| !secret.is_empty());
        ensure!(
            secrets
                .clone()
                .all(|secret| secret.len() >= MIN_SECRET_CHARS),
            "SHOP_SECRET needs at least {MIN_SECRET_CHARS} random characters"
        );
        Ok(sql.with_secrets(secrets))
    }
}

#[derive(Clone)]
pub(crate) struct KeyKeeper {
    pub(crate) url: String,
    pub(crate) sql: Connections,
    pub(crate) links: OrderLinks,
    pub(crate) requires_secret: bool,
}

impl KeyKeeper {
    /// Never returns.
    pub(crate) async fn run(self, job: Job) {
        job.every(KEY_POLL_INTERVAL, || self.pass()).await;
    }

    async fn pass(&self) -> anyhow::Result<()> {
        self.links.load().await?;
        let keys = self.sql.keys().await?;
        keys.current()?;
        // The previous release reads only the plaintext.
        if keys.is_sealed || !self.sql.has_current_format() {
            return Ok(());
        }
        if self.sql.has_secret() {
            return seal(&self.url, &self.sql).await;
        }
        ensure!(!self.requires_secret, NO_SECRET);
        Ok(())
    }
}

async fn seal(url: &str, pool: &Connections) -> anyhow::Result<()> {
    let mut sql = PgConnection::connect(url).await?;
    orders_db::lasting_session().begin(&mut sql).await?;
    let mut transaction = sql.begin().await?;
    if let Some(key) = pool.seal_first_key(&mut transaction).await? {
        name_sales(&mut transaction, &key).await?;
    }
    Ok(transaction.commit().await?)
}

#[derive(Clone, Debug, clap::Args)]
pub struct ReplaceKeyArgs {
    /// The secret of the current key is lost. Sold codes keep their balances, but the shop cannot show
    /// them again
    #[arg(long)]
    lost: bool,
    #[command(flatten)]
    secret: SecretArgs,
    #[command(flatten)]
    database: DatabaseArgs,
}

pub(crate) async fn replace_key(args: ReplaceKeyArgs) -> anyhow::Result<ExitCode> {
    let sql = migrate_for_command(&args.database.url).await?;
    let sql = args.secret.give_to(sql)?;
    ensure!(sql.has_secret(), NO_SECRET);
    ensure!(
        sql.has_current_format(),
        "the previous release cannot read another key; run `orders finish-upgrade` first"
    );
    if !args.lost {
        sql.keys().await?.current()?;
    }
    seal(&args.database.url, &sql).await?;
    let added = sql.add_key().await;
    added.context("cannot store the new key")?;
    eprintln!("The new key is stored. Waiting while the instances read it.");
    tokio::time::sleep(NEW_KEY_DELAY + 2 * KEY_POLL_INTERVAL).await;
    eprintln!(
        "Each instance that reaches PostgreSQL and has the secret now uses the new key, and refuses earlier links to orders and downloads. \
         In any other, the job `keys` fails. Sold gift cards keep their codes and balances."
    );
    Ok(ExitCode::SUCCESS)
}
