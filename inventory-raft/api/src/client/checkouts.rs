//! Checkouts. Their routes answer `404` while a member is too old, which is [`ClientError::Outdated`].

use storefront_types::{CallContext, ReservationId};
use uuid::Uuid;

use super::{Called, ClientError, InventoryClient};
use crate::{Checkout, CheckoutBatch, CheckoutLookup, CheckoutOutcome, Consistency, paths};

impl InventoryClient {
    /// Returns one outcome for each attempt.
    pub async fn checkouts(
        &self,
        context: &CallContext,
        checkouts: Vec<Checkout>,
    ) -> Called<Vec<CheckoutOutcome>> {
        self.may_sell().await?;
        let batch = CheckoutBatch { checkouts };
        let outcomes = self.post_to_any(context, paths::CHECKOUTS, &batch, false);
        outcomes.await?.ok_or(ClientError::Outdated)
    }

    /// The key's result, or else the cart's sale, its close or its last hold.
    pub async fn look_up_checkout(
        &self,
        context: &CallContext,
        lookup: &CheckoutLookup,
    ) -> Called<CheckoutOutcome> {
        let is_local = lookup.consistency == Consistency::Local;
        if is_local {
            self.return_to_first(context);
        }
        let outcome = self.post_to_any(context, paths::CHECKOUT_LOOKUP, lookup, is_local);
        outcome.await?.ok_or(ClientError::Outdated)
    }

    /// Asks the leader whether the cluster knows all commands that this client sends.
    pub async fn check_version(&self, context: &CallContext) -> Called<()> {
        let no_cart = ReservationId::new(Uuid::nil());
        let lookup = CheckoutLookup::new(no_cart, Vec::new(), Consistency::Linearizable);
        self.look_up_checkout(context, &lookup).await.map(drop)
    }
}
