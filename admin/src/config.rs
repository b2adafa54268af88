//! Command line and environment.

use std::{net::SocketAddr, path::PathBuf};

use storefront_service::{ServiceArgs, client_address::Network};

/// Serves the dashboard for staff
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "admin", version)]
pub struct Config {
    #[command(flatten)]
    pub service: ServiceArgs,
    /// Region of this process
    #[arg(long, env = "REGION", default_value = "local")]
    pub region: String,
    /// host:port of the instances of `accounts`, separated by commas, the nearest first
    #[arg(long, env = "ACCOUNTS", value_delimiter = ',', required = true)]
    pub accounts: Vec<String>,
    /// host:port of the instances of `orders`, separated by commas, the nearest first
    #[arg(long, env = "ORDERS", value_delimiter = ',', required = true)]
    pub orders: Vec<String>,
    /// host:port of the catalogs, separated by commas, the nearest first
    #[arg(long, env = "CATALOG", value_delimiter = ',', required = true)]
    pub catalog: Vec<String>,
    /// host:port of the admin ports of the edges, separated by commas, the nearest first
    #[arg(long, env = "EDGES", value_delimiter = ',', required = true)]
    pub edges: Vec<String>,
    /// host:port of the instances of `notifications`, separated by commas, the nearest first
    #[arg(long, env = "NOTIFICATIONS", value_delimiter = ',', required = true)]
    pub notifications: Vec<String>,
    /// Private address at which the dashboards of other regions relay requests to this one
    #[arg(long, env = "PEER_LISTEN")]
    pub peer_listen: Option<SocketAddr>,
    /// host:port of --peer-listen of the other dashboards, separated by commas. Pages and forms run
    /// at the one beside PostgreSQL's primary
    #[arg(long, env = "DASHBOARDS", value_delimiter = ',')]
    pub dashboards: Vec<String>,
    /// Folder in which `cargo chaos` creates its reports. The operations page lists the last ones
    #[arg(long, env = "DRILLS")]
    pub drills: Option<PathBuf>,
    /// JSON file in which the launcher lists the problems that `orders` cannot report, such as those
    /// of etcd and Patroni. The operations page adds them
    #[arg(long, env = "PROBLEMS_FILE")]
    pub problems_file: Option<PathBuf>,
    /// List as a problem that no backup leaves the shop's machines. Compose and the chart set this
    #[arg(long, env = "BACKUPS_STAY_LOCAL")]
    pub backups_stay_local: bool,
    /// Address of the dashboard for browsers. With https, browsers send the session cookie only
    /// over TLS
    #[arg(long, env = "ADMIN_URL", default_value = "http://localhost")]
    pub admin_url: String,
    /// Networks of your own proxies, separated by commas. The log of sign-ins takes the addresses of
    /// staff from their X-Forwarded-For
    #[arg(long, env = "TRUSTED_PROXIES", value_delimiter = ',')]
    pub trusted_proxies: Vec<Network>,
}
