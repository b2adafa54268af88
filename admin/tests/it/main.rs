//! Staff submit the forms of the dashboard. The services behind it are a mock that remembers what
//! it gets.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod assistants;
mod deliveries;
mod discounts;
mod forms;
mod german;
mod goods;
mod guests;
mod home_page;
mod monday;
mod month;
mod nightly;
mod operations;
mod order_parts;
mod payouts;
mod sellers;
mod shop;
mod texts;
mod ways_to_pay;
