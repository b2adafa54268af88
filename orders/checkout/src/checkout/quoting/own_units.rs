//! Stock as one cart sees it: what the cart holds is available to that cart.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_api::{CheckoutDecision, ClientError, Consistency, Stock};
use storefront_types::{CallContext, Sku};

use crate::ports::Inventory;

/// Longest wait for the nearest node. Without an answer, the purchase decides.
pub(crate) const LOCAL_TIMEOUT: Duration = Duration::from_millis(300);

/// Longest wait of a cart for the inventory's leader. A new connection to another continent takes
/// half a second.
pub(crate) const LEADER_TIMEOUT: Duration = Duration::from_secs(1);

/// The goods, uses of discounts and money of gift cards that a cart holds. `None` before its first
/// checkout.
#[derive(Clone, Debug, Default)]
pub struct OwnUnits(Option<Arc<Hold>>);

/// What one request has learned from the inventory.
#[derive(Debug)]
struct Hold {
    /// `Local` if the nearest node knows the hold.
    consistency: Consistency,
    units: BTreeMap<Sku, u64>,
    /// A request prices its cart up to three times, and the leader can be far.
    stocks: Mutex<BTreeMap<Sku, Stock>>,
}

impl Hold {
    fn stocks(&self) -> MutexGuard<'_, BTreeMap<Sku, Stock>> {
        self.stocks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl OwnUnits {
    pub(crate) fn new(known: &CheckoutDecision, consistency: Consistency) -> Self {
        let units = match known {
            CheckoutDecision::Found(hold) if hold.is_held() => hold.units.iter().cloned().collect(),
            _ => BTreeMap::new(),
        };
        Self(Some(Arc::new(Hold {
            consistency,
            units,
            stocks: Mutex::default(),
        })))
    }

    fn consistency(&self) -> Consistency {
        self.0
            .as_ref()
            .map_or(Consistency::Local, |hold| hold.consistency)
    }

    pub(crate) fn timeout(&self) -> Duration {
        match self.consistency() {
            Consistency::Linearizable => LEADER_TIMEOUT,
            Consistency::Local => LOCAL_TIMEOUT,
        }
    }

    /// Asks the leader if the nearest node does not know yet that the hold has begun or ended.
    pub async fn stock(
        &self,
        inventory: &dyn Inventory,
        context: &CallContext,
        sku: &Sku,
    ) -> Result<Stock, ClientError> {
        let hold = self.0.as_deref();
        if let Some(known) = hold.and_then(|hold| hold.stocks().get(sku).cloned()) {
            return Ok(known);
        }
        let stock = inventory
            .stock(context, sku, self.consistency(), self.timeout())
            .await?;
        let stock = stock.unwrap_or_else(|| Stock::none(sku.clone()));
        if let Some(hold) = hold {
            hold.stocks().insert(sku.clone(), stock.clone());
        }
        Ok(stock)
    }

    /// Like [`Self::stock`], but also asks the leader if the nearest node is slow or lacks the SKU.
    pub(crate) async fn known_stock(
        &self,
        inventory: &dyn Inventory,
        context: &CallContext,
        sku: &Sku,
    ) -> Result<Stock, ClientError> {
        let first = self.stock(inventory, context, sku).await;
        let is_known = matches!(&first, Ok(stock) if !stock.locations.is_empty());
        if is_known || self.consistency() == Consistency::Linearizable {
            return first;
        }
        let at_leader = inventory.stock(context, sku, Consistency::Linearizable, LEADER_TIMEOUT);
        Ok(at_leader.await?.unwrap_or_else(|| Stock::none(sku.clone())))
    }

    pub fn available(&self, stock: &Stock) -> u64 {
        stock.available() + self.held(&stock.sku)
    }

    /// Those of the `wanted` units that the shop does not have yet.
    pub(crate) fn backordered(&self, stock: &Stock, wanted: u32) -> u32 {
        let taken = stock.locations.iter().map(|at| at.reserved + at.missing);
        let free = (stock.on_hand() + self.held(&stock.sku)).saturating_sub(taken.sum());
        wanted.saturating_sub(u32::try_from(free).unwrap_or(u32::MAX))
    }

    fn held(&self, sku: &Sku) -> u64 {
        let held = self.0.as_ref().and_then(|hold| hold.units.get(sku));
        held.copied().unwrap_or(0)
    }
}
