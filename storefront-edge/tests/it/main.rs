//! Tests of the edge with scripted services and with a real inventory.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod addresses;
mod attempt_limits;
mod autosave;
mod browser;
mod buying;
mod caching;
mod catalogs;
mod checkouts;
mod codes;
mod conformance;
mod filled_carts;
mod filling;
mod forms;
mod fragments;
mod https_origin;
mod inventory;
mod limits;
mod live_stock;
mod newsletter;
mod open_page;
mod openapi;
mod own_shop;
mod pages;
mod personal;
mod prices;
mod providers;
mod purging;
mod regions;
mod scripted;
mod second_tier;
mod sellers;
mod server;
mod sessions;
mod shop;
mod shopify_links;
mod shown;
mod smuggling;
mod stock_streams;
mod sub_orders;
mod texts;
mod too_large;
mod tracking;
mod unsaved;
mod upstreams;
mod visitors;
mod whole_server;

use storefront_service::testing::eventually;
