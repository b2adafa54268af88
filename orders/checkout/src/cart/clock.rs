//! The clock of carts.

use time::OffsetDateTime;

/// The time in seconds since 1970, as carts store it.
pub(crate) fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}
