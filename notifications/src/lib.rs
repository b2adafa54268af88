//! Sends e-mails and SMS: messages about orders, and those that other services request.
//!
//! PostgreSQL has each message before its delivery begins, so a crash or an outage of a provider
//! loses none.

mod admission;
mod advice;
mod alert;
mod bank_account;
mod batch;
mod business;
mod config;
mod consent;
mod content;
mod database;
mod delivery;
mod distance;
mod events;
mod http;
mod kind;
mod look;
mod mail_check;
mod merchant;
mod newsletter;
mod orders;
mod payment_link;
mod phone_contacts;
pub mod program;
mod provider;
mod queue;
mod receipt;
mod recipient;
mod seller_notice;
mod seller_part;
mod serve;
mod staff;
mod state;
mod stop;
mod template;
mod texts;
mod voided_payment;
mod webhook;
mod webhook_store;
mod withdrawal_notice;
mod worker;

pub use config::{Command, Config, ResumeArgs, ServeArgs};
pub use http::openapi;
pub use serve::serve;
pub use staff::admin_openapi;
