//! The program `catalog`: serves, imports, exports and generates products.

use std::process::ExitCode;

use storefront_allocator as _;

fn main() -> anyhow::Result<ExitCode> {
    catalog::program::main()
}
