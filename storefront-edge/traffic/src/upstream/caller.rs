//! The client and the priority of an upstream request.

use crate::limits::Client;

/// The origin of a request to a service. It belongs to the task, because such requests pass through
/// the cache and many functions.
#[derive(Clone, Copy, Debug, Default)]
pub struct Caller {
    /// Clients share the permits at an instance. The edge itself counts as one.
    pub(super) client: u128,
    /// The page can do without the answer. So the request asks only one instance, never waits for a
    /// permit, takes none from others, and says nothing about the instance.
    pub(super) is_optional: bool,
}

tokio::task_local! {
    static CALLER: Caller;
}

impl Caller {
    pub(super) fn current() -> Self {
        CALLER.try_with(|caller| *caller).unwrap_or_default()
    }

    /// Sends all requests of `work` for this client.
    pub fn run_as<F: Future>(client: Option<Client>, work: F) -> impl Future<Output = F::Output> {
        let caller = Self {
            client: client.map_or(0, |client| client.0),
            is_optional: false,
        };
        CALLER.scope(caller, work)
    }

    /// Sends all requests of `work` for a part that a page can do without.
    pub fn optionally<F: Future>(work: F) -> impl Future<Output = F::Output> {
        let caller = Self {
            is_optional: true,
            ..Self::current()
        };
        CALLER.scope(caller, work)
    }
}
