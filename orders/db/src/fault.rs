//! Fault points, at which a test can crash the process.
//!
//! They work only in builds with debug assertions, and only if the environment variable
//! `ORDERS_FAULT` names the point.

use std::sync::LazyLock;

/// The name of the fault point, such as `after-confirm`.
static ARMED: LazyLock<Option<String>> = LazyLock::new(|| {
    if cfg!(debug_assertions) {
        std::env::var("ORDERS_FAULT").ok()
    } else {
        None
    }
});

/// With `ORDERS_FAULT=after-confirm`, aborts the process after the effect `confirm`. Call this
/// after each side effect.
pub fn after(effect: &str) {
    if ARMED
        .as_deref()
        .and_then(|point| point.strip_prefix("after-"))
        == Some(effect)
    {
        tracing::error!(effect, "ORDERS_FAULT aborts the process");
        std::process::abort();
    }
}
