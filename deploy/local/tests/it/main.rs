//! Tests the whole shop in the way its users use it.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod accessibility;
mod backup_script;
mod books;
mod buyer;
mod chart;
mod compose;
mod compose_stores;
mod contract;
mod exclusive;
mod faketime;
mod faults;
mod features;
mod figures;
mod forms;
mod installed;
mod launcher;
mod links;
mod mail_server;
mod mailbox;
mod modules;
mod nightly;
mod orders;
mod own_shop;
mod portugal;
mod printed;
mod products;
mod real_shop;
mod running;
mod screen;
mod screenshots;
mod scripts;
mod seed_script;
mod shared;
mod shop;
mod sign_in;
mod site;
mod staff;
mod stores;
mod targets;
mod tour;
mod two_tabs;
mod usage;
