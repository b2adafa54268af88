//! Tests against the real servers.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod nightly {
    mod standby;
}
