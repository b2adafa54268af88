//! `accounts`: sign-in, sessions and profiles of shoppers.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<()> {
    accounts::program::main()
}
