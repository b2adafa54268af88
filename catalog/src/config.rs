//! Command line and environment.

use std::path::PathBuf;

use catalog_editor::SetShopArgs;
use catalog_export::ExportArgs;
use catalog_import::{GenerateArgs, ImportArgs};
use catalog_recommendations::EvaluateArgs;
use storefront_service::{ServiceArgs, database::DatabaseArgs};
use storefront_tls::InventoryTlsArgs;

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
    /// A folder that caches the images in PostgreSQL, and that catalogs may share. Or an
    /// S3-compatible store such as s3://bucket/pictures, which has the images instead; AWS_...
    /// variables have its keys and endpoint. By default, a folder in --data-dir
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
    /// Name of the shop until staff set one in the dashboard
    #[arg(long, env = "SHOP_NAME")]
    pub shop_name: Option<String>,
    /// Language of the products' own texts, such as `en`. Translations are stored beside them
    #[arg(long, env = "LANGUAGE_OF_PRODUCTS", default_value = "en")]
    pub language: String,
    /// List of public keys, which verifies the tokens of staff
    #[arg(long, env = "TOKEN_KEYS_FILE")]
    pub token_keys_file: PathBuf,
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
