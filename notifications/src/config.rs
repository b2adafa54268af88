//! Command line and environment.

use std::{path::PathBuf, time::Duration};

use anyhow::Context;
use lettre::message::Mailbox;
use storefront_service::{ServiceArgs, database::DatabaseArgs, restore::RestoredArgs};
use storefront_types::{Region, RestoreCheck};

/// Sends the shop's e-mails and SMS.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "notifications", version)]
pub struct Config {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub enum Command {
    /// Serve one region
    Serve(Box<ServeArgs>),
    /// Close subscribers and webhooks, because the database went back in time
    ///
    /// The service sees that by itself for a dump of this version, but not for an older one, or for a
    /// restore from files or from WAL.
    Restored(RestoredArgs),
    /// Say what a restore has closed, and open what you have checked
    ///
    /// Exit codes: 0 nothing is closed, 1 the command failed, 2 wrong usage, 4 something is closed.
    Resume(ResumeArgs),
}

#[derive(Clone, Debug, clap::Args)]
pub struct ResumeArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// What you have checked, separated by commas: subscribers, webhooks, or all
    #[arg(long, value_delimiter = ',', value_parser = |name: &str| RestoreCheck::from_flag(name, Some("notifications")))]
    pub checked: Vec<RestoreCheck>,
}

#[derive(Clone, Debug, clap::Args)]
pub struct ServeArgs {
    #[command(flatten)]
    pub service: ServiceArgs,
    /// Region of this instance
    #[arg(long, env = "REGION")]
    pub region: Region,
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// URL of the region's Redis, which has the events of `orders`
    #[arg(long, env = "REDIS_URL", hide_env_values = true)]
    pub redis_url: String,
    /// host:port of the instances of `orders`, separated by commas, the nearest first
    #[arg(long, env = "ORDERS", value_delimiter = ',', required = true)]
    pub orders: Vec<String>,
    /// host:port of the catalogs, separated by commas, the nearest first. Without them, messages
    /// lack the brand from the dashboard, and sellers get no e-mail when the shop pauses, blocks or
    /// closes them
    #[arg(long, env = "CATALOG", value_delimiter = ',')]
    pub catalog: Vec<String>,
    /// Address of the shop for browsers. Its edges forward the page behind the link "this was not
    /// me"
    #[arg(long, env = "PUBLIC_URL", default_value = "http://localhost")]
    pub public_url: String,
    /// Address of the dashboard for browsers. E-mails to the merchant link to their orders there
    #[arg(long, env = "ADMIN_URL")]
    pub(crate) admin_url: Option<String>,
    /// Mail server: smtps://USER:PASSWORD@HOST, smtp://USER:PASSWORD@HOST:587 with STARTTLS, or
    /// smtp://HOST:PORT without encryption
    #[arg(long, env = "SMTP_URL", hide_env_values = true)]
    pub smtp_url: String,
    /// Sender of e-mails. Without a name, or with that of --shop-name, it has the shop's current one
    #[arg(long, env = "MAIL_FROM", default_value = "shop@localhost")]
    pub mail_from: Mailbox,
    /// Name of the shop until staff set one in the dashboard; default: the name in --mail-from
    #[arg(long, env = "SHOP_NAME")]
    pub shop_name: Option<String>,
    /// Base URL of an SMS gateway with Twilio's API, such as https://api.twilio.com. Without it,
    /// the shop sends no SMS
    #[arg(long, env = "SMS_URL", requires_all = ["sms_account", "sms_from"])]
    pub sms_url: Option<String>,
    /// The gateway's id of the account
    #[arg(long, env = "SMS_ACCOUNT")]
    pub sms_account: Option<String>,
    /// File with the account's secret; default: the environment variable SMS_TOKEN
    #[arg(long, env = "SMS_TOKEN_FILE")]
    pub sms_token_file: Option<PathBuf>,
    /// Phone number or name that SMS come from
    #[arg(long, env = "SMS_FROM")]
    pub sms_from: Option<String>,
    /// Domains of push services that browsers may name, separated by commas
    #[arg(
        long,
        env = "PUSH_DOMAINS",
        value_delimiter = ',',
        default_value = "fcm.googleapis.com,push.services.mozilla.com,push.apple.com,notify.windows.com"
    )]
    pub push_domains: Vec<String>,
    /// List of public keys, which verifies the tokens of staff. Without it, there is no admin API
    #[arg(long, env = "TOKEN_KEYS_FILE")]
    pub token_keys_file: Option<PathBuf>,
    /// Also send webhooks to private addresses and without encryption. Only for tests and local
    /// development
    #[arg(long, env = "ALLOW_PRIVATE_WEBHOOKS")]
    pub allow_private_webhooks: bool,
    /// Language of messages about orders, because orders have none: en or de
    #[arg(long, env = "ORDER_LANGUAGE", default_value = "en")]
    pub order_language: String,
    /// Seconds that a mail server or SMS gateway has for one message
    #[arg(long, env = "SEND_TIMEOUT_S", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=300))]
    pub send_timeout_s: u64,
    /// Most connections of this instance to the mail server. It begins with up to 16, opens more while
    /// messages wait, and fewer after the server has refused one
    #[arg(long, env = "SMTP_CONNECTIONS", default_value_t = 128, value_parser = clap::value_parser!(u16).range(2..=512))]
    pub smtp_connections: u16,
    /// Most requests that this instance has in flight to one webhook. It begins with up to 8, and adapts
    /// in the same way
    #[arg(long, env = "WEBHOOK_CONCURRENCY", default_value_t = 128, value_parser = clap::value_parser!(u16).range(1..=512))]
    pub webhook_concurrency: u16,
}

impl ServeArgs {
    pub(crate) fn first_name(&self) -> Option<&str> {
        let given = self.shop_name.as_deref().filter(|name| !name.is_empty());
        let domain = Some(self.mail_from.email.domain()).filter(|domain| *domain != "localhost");
        given.or(self.mail_from.name.as_deref()).or(domain)
    }

    /// A sender without a name gets the current one of the shop.
    pub(crate) fn sender(&self) -> Mailbox {
        let name = self.mail_from.name.clone();
        let name = name.filter(|name| Some(name) != self.shop_name.as_ref());
        Mailbox::new(name, self.mail_from.email.clone())
    }

    pub(crate) fn send_timeout(&self) -> Duration {
        Duration::from_secs(self.send_timeout_s)
    }
}

/// Reads a secret from a file, or else from an environment variable.
pub(crate) fn secret(file: Option<&PathBuf>, variable: &str) -> anyhow::Result<String> {
    let text = match file {
        Some(file) => std::fs::read_to_string(file)
            .with_context(|| format!("cannot read {}", file.display()))?,
        None => std::env::var(variable)
            .with_context(|| format!("set {variable}, or name a file with the secret"))?,
    };
    Ok(text.trim().to_owned())
}
