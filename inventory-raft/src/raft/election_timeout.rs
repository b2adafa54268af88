//! Translates `--election-ms` into openraft's settings.
//!
//! A follower starts an election when the leader's lease has ended, and a random timeout after it.
//! openraft's lease is as long as the longest timeout. So a leader is replaced after lease +
//! shortest timeout at the earliest, and lease + longest timeout at the latest.

use std::time::Duration;

/// The shortest timeout, in percent of `--election-ms`. The rest is the lease, so a leader is
/// replaced after 1 to 1.3 times `--election-ms`.
///
/// Two followers split the votes if their timeouts end within one message delay. A wider range of timeouts
/// would split fewer votes, but delay every election.
const SHORTEST_TIMEOUT_PERCENT: u32 = 35;

/// The shortest and longest election timeout for openraft.
pub(super) fn election_timeouts(after: Duration) -> (Duration, Duration) {
    let shortest = after * SHORTEST_TIMEOUT_PERCENT / 100;
    (shortest, after.saturating_sub(shortest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_replaced_after_one_to_one_point_three_times_the_setting() {
        let (shortest, longest) = election_timeouts(Duration::from_millis(400));
        assert_eq!(shortest.as_millis(), 140);
        assert_eq!(longest.as_millis(), 260);
        let lease = longest;
        assert_eq!(lease + shortest, Duration::from_millis(400));
        assert_eq!(lease + longest, Duration::from_millis(520));
    }
}
