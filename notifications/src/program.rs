//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use clap::Parser;
use storefront_service::{Instance, restore};

use crate::{Command, Config, database, serve};

#[tokio::main]
pub async fn main() -> anyhow::Result<ExitCode> {
    match Config::parse().command {
        Command::Serve(args) => {
            let instance = Instance {
                service: "notifications",
                name: "notifications",
                region: args.region.as_str(),
            };
            let (listeners, shutdown) = args.service.listen.start(instance).await?;
            serve(*args, listeners, shutdown).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Restored(args) => {
            database::migrate(&database::pool(&args.database.url)?).await?;
            restore::restored(&args).await
        }
        Command::Resume(args) => restore::resume(&args.database, &args.checked).await,
    }
}
