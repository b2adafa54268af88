//! The program `orders`: runs the service, or a single command for operators.

use std::process::ExitCode;

use storefront_allocator as _;

fn main() -> anyhow::Result<ExitCode> {
    orders::program::main()
}
