//! Parses Shopify's exports of customers and orders, without I/O. `shopify-import` runs an import,
//! `accounts` stores the customers, and `orders/history` the orders. `catalog/import` reads the
//! product export.

mod address;
pub mod customers;
mod export;
mod groups;
pub mod history;
pub mod messages;
mod notes;
pub mod orders;
mod report;
mod row;
#[cfg(test)]
mod tests;

pub use export::{Batch, Export, MAX_FILE_BYTES};
pub use report::{ImportReport, LeftOut, Remark, RowError};
