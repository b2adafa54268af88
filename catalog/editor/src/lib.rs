//! The admin API that edits products, categories, collections and the shop's content.

mod batch;
mod brand_images;
mod categories;
mod change;
mod collections;
mod content_rules;
mod copies;
mod fields;
mod front_end;
mod layout;
mod names;
mod own_fields;
mod pages;
mod redirects;
mod routes;
mod shop;
mod supply;
mod theme;
mod variants;

pub use batch::ProductOutcome;
pub use routes::{Editor, staff_routes};
pub use shop::{SetShopArgs, set as set_shop};
