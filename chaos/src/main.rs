//! `chaos`: injects faults into a topology, and checks that no unit was oversold and no order was
//! lost.

use std::process::ExitCode;

fn main() -> ExitCode {
    chaos::program::main()
}
