//! Finds out whether the provider is down, and when it is back.
//!
//! A failed payment only raises the suspicion, and probes decide. So an idle shop sends no request, and a
//! region that gets no shoppers any more still recovers.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{Notify, watch},
    time::sleep,
};

use crate::messages::PaymentError;

const PROBE_INTERVAL: Duration = Duration::from_secs(3);

/// Failed probes in a row.
const DOWN_AFTER: u32 = 3;

/// Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Outage {
    suspicion: Arc<Notify>,
    reason: watch::Sender<Option<String>>,
}

impl Outage {
    pub(crate) fn suspect(&self) {
        self.suspicion.notify_one();
    }

    pub(crate) fn reason(&self) -> Option<String> {
        self.reason.borrow().clone()
    }

    /// Never returns.
    pub(crate) async fn follow<F: Future<Output = Result<(), PaymentError>>>(
        &self,
        probe: impl Fn() -> F,
    ) {
        loop {
            self.suspicion.notified().await;
            for failures in 1.. {
                sleep(PROBE_INTERVAL).await;
                match probe().await {
                    Ok(()) | Err(PaymentError::Busy(_)) => break,
                    Err(_) if failures < DOWN_AFTER => {}
                    Err(error) => drop(self.reason.send_replace(Some(error.to_string()))),
                }
            }
            self.reason.send_replace(None);
        }
    }
}
