//! Checkouts. Each call returns `None` while the leader or a member runs a release before command set 5.

use storefront_types::{CallContext, ReservationId};
use uuid::Uuid;

use super::{Called, InventoryClient};
use crate::{Checkout, CheckoutBatch, CheckoutLookup, CheckoutOutcome, Consistency, paths};

impl InventoryClient {
    /// Returns one outcome for each attempt.
    pub async fn checkouts(
        &self,
        context: &CallContext,
        checkouts: Vec<Checkout>,
    ) -> Called<Option<Vec<CheckoutOutcome>>> {
        self.may_sell().await?;
        let batch = CheckoutBatch { checkouts };
        self.post_if_known(context, paths::CHECKOUTS, &batch).await
    }

    /// The key's result, or else the cart's sale, its close or its last hold.
    pub async fn look_up_checkout(
        &self,
        context: &CallContext,
        lookup: &CheckoutLookup,
    ) -> Called<Option<CheckoutOutcome>> {
        let is_local = lookup.consistency == Consistency::Local;
        if is_local {
            self.return_to_first(context);
        }
        self.post_to_any(context, paths::CHECKOUT_LOOKUP, lookup, is_local)
            .await
    }

    /// Asks the leader whether all members know command set 5.
    pub async fn knows_checkouts(&self, context: &CallContext) -> Called<bool> {
        let no_cart = ReservationId::new(Uuid::nil());
        let lookup = CheckoutLookup::new(no_cart, Vec::new(), Consistency::Linearizable);
        Ok(self.look_up_checkout(context, &lookup).await?.is_some())
    }
}
