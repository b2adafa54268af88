//! The program `catalog`: serves, imports, exports and generates products.

use std::process::ExitCode;

/// A response allocates many small values, and mimalloc is designed for this.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<ExitCode> {
    catalog::program::main()
}
