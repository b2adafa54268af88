//! A request without `cart_id` means the cart that the shopper saw last. After a failover or a restart
//! of Redis, this copy may lack that cart, although an earlier attempt has bought it.

use orders_api::CheckoutRequest;
use orders_records::AcceptedOrder;
use storefront_types::{IdempotencyKey, OrderId};

use super::{
    checkouts::{Bought, Checkouts, Found, NotBought, ids},
    hold::has_details,
    run::Outcome,
};
use crate::cart::{CartRecord, Names, Owner, created_at_ms};

/// A client repeats a request, or pays, within this time.
const RETRIED_WITHIN_MS: i64 = 30 * 60 * 1_000;

/// The clocks that make ids may differ by this much.
const SKEW_MS: i64 = 5_000;

#[derive(Clone, Copy, Debug)]
pub(super) enum LostCart {
    /// A hold or an order has the request's key.
    Found(OrderId),
    /// Only the home region can tell.
    Possible,
    None,
}

impl Checkouts {
    /// A lost cart is younger than its guest.
    fn lost_since_ms(&self, owner: &Owner) -> i64 {
        let guest = Some(owner.shopper.uuid()).filter(|id| id.get_timestamp().is_some());
        let oldest = self.carts.clock.now_ms() - RETRIED_WITHIN_MS;
        guest.map_or(0, created_at_ms).max(oldest)
    }

    pub(super) fn may_mean_lost_cart(
        &self,
        owner: &Owner,
        names: Names<'_>,
        cart: &CartRecord,
    ) -> bool {
        (names.key.is_some() || names.quote.is_some())
            && cart.known_cart(names).is_none()
            && self
                .carts
                .may_lack_checkout(owner, cart, self.lost_since_ms(owner))
    }

    pub(super) async fn find_lost_cart(
        &self,
        owner: &Owner,
        names: Names<'_>,
        cart: &CartRecord,
    ) -> Result<LostCart, NotBought> {
        let is_away = cart.is_away_unseen();
        if is_away && (self.follows_attempt || cart.lines.is_empty()) {
            return Ok(LostCart::Possible);
        }
        let own = async {
            match is_away {
                true => self.find_and_settle(owner, cart.id).await.0,
                false => Found::Nothing,
            }
        };
        match tokio::join!(self.cart_with_key(owner, names, cart), own) {
            // The usual path continues the hold of this copy's own cart.
            (Ok(Some(id)), _) if !ids(cart.id).contains(&id) => Ok(LostCart::Found(id)),
            (_, Found::Recorded(_) | Found::Accepted(_)) => Ok(LostCart::Possible),
            (Err(_), _) | (_, Found::Unknown) => Err(NotBought::Unknown),
            (Ok(_), Found::Held | Found::Nothing) => Ok(LostCart::None),
        }
    }

    /// Asks the inventory first, which lists an order until PostgreSQL has it.
    async fn cart_with_key(
        &self,
        owner: &Owner,
        names: Names<'_>,
        cart: &CartRecord,
    ) -> Result<Option<OrderId>, NotBought> {
        let Some(key) = names.key else {
            return Ok(None);
        };
        let open = self.open_with_key(owner, key, cart).await?;
        // A cart that the shopper has not seen is refused, and that looks for recorded orders.
        if open.is_some() || !self.carts.has_seen(owner, cart) {
            return Ok(open);
        }
        let recorded = self.orders.find_by_key(key, owner.shopper).await;
        // The shop sells without PostgreSQL too.
        Ok(recorded.ok().flatten().map(|order| order.id))
    }

    async fn open_with_key(
        &self,
        owner: &Owner,
        key: &IdempotencyKey,
        cart: &CartRecord,
    ) -> Result<Option<OrderId>, NotBought> {
        let since_ms = (self.lost_since_ms(owner) - SKEW_MS).unsigned_abs();
        let open = self
            .services
            .inventory
            .open_reservations(&self.services.context, since_ms);
        let open = match open.await {
            Ok(Some(open)) => open,
            // Otherwise, such a client could buy nothing during a long outage.
            Ok(None) if self.carts.has_seen(owner, cart) => return Ok(None),
            Ok(None) | Err(_) => return Err(NotBought::Unknown),
        };
        let is_own = |order: AcceptedOrder| {
            order.shopper == owner.shopper && order.key.as_ref() == Some(key)
        };
        let own = open
            .iter()
            .find(|open| AcceptedOrder::of(open).is_some_and(is_own));
        Ok(own.map(|own| OrderId::new(own.id.uuid())))
    }

    /// Keeps an attempt that still waits in a paused instance from buying the shopper's next cart.
    pub(super) async fn bind(&self, owner: &Owner, names: Names<'_>, bought: Bought) -> Bought {
        let (Bought::Placed(order) | Bought::Accepted(order)) = &bought;
        let bound = self.carts.change(owner, |cart| {
            cart.bind(names, order.id);
            Ok(())
        });
        if let Err(error) = bound.await {
            tracing::warn!(%error, order = %order.id, "a cart lacks the key of an order");
        }
        bought
    }

    /// Continues the purchase that the earlier attempt began.
    pub(super) async fn finish_lost(
        &mut self,
        owner: &Owner,
        request: &CheckoutRequest,
        id: OrderId,
    ) -> Outcome {
        let earlier = self.attempts(id).await.map_err(|_| NotBought::Unknown)?;
        let Some(held) = &earlier.held else {
            return self
                .bought_before(owner, id)
                .await
                .ok_or(NotBought::Unknown);
        };
        if !has_details(request, held) || self.quotes.has_blocked_card(&held.priced).await {
            return Err(NotBought::GivenUp);
        }
        let result = self.purchase(owner, &earlier, held).await;
        self.finish(owner, request, (id, &[]), result).await
    }
}
