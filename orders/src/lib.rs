//! The `orders` service: wires the feature crates in this folder, and has the operator commands.

mod archive;
mod check_inventory;
mod config;
mod features;
mod problems;
pub mod program;
mod provider_status;
mod reconcile;
mod report;
mod resume;
mod routes;
mod schema;
mod serve;
mod shop_provider;
mod webhook;

pub use archive::{ArchiveArgs, archive};
pub use check_inventory::CheckInventoryArgs;
pub use config::{Command, Config, ReconcileArgs, ResumeArgs, ServeArgs};
pub use orders_finance::{LedgerArgs, compare_ledger};
pub use orders_outbox::{EventArgs, KafkaSecurityArgs, OutboxArgs, event_schemas, outbox_tool};
pub use orders_payments::{
    CaptureTime, CheckArgs, PaymentArgs, ProviderName, SandboxArgs, check_payments, serve_sandbox,
};
pub use orders_pricing as pricing;
pub use orders_records::Output;
pub use reconcile::run_once;
pub use routes::{admin_openapi, openapi};
#[doc(hidden)]
pub use serve::assemble;
pub use serve::serve;
pub use shop_provider::PaymentProviderArgs;
