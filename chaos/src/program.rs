//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use std::process::ExitCode;

use clap::{CommandFactory, Parser};
use storefront_service::end_with_closed_output;

use crate::cli;

/// The command line, for manual pages and completions.
pub fn command() -> clap::Command {
    cli::Cli::command()
}

#[tokio::main]
pub async fn main() -> ExitCode {
    end_with_closed_output();
    cli::Cli::parse().run().await.unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::FAILURE
    })
}
