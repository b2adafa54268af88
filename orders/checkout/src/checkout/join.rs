//! Sign-in: the guest's cart becomes the account's cart.

use storefront_types::Sku;
use tokio::time::timeout;

use super::{
    checkouts::{Checkouts, Found},
    own_units::LEADER_TIMEOUT,
    purchase::{Closed, Holds, close_cart, release_hold},
};
use crate::cart::{CartError, CartRecord, Owner};

/// Older carts that wait to join the live one. With more, the guest's cart stays with the guest.
const MAX_PARKED: usize = 4;

impl Checkouts {
    /// Gives the guest's cart to an account. Safe to repeat.
    pub async fn take_over(&self, guest: &Owner, account: &Owner) -> Result<(), CartError> {
        let mut of_guest = self.carts.clone();
        // The guest may have another home region than the account, which is no failover.
        of_guest.shopper_asked_at = None;
        let mut new = of_guest.load(guest).await?.record;
        if new.is_undecided() {
            match self.release_foreign(account, &new).await {
                Ok(()) => new = self.settle_undecided(guest, new).await,
                Err(error) => {
                    tracing::warn!(%error, cart = %new.id, "a guest's cart moves with its unfinished checkout")
                }
            }
        }
        if !new.lines.is_empty() {
            let taken = self.carts.change(account, |cart| {
                let has_room = cart.parked.len() < MAX_PARKED;
                if has_room {
                    cart.take_over(&new, of_guest.has_seen(guest, &new));
                }
                Ok(has_room)
            });
            let (cart, has_room) = taken.await?;
            if !has_room {
                return Ok(());
            }
            // Otherwise, a crash of Redis in the next half second would lose lines of any age.
            self.carts.save_now(account, &cart).await?;
            // A crash before this leaves two copies with one id, and the inventory sells each id
            // once.
            let given = of_guest.change(guest, |cart| {
                cart.give_away(&new);
                Ok(())
            });
            given.await?;
        }
        let cart = self.carts.load(account).await?.record;
        self.join_parked(account, cart).await;
        Ok(())
    }

    /// Releases a hold whose order the account could not see, because it has another contact. The
    /// shopper confirms again, and then owns the order.
    async fn release_foreign(&self, account: &Owner, cart: &CartRecord) -> anyhow::Result<()> {
        let attempts = timeout(LEADER_TIMEOUT, self.attempts(cart.id)).await??;
        if let Some(held) = &attempts.held
            && !self
                .orders
                .owns(account.shopper, held.shopper, held.contact.as_ref())
                .await?
        {
            release_hold(&self.services, attempts.id()).await?;
        }
        Ok(())
    }

    /// Adds the lines of the account's older carts to the live one. If that is not possible now, a
    /// later look at the cart does it.
    pub(crate) async fn join_parked(&self, owner: &Owner, mut cart: CartRecord) -> CartRecord {
        for parked in cart.parked.clone() {
            let closed = close_cart(&self.services, parked.id, Holds::Release).await;
            // PostgreSQL also knows sales that the inventory has forgotten.
            let sold: Vec<(Sku, u32)> = match (closed, self.find(owner, parked.id).await) {
                (
                    Ok(Closed::Unsold { .. } | Closed::Sold),
                    Found::Recorded(order) | Found::Accepted(order),
                ) => order
                    .lines
                    .into_iter()
                    .map(|line| (line.sku, line.quantity))
                    .collect(),
                (Ok(Closed::Unsold { .. }), Found::Nothing) => Vec::new(),
                // A checkout may be running, or a service does not answer.
                (closed, _) => {
                    tracing::info!(?closed, cart = %parked.id, "an older cart joins the live one later");
                    continue;
                }
            };
            let joined = self.carts.change(owner, |cart| {
                cart.join_parked(parked.id, &sold, self.carts.clock.moment());
                Ok(())
            });
            match joined.await {
                Ok((joined, ())) => cart = joined,
                Err(error) => {
                    tracing::info!(%error, cart = %parked.id, "an older cart joins the live one later")
                }
            }
        }
        cart
    }
}
