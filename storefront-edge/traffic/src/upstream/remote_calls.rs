//! Counts how many calls to other regions a request makes one after the other.

use std::cell::Cell;

tokio::task_local! {
    /// The length of the longest chain of calls that have ended.
    static CHAIN: Cell<u8>;
}

/// Returns the output of `work` and its count. Concurrent calls count once.
pub async fn count_remote_calls<F: Future>(work: F) -> (F::Output, u8) {
    let counted = async { (work.await, CHAIN.with(Cell::get)) };
    CHAIN.scope(Cell::new(0), counted).await
}

/// Counts when it is dropped.
pub(super) struct RemoteCall {
    position: u8,
}

impl RemoteCall {
    pub(super) fn begin() -> Option<Self> {
        let position = CHAIN.try_with(Cell::get).ok()?.saturating_add(1);
        Some(Self { position })
    }
}

impl Drop for RemoteCall {
    fn drop(&mut self) {
        let _ = CHAIN.try_with(|chain| chain.set(chain.get().max(self.position)));
    }
}
