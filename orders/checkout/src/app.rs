//! The state of this feature's routes and jobs.

use orders_db::Connections;
use orders_records::{OrderLinks, OrderStore};
use orders_settings::BusinessStore;

use crate::{checkout::Checkouts, return_urls::ReturnOrigins, session::Sessions};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub sql: Connections,
    pub sessions: Sessions,
    pub checkouts: Checkouts,
    pub orders: OrderStore,
    pub links: OrderLinks,
    pub return_origins: ReturnOrigins,
    pub business: BusinessStore,
}
