//! Monthly accounting exports, and sales reports.

mod best_sellers;
mod one_stop;
mod period;
mod sales;
mod split;
mod table;
mod tax_report;
mod visits;

pub(crate) use best_sellers::ProductSales;
pub(crate) use period::{Month, Step, starts};
pub use sales::Sales;
pub(crate) use sales::{CountrySales, Totals};
pub(crate) use table::Table;
pub(crate) use tax_report::{TaxByPlace, TaxOfRegion, TaxSums};
