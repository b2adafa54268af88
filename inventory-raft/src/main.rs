//! `inventory-raft`: one node of the inventory cluster.

/// The ledger makes and drops many small values on every core; glibc's allocator took a quarter of
/// a loaded leader's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<()> {
    inventory_raft::program::main()
}
