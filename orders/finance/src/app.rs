//! The state of this feature's routes and jobs.

use orders_settings::BusinessStore;

use crate::{accounting::Sales, document::Documents, ledger::Ledger};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub business: BusinessStore,
    pub documents: Documents,
    pub sales: Sales,
    pub ledger: Ledger,
}
