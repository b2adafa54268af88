//! Depends on what tests need, so that cargo chooses the same features with and without them.
//! Otherwise `cargo deploy up` and `cargo deploy test` would each compile all services.
//!
//! Nothing depends on this crate, so no program contains its dependencies.

use jsonschema as _;
use reqwest as _;
