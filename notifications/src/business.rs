//! The business behind the shop, as `orders` has it.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use orders_api::PublicBusiness;
use texts::country::Profile;
use tokio::sync::Mutex;

use crate::orders::Orders;

/// A change counts after this time.
const CACHE_TTL: Duration = Duration::from_secs(2);

/// Callers wait for each attempt, so an `orders` that hangs is asked less often.
const RETRY: Duration = Duration::from_secs(10);

struct Known {
    business: Result<PublicBusiness, String>,
    until: Instant,
}

/// Remembers the last answer of `orders`. Cheap to clone.
#[derive(Clone)]
pub(crate) struct CurrentBusiness {
    orders: Orders,
    known: Arc<Mutex<Known>>,
}

impl CurrentBusiness {
    pub(crate) fn new(orders: Orders) -> Self {
        let known = Known {
            business: Err(String::new()),
            until: Instant::now(),
        };
        Self {
            orders,
            known: Arc::new(Mutex::new(known)),
        }
    }

    pub(crate) async fn country(&self) -> Option<&'static Profile> {
        self.get().await.ok()?.profile()
    }

    /// The business as of some seconds ago. Fails only until `orders` has answered once.
    pub(crate) async fn get(&self) -> Result<PublicBusiness, String> {
        let mut known = self.known.lock().await;
        if known.until <= Instant::now() {
            let asked = Instant::now();
            let read = self.orders.business().await;
            let pause = match read.is_err() && asked.elapsed() > CACHE_TTL {
                true => RETRY,
                false => CACHE_TTL,
            };
            if read.is_ok() || known.business.is_err() {
                known.business = read;
            }
            known.until = Instant::now() + pause;
        }
        known.business.clone()
    }
}
