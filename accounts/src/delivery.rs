//! The countries to which the shop delivers, as `orders` knows them.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use orders_api::{DeliveryAnswer, paths};
use storefront_failover::Peers;
use storefront_types::{CallContext, Country};

/// A merchant who changes the countries of a shipping method waits at most this long. There are
/// about 250 countries, so the map needs no other bound.
const RETENTION: Duration = Duration::from_secs(600);

pub(crate) struct DeliveryCountries {
    orders: Peers,
    known: Mutex<HashMap<Country, (bool, Instant)>>,
}

impl DeliveryCountries {
    pub(crate) fn new(orders: Peers) -> Self {
        Self {
            orders,
            known: Mutex::default(),
        }
    }

    /// Returns true if nobody knows, so that shoppers can sign in while `orders` is down.
    pub(crate) async fn include(&self, context: &CallContext, country: Country) -> bool {
        let known = self
            .known
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&country)
            .copied();
        if let Some((delivers, since)) = known
            && since.elapsed() < RETENTION
        {
            return delivers;
        }
        let path = paths::DELIVERS.replace("{country}", country.as_str());
        let answer = self.orders.get(context, &path).await;
        let delivers = answer
            .ok()
            .and_then(|answer| serde_json::from_slice::<DeliveryAnswer>(answer.body()).ok());
        match (delivers, known) {
            (Some(DeliveryAnswer { delivers }), _) => {
                self.known
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .insert(country, (delivers, Instant::now()));
                delivers
            }
            (None, Some((delivers, _))) => delivers,
            (None, None) => true,
        }
    }
}
