//! `fault-proxy`: forwards connections between processes, and injects network faults.

fn main() -> anyhow::Result<()> {
    fault_proxy::program::main()
}
