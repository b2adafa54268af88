//! `accounts`: sign-in, sessions and profiles of shoppers.

use storefront_allocator as _;

fn main() -> anyhow::Result<()> {
    accounts::program::main()
}
