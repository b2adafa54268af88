//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use clap::CommandFactory;
use inventory_api::AdminError;
use storefront_service::end_with_closed_output;

use crate::{cli, output};

/// The command line, for manual pages and completions.
pub fn command() -> clap::Command {
    cli::Cli::command()
}

#[tokio::main(flavor = "current_thread")]
pub async fn main() -> ExitCode {
    end_with_closed_output();
    match cli::run(command_line::parse::<cli::Cli>()).await {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("inventoryctl: {}", command_line::explain(&error));
            let unreachable = matches!(
                error.downcast_ref(),
                Some(AdminError::Unreachable { .. } | AdminError::NoNode(_))
            );
            ExitCode::from(if unreachable {
                output::UNREACHABLE
            } else {
                output::FAILED
            })
        }
    }
}
