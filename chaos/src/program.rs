//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use clap::CommandFactory;
use storefront_service::end_with_closed_output;

use crate::cli;

/// The command line, for manual pages and completions.
pub fn command() -> clap::Command {
    cli::Cli::command()
}

#[tokio::main]
pub async fn main() -> ExitCode {
    end_with_closed_output();
    command_line::parse::<cli::Cli>()
        .run()
        .await
        .unwrap_or_else(|error| {
            eprintln!("error: {}", command_line::explain(&error));
            ExitCode::FAILURE
        })
}
