//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use anyhow::anyhow;
use orders_finance::compare_ledger;
use orders_outbox::outbox_tool;
use orders_payments::{check_payments, serve_sandbox};
use storefront_service::{Instance, end_with_closed_output};

use crate::{
    archive::archive,
    check_inventory::check_inventory,
    config::{Command, Config},
    finish_upgrade::finish_upgrade,
    keys::replace_key,
    reconcile::run_once,
    resume::resume,
    serve::serve,
    shop_provider,
};

#[tokio::main]
pub async fn main() -> anyhow::Result<ExitCode> {
    end_with_closed_output();
    let done = run(command_line::parse()).await;
    done.map_err(|error| anyhow!(command_line::explain(&error)))
}

async fn run(config: Config) -> anyhow::Result<ExitCode> {
    match config.command {
        Command::Serve(args) => {
            let instance = Instance {
                service: "orders",
                name: args.region.as_str(),
                region: args.region.as_str(),
            };
            let (listeners, shutdown) = args.service.listen.start(instance).await?;
            serve(*args, listeners, shutdown).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::PaymentSandbox(args) => {
            let instance = Instance {
                service: "payment-sandbox",
                name: "sandbox",
                region: "sandbox",
            };
            let (listeners, shutdown) = args.listen.start(instance).await?;
            serve_sandbox(args, listeners, shutdown).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::PaymentCheck(args) => check_payments(args).await,
        Command::PaymentProvider(args) => shop_provider::run_command(args).await,
        Command::CheckInventory(args) => check_inventory(args).await,
        Command::FinishUpgrade(args) => finish_upgrade(args).await,
        Command::ReplaceKey(args) => replace_key(args).await,
        Command::Reconcile(args) => run_once(args).await,
        Command::Resume(args) => resume(args).await,
        Command::Ledger(args) => compare_ledger(*args).await,
        Command::Archive(args) => archive(args).await,
        Command::Outbox(args) => outbox_tool(args).await.map(|()| ExitCode::SUCCESS),
    }
}
