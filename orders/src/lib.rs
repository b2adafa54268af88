//! Carts, checkouts and orders.

mod accounting;
mod archive;
mod assistants;
mod business;
mod cart;
mod checkout;
mod config;
mod database;
mod digital;
mod document;
mod fault;
mod gift_cards;
mod http;
mod incoming;
mod jobs;
mod ledger;
mod order;
mod outbox;
mod output;
mod payment;
mod prices;
pub mod pricing;
pub mod program;
mod recovery;
mod serve;
mod session;
mod settings;
mod state;
mod stock_history;

pub use archive::{ArchiveArgs, archive};
pub use config::{Command, Config, ReconcileArgs, ServeArgs};
pub use http::{admin_openapi, openapi};
pub use ledger::{LedgerArgs, compare_ledger};
pub use outbox::{EventArgs, KafkaSecurityArgs, OutboxArgs, event_schemas, outbox_tool};
pub use output::Output;
pub use payment::{
    CaptureTime, PaymentArgs, ProviderName,
    sandbox::{SandboxArgs, serve_sandbox},
};
pub use recovery::run_once;
#[doc(hidden)]
pub use serve::assemble;
pub use serve::serve;
