//! `inventoryctl` manages an inventory cluster.

use std::process::ExitCode;

fn main() -> ExitCode {
    inventoryctl::program::main()
}
