//! Leader-only jobs. The catalog that holds the lease for the search index is the leader.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering::Relaxed},
};

use crate::wakeups::Wakeups;

/// Whether this catalog is the leader. Clones share the flag.
#[derive(Clone, Default)]
pub struct Leadership {
    is_leader: Arc<AtomicBool>,
    wakeups: Wakeups,
}

impl Leadership {
    pub fn set(&self, is_leader: bool) {
        self.is_leader.store(is_leader, Relaxed);
        self.wakeups.publish(None);
    }

    pub fn is_leader(&self) -> bool {
        self.is_leader.load(Relaxed)
    }

    pub fn wakeups(&self) -> &Wakeups {
        &self.wakeups
    }

    /// Runs `work` on the leader, and skips it on the others.
    pub async fn if_leader<T: Default, E>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        if self.is_leader() {
            work.await
        } else {
            Ok(T::default())
        }
    }
}
