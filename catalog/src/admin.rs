//! The admin API: staff edit products, the settings of the search, and the shop itself.

mod bulk;
mod categories;
mod change;
mod copies;
mod fields;
mod names;
mod picture_copies;
mod routes;
mod search_settings;
mod seller_products;
mod sellers;
mod shop;
mod variants;

pub(crate) use bulk::run_imports;
pub use routes::openapi;
pub(crate) use routes::router;
pub(crate) use shop::set as set_shop;
