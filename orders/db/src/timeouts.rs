//! Lets tests stretch the timeouts for PostgreSQL and Redis, which assume an optimised build with
//! its own CPUs. `ORDERS_TIMEOUT_SCALE` works only in builds with debug assertions.

use std::{env, sync::LazyLock, time::Duration};

static SCALE: LazyLock<u8> = LazyLock::new(|| {
    let text = env::var("ORDERS_TIMEOUT_SCALE")
        .ok()
        .filter(|_| cfg!(debug_assertions));
    text.and_then(|text| text.parse().ok()).unwrap_or(1).max(1)
});

pub fn scaled(timeout: Duration) -> Duration {
    timeout * u32::from(*SCALE)
}
