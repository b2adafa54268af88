//! Command line and environment.

use std::path::PathBuf;

use storefront_service::{ServiceArgs, database::DatabaseArgs};
use storefront_tls::InventoryTlsArgs;
use storefront_types::Currency;

/// Products: serve them, import merchants' exports, generate a catalog of any size.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "catalog", version)]
pub struct Config {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Clone, Debug, clap::Subcommand)]
pub enum Command {
    /// Serve products over HTTP
    Serve(Box<ServeArgs>),
    /// Read product exports (Shopify CSV) into the database
    ///
    /// Products that are drafts, archived or unpublished in the export are stored, but shoppers
    /// neither see nor buy them. The same holds for variants without a price.
    ///
    /// Exit codes: 0 everything was done, 1 the import could not run, 2 wrong usage, 4 the report
    /// lists refused rows, or says why nothing was archived.
    Import(ImportArgs),
    /// Write all products as a Shopify CSV, or as a feed for Google Merchant Center
    Export(ExportArgs),
    /// Write a realistic catalog as a product export
    Generate(GenerateArgs),
    /// Replace the shop's name, look, languages and own pages
    SetShop(SetShopArgs),
    /// Print the number of products
    Count(CountArgs),
    /// Compute popularity and recommendations now. Servers do this each hour
    Recommend(RecommendArgs),
    /// Measure the recommendations on real baskets
    EvaluateRecommendations(EvaluateArgs),
}

#[derive(Clone, Debug, clap::Args)]
pub struct ServeArgs {
    #[command(flatten)]
    pub service: ServiceArgs,
    /// Region of this process
    #[arg(long, env = "REGION", default_value = "eu")]
    pub region: String,
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// host:port of the inventory nodes, separated by commas; without any, products show no stock
    #[arg(long, env = "INVENTORY", value_delimiter = ',')]
    pub inventory: Vec<String>,
    #[command(flatten)]
    pub inventory_tls: InventoryTlsArgs,
    /// URL of the region's Redis, which has the events of `orders`. Without it, the shop has no
    /// recommendations
    #[arg(long, env = "REDIS_URL", hide_env_values = true)]
    pub redis_url: Option<String>,
    /// host:port of the instances of `orders`, separated by commas, the nearest first. They verify
    /// the purchases of reviewers
    #[arg(long, env = "ORDERS", value_delimiter = ',')]
    pub orders: Vec<String>,
    /// Where uploaded pictures are: a folder that all catalogs share, or an S3-compatible store
    /// such as s3://bucket/pictures. AWS_... variables have its keys and endpoint. By default, a
    /// folder in --data-dir
    #[arg(long, env = "PICTURES")]
    pub pictures: Option<String>,
    /// Also copy pictures of other shops from private addresses. Only for tests and local
    /// development
    #[arg(long, env = "ALLOW_PRIVATE_PICTURES")]
    pub allow_private_pictures: bool,
    /// Folder of the search index. Without its files, the catalog copies the index from another
    /// region or creates it from PostgreSQL
    #[arg(long, env = "DATA_DIR", default_value = "data/catalog")]
    pub data_dir: PathBuf,
    /// host:port at which the catalogs of other regions reach this one; by default the address of
    /// `--listen`
    #[arg(long, env = "ADVERTISE")]
    pub advertise: Option<String>,
    /// Language of the products' own texts, such as `en`. Translations are stored beside them
    #[arg(long, env = "LANGUAGE_OF_PRODUCTS", default_value = "en")]
    pub language: String,
    /// List of public keys, which verifies the tokens of staff
    #[arg(long, env = "TOKEN_KEYS_FILE")]
    pub token_keys_file: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum ExportFormat {
    /// Shopify CSV. An import of the file changes nothing
    Shopify,
    /// RSS feed for Google Merchant Center
    Google,
}

#[derive(Clone, Debug, clap::Args)]
pub struct ExportArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    #[arg(long, value_enum, default_value_t = ExportFormat::Shopify)]
    pub format: ExportFormat,
    /// Write the file for Excel: with the mark by which it knows letters such as ü, and with an
    /// apostrophe before texts that it would take for formulas
    #[arg(long)]
    pub excel: bool,
    /// File to write; without it, standard output
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// host:port of the inventory nodes, separated by commas; without any, the file has no stock
    #[arg(long, env = "INVENTORY", value_delimiter = ',')]
    pub inventory: Vec<String>,
    #[command(flatten)]
    pub inventory_tls: InventoryTlsArgs,
    /// Only the products of this seller, as a file for the seller: its SKUs without their
    /// beginning, and with manufacturer and warnings
    #[arg(long)]
    pub seller: Option<storefront_types::SellerId>,
    /// The shop's address for browsers, which Google needs
    #[arg(long, env = "SHOP_URL", default_value = "http://localhost")]
    pub shop_url: String,
}

#[derive(Clone, Debug, clap::Args)]
pub struct SetShopArgs {
    /// JSON with the fields of PATCH /admin/v1/shop. Missing fields get their defaults
    pub file: PathBuf,
    #[command(flatten)]
    pub database: DatabaseArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub struct CountArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub struct RecommendArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
}

#[derive(Clone, Debug, clap::Args)]
pub struct EvaluateArgs {
    /// CSV with the columns shopper, basket and product, sorted by time
    #[arg(long)]
    pub baskets: PathBuf,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Output {
    Table,
    Json,
}

#[derive(Clone, Debug, clap::Args)]
pub struct ImportArgs {
    /// Product files of Shopify, WooCommerce, Etsy, Square, PrestaShop, Magento or Google, and
    /// tables of your own, as CSV, xlsx or ods
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// Say what would change, and change nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Take products off sale if no file contains them, and delete variants that their product's
    /// rows lack. Pass all files of the shop at once
    ///
    /// A later import that contains a product puts it back on sale. If a file has no products, or
    /// has rows that cannot be read, the import archives nothing.
    #[arg(long)]
    pub archive_missing: bool,
    /// Also sell variants without a limit that this shop counts, if the file does not count them.
    /// Without it, they stay counted
    #[arg(long)]
    pub uncount: bool,
    /// Currency of the prices, if the file does not name it. By default that of the shop's first
    /// language, or of most products, or USD. The report says which one it is
    #[arg(long)]
    pub currency: Option<Currency>,
    /// What a column means, such as "Artikel=sku". Use it for files that the import does not know
    #[arg(long)]
    pub column: Vec<String>,
    /// Also write the quantity of each SKU as JSON lines {"sku", "quantity"}, for receiving stock
    ///
    /// Products that are off sale are included: their stock must be there when they are published.
    #[arg(long)]
    pub stock_out: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub output: Output,
}

#[derive(Clone, Debug, clap::Args)]
pub struct GenerateArgs {
    /// Number of products
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=20_000_000))]
    pub products: u32,
    /// The same seed writes the same catalog
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// File to write; without it, standard output
    #[arg(long)]
    pub out: Option<PathBuf>,
}
