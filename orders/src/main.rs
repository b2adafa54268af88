//! The program `orders`: runs the service, or a single command for operators.

use std::process::ExitCode;

/// Checkouts allocate and free many small values on every core. mimalloc is designed for this.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<ExitCode> {
    orders::program::main()
}
