//! `inventory-raft`: one node of the inventory cluster.

use storefront_allocator as _;

fn main() -> anyhow::Result<()> {
    inventory_raft::program::main()
}
