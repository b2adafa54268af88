//! `storefront-edge`: one edge of one region.

use storefront_allocator as _;

fn main() -> anyhow::Result<()> {
    storefront_edge::program::main()
}
