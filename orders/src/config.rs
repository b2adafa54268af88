//! Command line and environment.

use std::{path::PathBuf, time::Duration};

use orders_finance::LedgerArgs;
use orders_outbox::{EventArgs, OutboxArgs};
use orders_payments::{CheckArgs, PaymentArgs, SandboxArgs};
use orders_records::Output;
use storefront_service::{ServiceArgs, database::DatabaseArgs};
use storefront_tls::InventoryTlsArgs;
use storefront_types::{Region, RestoreCheck};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{
    archive::ArchiveArgs,
    check_inventory::CheckInventoryArgs,
    finish_upgrade::FinishUpgradeArgs,
    keys::{ReplaceKeyArgs, SecretArgs},
    shop_provider::PaymentProviderArgs,
};

/// The service for carts, checkouts and orders.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "orders", version)]
pub struct Config {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub enum Command {
    /// Serve one region
    Serve(Box<ServeArgs>),
    /// Run the sandbox payment provider
    PaymentSandbox(SandboxArgs),
    /// Check a Stripe account with the requests that the shop makes
    ///
    /// It needs a test key, and leaves some test payments in the account. No shop has to run.
    ///
    /// Exit codes: 0 all steps work, 1 the command failed, 2 wrong usage, 4 a step has failed.
    PaymentCheck(CheckArgs),
    /// Record every accepted order that PostgreSQL lacks
    ///
    /// The services do this all the time. Use the command when none of them runs, or to see which
    /// orders cannot be recorded. After a restore of the inventory, it also sells the units of later
    /// orders again, and then lets the inventory sell. It is safe to repeat.
    ///
    /// Exit codes: 0 PostgreSQL has every accepted order, 1 PostgreSQL or the inventory does not
    /// answer, 2 wrong usage, 4 some confirmed reservations remain, because no checkout made them
    /// or PostgreSQL refuses them. `chaos audit` lists them.
    Reconcile(ReconcileArgs),
    /// Sell and give out invoice numbers again after PostgreSQL went back in time
    ///
    /// It sums up what was lost, and changes nothing until it has all the decisions that it asks for.
    ///
    /// Exit codes: 0 nothing is on hold, 1 the command failed, 2 wrong usage, 4 something is on hold.
    Resume(ResumeArgs),
    /// Move old orders and changes of stock from PostgreSQL into compressed files, one JSON object
    /// a line
    ///
    /// It works while the shop sells, and is safe to repeat. Unfinished orders stay in PostgreSQL.
    ///
    /// Exit codes: 0 all orders of this age are archived, 1 the command failed, 2 wrong usage, 4
    /// unfinished orders stay.
    Archive(ArchiveArgs),
    /// List events that a sink refused, send them again, or delete them
    Outbox(OutboxArgs),
    /// Check the money of sellers: the bookings of each order, and the transfers at Stripe
    ///
    /// It works while the shop sells, and changes nothing without --repair.
    ///
    /// Exit codes: 0 everything agrees, 1 the command failed, 2 wrong usage, 4 something differs.
    Ledger(Box<LedgerArgs>),
    /// Show or remove the payment provider that all instances must have
    ///
    /// The first instance that starts with a provider records it for the shop. From then on, an
    /// instance without it sells nothing.
    ///
    /// Exit codes: 0 done, 1 the command failed, 2 wrong usage.
    PaymentProvider(PaymentProviderArgs),
    /// Check that the inventory is upgraded, before this version replaces a running `orders`
    ///
    /// It also passes if no leader answers, because `orders` serves carts without one.
    ///
    /// Exit codes: 0 this version may start, 1 the command failed, 2 wrong usage, 4 upgrade the
    /// inventory first.
    CheckInventory(CheckInventoryArgs),
    /// Switch on the features that the previous release cannot read, after all services are upgraded
    ///
    /// From then on, the services cannot roll back. It works while the shop sells, and is safe to repeat.
    ///
    /// Exit codes: 0 the upgrade is finished, 1 the command failed, 2 wrong usage, 4 it is not.
    FinishUpgrade(FinishUpgradeArgs),
    /// Replace the key of order links and gift card codes
    ///
    /// Earlier links stop working. Sold codes, their balances and the shop's mark at the payment provider
    /// stay. It works while the shop sells.
    ///
    /// Exit codes: 0 done, 1 the command failed, 2 wrong usage.
    ReplaceKey(ReplaceKeyArgs),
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
    /// URL of the region's Redis
    #[arg(long, env = "REDIS_URL", hide_env_values = true)]
    pub redis_url: String,
    /// host:port of the inventory nodes, separated by commas
    #[arg(long, env = "INVENTORY", value_delimiter = ',', required = true)]
    pub inventory: Vec<String>,
    #[command(flatten)]
    pub inventory_tls: InventoryTlsArgs,
    /// host:port of the catalogs, separated by commas. The first is the region's own, and the
    /// others are fallbacks
    #[arg(long, env = "CATALOG", value_delimiter = ',', required = true)]
    pub catalog: Vec<String>,
    /// host:port of `orders` in all regions, separated by commas. Far from the inventory's leader, this
    /// instance forwards purchases to the one beside it
    #[arg(long, env = "ORDERS", value_delimiter = ',')]
    pub orders: Vec<String>,
    /// File with the public keys of session tokens
    #[arg(long, env = "TOKEN_KEYS_FILE")]
    pub token_keys_file: PathBuf,
    /// The shop's address for browsers, to which the payment provider returns shoppers
    #[arg(long, env = "SHOP_URL", default_value = "http://localhost")]
    pub shop_url: String,
    /// Name and address of the seller on invoices and credit notes, in lines, until staff fill in the
    /// business under Settings; default: the name of the shop
    #[arg(long, env = "SELLER", default_value = "", hide_default_value = true)]
    pub seller: String,
    /// Name of the shop until staff set one in the dashboard
    #[arg(long, env = "SHOP_NAME")]
    pub shop_name: Option<String>,
    /// Country of the business, such as US, until staff set one. A new shop gets its market, shipping
    /// method and tax rates
    #[arg(long, env = "SHOP_COUNTRY")]
    pub shop_country: Option<String>,
    /// A new shop takes no orders until it has a country. The settings of a real shop set this
    #[arg(long, env = "REQUIRE_COUNTRY")]
    pub require_country: bool,
    #[command(flatten)]
    pub secret: SecretArgs,
    /// List a missing --shop-secret as a problem. The settings of a real shop set this
    #[arg(long, env = "REQUIRE_SHOP_SECRET")]
    pub require_shop_secret: bool,
    /// Seconds for which a shopper can buy at a price that the cart showed
    #[arg(long, env = "PRICE_VALID_S", default_value_t = 900)]
    pub price_valid_s: u64,
    /// Also call a quote hook at a private address and without encryption. Only for tests and local
    /// shops
    #[arg(long, env = "ALLOW_PRIVATE_WEBHOOKS")]
    pub allow_private_webhooks: bool,
    /// Age in milliseconds at which the recovery records an accepted order
    #[arg(long, env = "RECONCILE_AFTER_MS", default_value_t = 3000)]
    pub reconcile_after_ms: u64,
    #[command(flatten)]
    pub payment: PaymentArgs,
    #[command(flatten)]
    pub events: EventArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub struct ReconcileArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// host:port of the inventory nodes, separated by commas
    #[arg(long, env = "INVENTORY", value_delimiter = ',', required = true)]
    pub inventory: Vec<String>,
    #[command(flatten)]
    pub inventory_tls: InventoryTlsArgs,
    #[command(flatten)]
    pub secret: SecretArgs,
    /// Sell the units of orders since this time again, such as 2026-12-31T03:17:00Z. Default for a
    /// restored inventory: the time of its snapshot
    #[arg(long, value_parser = time_of_backup)]
    pub since: Option<OffsetDateTime>,
    /// PostgreSQL went back too, to this time. The shop sees that by itself for a dump, but not for a
    /// restore from files or from WAL
    #[arg(long, value_parser = time_of_backup, value_name = "TIME")]
    pub lost_since: Option<OffsetDateTime>,
    /// The shop was stopped before this dump was made, and has not run since. Holds nothing
    #[arg(long, conflicts_with = "lost_since")]
    pub nothing_lost: bool,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub output: Output,
}

#[derive(Clone, Debug, clap::Args)]
pub struct ResumeArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// Numbers to leave out in each series of invoices and credit notes: at least as many as the shop
    /// may have issued in the lost time
    #[arg(long, value_parser = clap::value_parser!(i64).range(0..=1_000_000))]
    pub skip_numbers: Option<i64>,
    /// Free licence keys to leave out for each product: at least as many as the shop may have sold in
    /// an interval that both stores have lost
    #[arg(long, requires = "skip_numbers", value_parser = clap::value_parser!(i64).range(0..=1_000_000))]
    pub skip_keys: Option<i64>,
    /// Block all gift cards, whose balances may have been spent in such an interval
    #[arg(long, requires = "skip_numbers")]
    pub block_gift_cards: bool,
    /// What you have checked after such an interval, separated by commas: stock, gift-cards, or all
    #[arg(long, value_delimiter = ',', value_parser = |name: &str| RestoreCheck::from_flag(name, Some("orders")))]
    pub checked: Vec<RestoreCheck>,
    /// Print the id of each order on hold
    #[arg(long)]
    pub list_orders: bool,
}

/// The clock of the machine that made the backup may be ahead by this.
pub(crate) const MAX_SKEW: Duration = Duration::from_secs(60);

fn time_of_backup(text: &str) -> Result<OffsetDateTime, String> {
    let time = OffsetDateTime::parse(text, &Rfc3339)
        .map_err(|_| "write the time as in 2026-12-31T03:17:00Z".to_owned())?;
    if time > OffsetDateTime::now_utc() + MAX_SKEW {
        return Err("this time is in the future".to_owned());
    }
    Ok(time)
}

impl ServeArgs {
    pub(crate) fn price_valid(&self) -> Duration {
        Duration::from_secs(self.price_valid_s)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_not_from_the_future() {
        assert!(time_of_backup("2020-01-31T03:17:00Z").is_ok());
        let future = time_of_backup("9999-01-31T03:17:00Z").unwrap_err();
        assert!(future.contains("future"), "{future}");
        let day = time_of_backup("2020-01-31").unwrap_err();
        assert!(day.contains("2026-12-31T03:17:00Z"), "{day}");
    }
}
