//! Tests that use a running topology. `cargo deploy test` runs them by this name, apart from all
//! others.

mod assistants;
mod audit;
mod bad_input;
mod carts;
mod catalogs;
pub(crate) mod consumer_law;
mod coupons;
mod crossings;
mod deliveries;
mod digital_goods;
mod drills;
mod encrypted;
mod far_regions;
pub(crate) mod faults;
mod flash_sale;
mod foreign_objects;
mod forms;
pub(crate) mod harmless;
pub(crate) mod installed;
pub(crate) mod launcher;
mod links;
mod live;
mod messages;
mod month;
mod own_names;
mod pages;
mod public_api;
mod races;
pub(crate) mod real_shop;
mod refused;
mod region_outage;
mod regions;
mod released_answers;
mod released_shop;
mod remote_calls;
mod reviews;
mod shelves;
mod shopify;
mod sign_in;
pub(crate) mod sites;
mod true_pages;
mod visits;
mod ways_to_pay;

pub(crate) use ways_to_pay::sql;
