//! Invoices, accounting, sales reports, and the ledger and payouts of sellers.

mod accounting;
mod app;
mod document;
mod jobs;
mod ledger;
mod routes;
mod upgrade;

pub use accounting::Sales;
pub use app::App;
pub use document::{DocumentError, Documents, Name, Titles, full_title};
pub use jobs::start_jobs;
pub use ledger::{Ledger, LedgerArgs, compare_ledger};
pub use routes::routes;
