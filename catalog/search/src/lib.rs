//! The read model of each region: a replicated search index that answers searches, product pages
//! and price lookups without PostgreSQL.

pub mod documents;
mod index;
mod purge_feed;
mod redirects;
mod routes;
pub mod search;
mod sitemap;
mod staff_routes;
mod state;
pub mod stock;
mod stock_feed;
pub mod view;

pub use index::{Candidate, Indexer};
pub use routes::routes;
pub use staff_routes::staff_routes;
pub use state::Catalog;
pub use stock_feed::follow_stock;
