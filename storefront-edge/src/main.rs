//! `storefront-edge`: one edge of one region.

/// Faster than the system's allocator with many threads.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<()> {
    storefront_edge::program::main()
}
