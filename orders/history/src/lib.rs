//! Orders imported from Shopify, as read-only history. They have a table of their own, so they never
//! reach stock, messages, webhooks, invoices or reports.

mod import;
mod internal;
mod routes;
mod staff;
mod store;

pub use import::start_jobs;
pub use routes::routes;
pub use store::History;
