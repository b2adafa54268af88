//! The commands of `inventoryctl`.

mod cli;
mod cluster;
mod count_sheet;
mod import;
mod ledger;
mod members;
mod new_cluster;
mod new_locations;
mod output;
pub mod program;
mod receive;
mod snapshot;
mod status;
mod stock;
