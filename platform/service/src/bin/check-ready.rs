//! `check-ready`: returns 0 if the service in this container is ready.

use std::process::ExitCode;

fn main() -> ExitCode {
    storefront_service::check_ready::main()
}
