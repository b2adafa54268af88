//! An instance far from PostgreSQL's primary leaves deliveries to a nearer one. It does not pause as
//! other jobs do, because the nearer one may be down, and shoppers wait for their confirmations.

use std::time::Duration;

use tokio::sync::watch;

/// An idle instance looks for deliveries at least twice in this time.
const HEAD_START: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(crate) struct Distance(pub(crate) watch::Receiver<bool>);

impl Distance {
    /// How long a delivery must be due before this instance takes it. `None` beside the primary.
    pub(crate) fn head_start(&self) -> Option<Duration> {
        self.0.borrow().then_some(HEAD_START)
    }
}
