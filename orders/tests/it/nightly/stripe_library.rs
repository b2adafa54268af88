//! The test provider with Stripe's own library for Python.

use std::process::Command;

use test_support::tools::{from_pypi, succeed};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stripe_library");

#[test]
fn stripes_library_understands_the_test_provider() {
    let library = from_pypi(&["-r", &format!("{FOLDER}/requirements.txt")]);
    let mut python = Command::new("python3");
    python
        .args(["-B", "-m", "unittest", "-v"])
        .current_dir(FOLDER);
    python.env("PYTHONPATH", library.path());
    succeed(python.env("ORDERS", env!("CARGO_BIN_EXE_orders")));
}
