//! Puts load on a running topology, and records what clients see.

mod arrivals;
mod assistant;
mod back_office;
mod catalogue;
mod client_pool;
mod codes;
mod destination;
mod drive;
mod feed_poller;
mod inventory_task;
mod journeys;
mod latencies;
pub(crate) mod leader;
mod log_clock;
mod lookup;
mod meter;
mod node_reads;
mod sale;
mod seller;
mod shop;
mod shopper;
mod staff;
mod stockroom;
pub(crate) mod test_products;
mod visit;
mod watch;

pub use arrivals::offer;
pub(crate) use drive::drive_with;
pub use drive::{ExtraLoad, LoadResult, Plan, drive};
pub(crate) use feed_poller::FeedPoller;
pub use journeys::{Journey, Journeys, Step};
pub use meter::{Meter, Summary};
pub use sale::Sale;
pub use shopper::{CheckoutResult, Shopper, ShopperError};
pub use storefront_types::INVENTORY_TEST_PREFIX as OWN_SKUS;
