//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use anyhow::anyhow;
use storefront_service::{Instance, database::is_transient, end_with_closed_output};

use crate::{Command, Config, run_tool, serve};

/// The exit code of a command that can succeed when PostgreSQL answers again.
const NO_DATABASE: u8 = 3;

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
        tool => match run_tool(tool).await {
            Err(error) if is_outage(&error) => {
                let reason = command_line::explain(&error.context("PostgreSQL does not answer"));
                eprintln!("Error: {reason}");
                Ok(ExitCode::from(NO_DATABASE))
            }
            done => Ok(ExitCode::from(done?)),
        },
    }
}

fn is_outage(error: &anyhow::Error) -> bool {
    let mut causes = error.chain().filter_map(|cause| cause.downcast_ref());
    causes.any(is_transient)
}
