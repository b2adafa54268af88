//! Polling with a deadline, for what [`crate::settle`] cannot bring about.

use std::{
    cell::RefCell,
    fmt::Debug,
    time::{Duration, Instant},
};

/// Far longer than an awaited event takes on a busy machine, so only a failing test waits this long.
const DEADLINE: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(25);

tokio::task_local! {
    static LAST_SEEN: RefCell<String>;
}

/// Notes a value for the message of a wait that fails. The kit's HTTP client notes each response.
pub fn saw<T: Debug>(value: T) -> T {
    let _ = LAST_SEEN.try_with(|seen| seen.replace(format!("; last saw {value:?}")));
    value
}

/// Polls until `ask` returns a value. Otherwise fails with what it last [`saw`].
pub async fn eventually<T>(what: &str, ask: impl AsyncFnMut() -> Option<T>) -> T {
    eventually_within(DEADLINE, what, ask).await
}

/// Like [`eventually`], for a condition.
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    eventually(what, async || holds().await.then_some(())).await;
}

/// For an event that takes longer, or that has to come before a timer would cause it anyway.
pub async fn eventually_within<T>(
    deadline: Duration,
    what: &str,
    mut ask: impl AsyncFnMut() -> Option<T>,
) -> T {
    let began = Instant::now();
    let polling = async {
        loop {
            if let Some(answer) = ask().await {
                return answer;
            }
            assert_in_time(began + deadline, what);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    LAST_SEEN.scope(RefCell::default(), Box::pin(polling)).await
}

/// Like [`eventually`], without a runtime.
pub fn eventually_blocking<T>(what: &str, mut ask: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    LAST_SEEN.sync_scope(RefCell::default(), || {
        loop {
            if let Some(answer) = ask() {
                return answer;
            }
            assert_in_time(began + DEADLINE, what);
            std::thread::sleep(POLL_INTERVAL);
        }
    })
}

fn assert_in_time(deadline: Instant, what: &str) {
    assert!(
        Instant::now() < deadline,
        "not in time: {what}{}",
        LAST_SEEN.with(RefCell::take)
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[should_panic(expected = "not in time: five units; last saw 4")]
    async fn a_failed_wait_says_what_it_last_saw() {
        let has_five = async || (saw(4) == 5).then_some(());
        eventually_within(Duration::ZERO, "five units", has_five).await;
    }
}
