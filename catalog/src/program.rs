//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use anyhow::anyhow;
use storefront_service::{Instance, end_with_closed_output};

use crate::{Command, Config, run_tool, serve};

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
                service: "catalog",
                name: "catalog",
                region: &args.region,
            };
            let (listeners, shutdown) = args.service.listen.start(instance).await?;
            serve(*args, listeners, shutdown).await?;
            Ok(ExitCode::SUCCESS)
        }
        tool => Ok(ExitCode::from(run_tool(tool).await?)),
    }
}
