//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use storefront_service::{Instance, end_with_closed_output};

use crate::{Command, Config, create_key, create_owner, serve};

#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    end_with_closed_output();
    match Config::parse().command {
        Command::Serve(args) => {
            let instance = Instance {
                service: "accounts",
                name: args.region.as_str(),
                region: args.region.as_str(),
            };
            let (listeners, shutdown) = args.service.listen.start(instance).await?;
            serve(*args, listeners, shutdown).await
        }
        Command::CreateKey(args) => create_key(&args),
        Command::CreateOwner(args) => create_owner(&args).await,
    }
}
