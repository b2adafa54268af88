//! `cargo deploy`.

use std::process::ExitCode;

fn main() -> ExitCode {
    match deploy::run(command_line::parse()) {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("error: {}", command_line::explain(&error));
            ExitCode::FAILURE
        }
    }
}
