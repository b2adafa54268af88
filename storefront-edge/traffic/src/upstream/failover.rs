//! Chooses the instances that get a request of the edge.

use http::StatusCode;
use storefront_failover::{Failure, HasStatus, Reached, Repeat};

use super::{Answer, Caller, Target, Upstream, UpstreamError};

impl HasStatus for Answer {
    fn status(&self) -> StatusCode {
        self.status
    }
}

impl Failure for UpstreamError {
    fn reached(&self) -> Reached {
        match self {
            Self::Broken { .. } | Self::NoInstance => Reached::Skipped,
            Self::Full { .. } => Reached::Overloaded,
            Self::Unreachable { .. } => Reached::Unsent,
            Self::NoAnswer { .. } => Reached::Unknown,
        }
    }
}

impl Upstream {
    /// `addresses` have the preferred one first. Those that failed recently come last.
    pub fn targets<'a>(&self, addresses: &[&'a str]) -> Vec<Target<'a>> {
        let health = |address: &str| self.health(address);
        let mut targets = Target::in_order(addresses.iter().copied(), health);
        if Caller::current().is_optional {
            targets.truncate(1);
        }
        targets
    }

    /// Calls `ask` for each address until there is an answer. Repeated requests have a budget.
    pub async fn first_answer<'a, T, F>(
        &self,
        addresses: &[&'a str],
        repeat: Repeat,
        ask: impl FnMut(Target<'a>) -> F,
    ) -> Result<T, UpstreamError>
    where
        T: HasStatus,
        F: Future<Output = Result<T, UpstreamError>>,
    {
        let may_repeat = || self.may_repeat("other instance");
        storefront_failover::first_answer(self.targets(addresses), repeat, ask, may_repeat)
            .await
            .unwrap_or(Err(UpstreamError::NoInstance))
    }
}
