//! Tests `orders` as a process, over HTTP and its command line.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod after_sale;
mod archiving;
mod cancelling;
mod captures;
mod catching_up;
mod currencies;
mod customer_discounts;
mod dashboard;
mod database;
mod digital;
mod durability;
mod encrypted;
mod events;
mod incoming;
mod invoices;
mod life;
mod many_orders;
#[cfg(feature = "kafka")]
mod nightly;
mod one_order;
mod open_returns;
mod openapi;
mod outage;
mod outbox_bounds;
mod parking;
mod partitions;
mod payment_crashes;
mod payments;
mod provider_rules;
mod queries;
mod quotes;
mod refunds;
mod registering;
mod restoring;
mod running;
mod rush;
mod sandbox;
mod schemas;
mod settings;
mod sign_in;
mod silence;
mod stock_list;
mod stripe;
mod stripe_library;
mod sums;
mod till;
mod undo;
mod unpaid;
mod ways_to_pay;
mod withdrawing;
mod working;
