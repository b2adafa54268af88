//! Runs blocking calls side by side.

use std::thread;

/// Asks all at once, because each machine that is down costs a timeout.
pub(crate) fn ask_all<T: Sync, R: Send>(all: &[T], ask: impl Fn(&T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let asked = Vec::from_iter(all.iter().map(|one| scope.spawn(|| ask(one))));
        let answers = asked.into_iter().map(|thread| thread.join());
        answers.map(rethrow).collect()
    })
}

pub(crate) fn both<A: Send, B>(
    one: impl FnOnce() -> A + Send,
    other: impl FnOnce() -> B,
) -> (A, B) {
    thread::scope(|scope| {
        let one = scope.spawn(one);
        let other = other();
        (rethrow(one.join()), other)
    })
}

/// Passes on the panic of a thread.
pub(crate) fn rethrow<T>(joined: thread::Result<T>) -> T {
    joined.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
