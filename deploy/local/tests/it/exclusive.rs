//! Tests that need the shared shop alone. They run one at a time, after the shared tests.
//!
//! They inject faults, change what all shoppers see (markets, shipping methods, automatic discounts,
//! locations), use the dashboard's single import, observe caches or shop-wide counts, or keep the
//! machine busy, as Chromium does.

mod assistants;
mod catalogs;
mod consumer_law;
mod content;
mod conventions;
mod coupons;
mod crossings;
mod digital_goods;
mod drafts;
mod drills;
mod far_regions;
mod faults;
mod flash_sale;
mod foreign_objects;
mod headless;
mod jobs;
mod large_exports;
mod links;
mod live;
mod month;
mod own_names;
mod pages;
mod public_api;
mod quote_hook;
mod races;
mod regions;
mod released_answers;
mod remote_calls;
mod shelves;
mod sign_in;
mod sites;
mod stock_files;
mod true_pages;
mod visits;
mod ways_to_pay;
