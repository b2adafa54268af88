//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use storefront_service::Instance;

use crate::{Command, Config, serve};

#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let Command::Serve(args) = Config::parse().command;
    let instance = Instance {
        service: "notifications",
        name: "notifications",
        region: args.region.as_str(),
    };
    let (listeners, shutdown) = args.service.listen.start(instance).await?;
    serve(*args, listeners, shutdown).await
}
