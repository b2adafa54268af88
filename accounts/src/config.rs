//! Command line and environment.

use std::{collections::BTreeSet, path::PathBuf};

use clap::builder::PossibleValuesParser;
use storefront_service::{ServiceArgs, database::DatabaseArgs, restore::RestoredArgs};
use storefront_token::Permission;
use storefront_types::{Country, Region, RestoreCheck};

/// Accounts of shoppers: sign-in, sessions and profiles.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "accounts", version)]
pub struct Config {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub enum Command {
    /// Serve one region
    Serve(Box<ServeArgs>),
    /// Invite the first owner of the shop
    ///
    /// Prints a link to the dashboard. It works once, for a day. If the shop has an owner who can
    /// sign in, the command prints nothing.
    CreateOwner(CreateOwnerArgs),
    /// Create a key for the admin API, and print only its secret
    CreateApiKey(CreateApiKeyArgs),
    /// Create a key that signs tokens of guests, shoppers or staff
    ///
    /// If the files exist, the command adds a key to them, and the new key signs after an hour.
    /// Until then, copy both files to all machines, and restart `accounts`. The old key remains
    /// valid until you delete its entry from the public list.
    CreateKey(CreateKeyArgs),
    /// Close staff and API keys, because the database went back in time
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
    /// What you have checked, separated by commas: staff, api-keys, erasures, or all
    #[arg(long, value_delimiter = ',', value_parser = |name: &str| RestoreCheck::from_flag(name, Some("accounts")))]
    pub checked: Vec<RestoreCheck>,
}

#[derive(Clone, Debug, clap::Args)]
pub struct CreateKeyArgs {
    /// The tokens that the key signs
    #[arg(long, value_enum, default_value = "shopper")]
    pub kind: KeyKind,
    /// File with the private keys, for --guest-key-file of all edges, or --shopper-key-file or
    /// --staff-key-file of all `accounts`
    #[arg(long)]
    pub private: PathBuf,
    /// List of public keys, for --token-keys-file of all services
    #[arg(long)]
    pub public: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum KeyKind {
    /// Tokens of guests, which the edges sign
    Guest,
    /// Tokens of shoppers with an account
    Shopper,
    /// Tokens of staff and API keys
    Staff,
}

#[derive(Clone, Debug, clap::Args)]
pub struct CreateOwnerArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// Address of the dashboard for browsers
    #[arg(long, env = "ADMIN_URL", default_value = "http://localhost")]
    pub admin_url: String,
    #[arg(long, default_value = "Owner")]
    pub name: String,
    #[arg(long, default_value = "owner@localhost")]
    pub email: String,
    /// Invite an owner who cannot sign in any more, for example after the dashboard got a new
    /// address. Ends their old passkeys and sessions
    #[arg(long)]
    pub again: bool,
}

#[derive(Clone, Debug, clap::Args)]
pub struct CreateApiKeyArgs {
    #[command(flatten)]
    pub(crate) database: DatabaseArgs,
    /// Name of the key in the dashboard
    #[arg(long)]
    pub(crate) label: String,
    /// Permissions, separated by commas
    #[arg(long, required = true, value_delimiter = ',', value_parser = permission_names())]
    permissions: Vec<String>,
    /// Days until the key expires
    #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u16).range(1..=i64::from(MAX_KEY_DAYS)))]
    pub(crate) days: u16,
}

pub(crate) const MAX_KEY_DAYS: u16 = 730;

const ALL_PERMISSIONS: &str = "all";

fn permission_names() -> PossibleValuesParser {
    let names = Permission::ALL.iter().map(|permission| permission.name());
    PossibleValuesParser::new(names.chain([ALL_PERMISSIONS]))
}

impl CreateApiKeyArgs {
    pub(crate) fn permission_names(&self) -> BTreeSet<&'static str> {
        let is_given = |name: &str| self.permissions.iter().any(|given| given == name);
        let names = Permission::ALL.iter().map(|permission| permission.name());
        names
            .filter(|name| is_given(name) || is_given(ALL_PERMISSIONS))
            .collect()
    }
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
    /// host:port of the instances of `orders`, separated by commas, the nearest first. They delete
    /// the data of erased accounts
    #[arg(long, env = "ORDERS", value_delimiter = ',', required = true)]
    pub orders: Vec<String>,
    /// host:port of the catalogs, separated by commas, the nearest first. They delete the reviews
    /// of erased accounts
    #[arg(long, env = "CATALOG", value_delimiter = ',', required = true)]
    pub catalog: Vec<String>,
    /// JSON list of sign-in providers, see docs/operate/accounts.md
    #[arg(long, env = "PROVIDERS_FILE")]
    pub providers_file: Option<PathBuf>,
    /// Private keys that sign the tokens of signed-in shoppers. All instances have the same file.
    /// Create it with create-key
    #[arg(long, env = "SHOPPER_KEY_FILE")]
    pub shopper_key_file: PathBuf,
    /// Private keys that sign the tokens of staff. Create the file with create-key --kind staff
    #[arg(long, env = "STAFF_KEY_FILE")]
    pub staff_key_file: PathBuf,
    /// Address of the dashboard for browsers. Passkeys of staff work only for its domain
    #[arg(long, env = "ADMIN_URL", default_value = "http://localhost")]
    pub admin_url: String,
    /// List of the public keys of session tokens
    #[arg(long, env = "TOKEN_KEYS_FILE")]
    pub token_keys_file: PathBuf,
    /// The shop's address for browsers. Passkeys work only for its domain
    #[arg(long, env = "SHOP_URL", default_value = "http://localhost")]
    pub shop_url: String,
    /// Name that browsers show beside a passkey, until staff set the shop's name in the dashboard
    #[arg(long, env = "SHOP_NAME", default_value = catalog_api::UNNAMED)]
    pub shop_name: String,
    /// host:port of the instances of `notifications`, separated by commas, the region's own first.
    /// They send the codes
    #[arg(long, env = "NOTIFICATIONS", value_delimiter = ',', required = true)]
    pub notifications: Vec<String>,
    #[command(flatten)]
    pub codes: CodeArgs,
}

/// Limits for sign-in codes in each hour.
#[derive(Clone, Debug, clap::Args)]
pub struct CodeArgs {
    /// Sign-in codes that one network address can ask for in an hour. The customers of a school or
    /// of a mobile network share an address
    #[arg(long, env = "CODES_PER_CLIENT", default_value_t = 500, value_parser = clap::value_parser!(i32).range(1..))]
    pub codes_per_client: i32,
    /// The same for codes by SMS, which cost money
    #[arg(long, env = "SMS_PER_CLIENT", default_value_t = 10, value_parser = clap::value_parser!(i32).range(0..))]
    pub sms_per_client: i32,
    /// Sign-in codes by SMS that the whole shop sends in an hour
    #[arg(long, env = "SMS_PER_HOUR", default_value_t = 500, value_parser = clap::value_parser!(i32).range(0..))]
    pub sms_per_hour: i32,
    /// Countries whose phone numbers get codes, such as DE,AT, separated by commas. By default,
    /// these are the countries to which the shop delivers
    #[arg(long, env = "SMS_COUNTRIES", value_delimiter = ',')]
    pub sms_countries: Vec<Country>,
}
