//! `accounts`: sign-in, sessions and profiles of shoppers.

use storefront_allocator as _;

fn main() -> anyhow::Result<std::process::ExitCode> {
    accounts::program::main()
}
