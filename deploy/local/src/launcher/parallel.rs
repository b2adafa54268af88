//! Runs blocking calls side by side.

use std::thread;

/// Asks all at once, because each machine that is down costs a timeout.
pub(crate) fn ask_all<T: Sync, R: Send>(all: &[T], ask: impl Fn(&T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let asked = Vec::from_iter(all.iter().map(|one| scope.spawn(|| ask(one))));
        let answers = asked.into_iter().map(|thread| thread.join());
        answers
            .map(|answer| answer.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    })
}
