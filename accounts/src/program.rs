//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use anyhow::anyhow;
use storefront_service::{Instance, end_with_closed_output, restore};

use crate::{Command, Config, create_key, create_owner, database, serve, staff::create_api_key};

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
                service: "accounts",
                name: args.region.as_str(),
                region: args.region.as_str(),
            };
            let (listeners, shutdown) = args.service.listen.start(instance).await?;
            serve(*args, listeners, shutdown).await?;
        }
        Command::CreateKey(args) => create_key(&args)?,
        Command::CreateApiKey(args) => create_api_key(&args).await?,
        Command::CreateOwner(args) => create_owner(&args).await?,
        Command::Restored(args) => {
            database::migrate(&database::pool(&args.database.url)?).await?;
            return restore::restored(&args).await;
        }
        Command::Resume(args) => return restore::resume(&args.database, &args.checked).await,
    }
    Ok(ExitCode::SUCCESS)
}
