//! `cargo deploy`.

use std::{env, process::ExitCode};

fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1);
    let first = arguments.next().unwrap_or_default();
    let done = match deploy::TOOLS.into_iter().find(|tool| first == *tool) {
        Some(tool) => deploy::run_tool(tool, arguments.collect()),
        None => deploy::run(command_line::parse()),
    };
    match done {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("error: {}", command_line::explain(&error));
            ExitCode::FAILURE
        }
    }
}
