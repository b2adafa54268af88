//! When the writer makes changes searchable. Pure.
//!
//! Each commit writes a segment that is merged later, and makes the edges drop their lists. So the
//! products of an import share few commits.

use std::time::Duration;

/// From this number of products, changes wait for further ones.
const BULK: usize = 1_000;

/// An import has ended if no product has changed for this time.
const IMPORT_IDLE_AFTER: Duration = Duration::from_secs(1);

/// Longest wait of a change during an import, also of one that staff make beside it.
pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(5);

/// Products of one commit during an import or a new build. More would need disk space for
/// uncompressed copies.
pub(super) const MAX_PENDING: usize = 500_000;

/// `pending`: the products that have changed since the last commit.
pub(super) fn is_due(pending: usize, since_commit: Duration, since_change: Duration) -> bool {
    match pending {
        0 => false,
        BULK..MAX_PENDING => since_change >= IMPORT_IDLE_AFTER || since_commit >= LONGEST_WAIT,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_products_of_a_running_import_wait() {
        for (case, pending, since_commit_ms, since_change_ms, expected) in [
            ("no change", 0, 60_000, 60_000, false),
            ("a new price", 2, 0, 0, true),
            ("the start of an import", 1_000, 60_000, 0, true),
            ("the writer is ahead of an import", 1_000, 400, 300, false),
            ("a long import", 12_000, 5_000, 0, true),
            ("the end of an import", 1_000, 1_400, 1_000, true),
            ("a full buffer", 500_000, 0, 0, true),
        ] {
            let [commit, change] = [since_commit_ms, since_change_ms].map(Duration::from_millis);
            assert_eq!(is_due(pending, commit, change), expected, "{case}");
        }
    }
}
