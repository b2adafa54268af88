//! The hold of a cart: the reservation that keeps its units while the shopper pays. Only the
//! inventory knows it, so every region finds the same one.

use std::time::Duration;

use inventory_api::{ClientError, Consistency, ReservationState};
use orders_api::CheckoutRequest;
use orders_records::AcceptedOrder;
use storefront_types::{IdempotencyKey, OrderId};
use tokio::time::{sleep, timeout};

use super::{
    checkouts::{CHECK_AFTER_S, Checkouts, ids},
    own_units::{LEADER_TIMEOUT, OwnUnits},
    purchase::{Attempts, release_hold, sale_of},
    quotes,
};
use crate::cart::{CartRecord, Owner, created_at_ms};

/// A follower learns of a commit at about the same time as the leader's client.
const CATCH_UP_LIMIT: Duration = Duration::from_millis(50);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(10);

/// Returns whether the shopper has removed nothing from the cart that the held order has.
fn covers(cart: &CartRecord, held: &AcceptedOrder) -> bool {
    let codes = cart.entered_codes();
    held.codes.iter().all(|code| codes.contains(code))
        && held.lines().all(|(held, _)| {
            cart.line_of(&held.sku)
                .is_some_and(|line| line.quantity >= held.quantity)
        })
}

/// Returns whether a request asks again for the held order.
pub(super) fn is_retry(
    (owner, key, request): (&Owner, Option<&IdempotencyKey>, &CheckoutRequest),
    cart: &CartRecord,
    held: &AcceptedOrder,
) -> bool {
    let names_its_price = match (&request.quote_id, key) {
        (Some(id), _) => *id == quotes::id_of(cart.id, &held.priced),
        (None, Some(key)) => Some(key) == held.key.as_ref(),
        (None, None) => {
            let mut units = held.units();
            units.sort();
            cart.units() == units
                && cart.entered_codes() == held.codes
                && cart.has_shown(&held.priced)
        }
    };
    names_its_price
        && covers(cart, held)
        && owner.shopper == held.shopper
        && has_details(request, held)
}

/// Returns whether a request has the address, billing details, contact and payment of the held order.
pub(super) fn has_details(request: &CheckoutRequest, held: &AcceptedOrder) -> bool {
    let CheckoutRequest {
        delivery_address,
        billing,
        cart_id: _,
        quote_id: _,
        contact,
        payment_method,
        way_to_pay,
    } = request;
    *delivery_address == held.address
        && *billing == held.priced.billing
        && *contact == held.contact
        && held
            .payment
            .as_ref()
            .is_some_and(|payment| payment.method == *payment_method)
        && way_to_pay.is_none_or(|way| way == held.priced.way_to_pay())
}

impl Checkouts {
    /// Asks the inventory how far the checkouts of a cart have come.
    pub(super) async fn attempts(&self, first: OrderId) -> Result<Attempts, ClientError> {
        self.read_attempts(first, Consistency::Linearizable).await
    }

    pub(super) async fn read_attempts(
        &self,
        first: OrderId,
        consistency: Consistency,
    ) -> Result<Attempts, ClientError> {
        let found = self.services.read(&ids(first), consistency).await?;
        let mut attempts = Attempts::none(first);
        // A checkout uses an id only after the one before it has ended.
        for (nth, reservation) in found.iter().enumerate() {
            let Some(reservation) = reservation else {
                continue;
            };
            if matches!(
                reservation.state,
                ReservationState::Released | ReservationState::Expired
            ) {
                attempts.ended = nth + 1;
                continue;
            }
            attempts.ended = nth;
            attempts.sold = sale_of(reservation);
            if reservation.state == ReservationState::Reserved {
                attempts.held = AcceptedOrder::of(reservation).map(Box::new);
            }
            return Ok(attempts);
        }
        // The inventory's next command may make it forget old ids. Then a concurrent attempt would
        // buy under one that this attempt skips.
        if self.carts.clock.now_ms() - created_at_ms(first.uuid()) > CHECK_AFTER_S * 1_000 {
            attempts.ended = 0;
        }
        Ok(attempts)
    }

    /// The attempts, if the nearest node knows that a payment is open or has ended without a sale.
    /// That is enough to show the cart. A purchase finds a later sale.
    pub(super) async fn unsold_attempts_nearby(&self, first: OrderId) -> Option<Attempts> {
        let known = self.read_attempts(first, Consistency::Local).await.ok()?;
        (known.sold.is_none() && (known.held.is_some() || known.ended > 0)).then_some(known)
    }

    /// Lets prices and stock count what the cart holds. They come from the nearest node, unless that
    /// knows another hold.
    pub(super) async fn credit(&mut self, cart: OrderId, attempts: &Attempts) {
        let agreement = async {
            while self
                .read_attempts(cart, Consistency::Local)
                .await
                .ok()?
                .progress()
                != attempts.progress()
            {
                sleep(CATCH_UP_PAUSE).await;
            }
            Some(Consistency::Local)
        };
        let consistency = timeout(CATCH_UP_LIMIT, agreement).await.ok().flatten();
        let units = attempts.held.iter().flat_map(|held| held.taken());
        self.quotes.own = OwnUnits::new(units, consistency.unwrap_or(Consistency::Linearizable));
    }

    /// Call this after each look at a cart and each change of it. Releases the hold if the shopper
    /// has removed a part of it, and otherwise makes it available to the cart. If the inventory does
    /// not answer, the next call does this, or the hold expires.
    pub(crate) async fn follow_hold(&mut self, owner: &Owner, cart: &CartRecord) {
        self.release_emptied(owner, cart).await;
        if cart.is_undecided() {
            Box::pin(self.release_unless(cart.id, |held| covers(cart, held))).await;
        }
    }

    /// Releases the hold of the shopper's former cart.
    pub(super) async fn release_emptied(&mut self, owner: &Owner, cart: &CartRecord) {
        if let Some(emptied) = cart.emptied
            && Box::pin(self.release_unless(emptied, |_| false)).await
        {
            let forget = self
                .carts
                .change(owner, |cart| Ok(cart.emptied.take_if(|id| *id == emptied)));
            // Otherwise, the next call asks the inventory once more.
            let _ = forget.await;
        }
    }

    /// Returns whether the inventory has answered.
    async fn release_unless(
        &mut self,
        cart: OrderId,
        stays: impl Fn(&AcceptedOrder) -> bool,
    ) -> bool {
        let followed = async {
            let mut attempts = match self.unsold_attempts_nearby(cart).await {
                Some(nearby) => nearby,
                None => timeout(LEADER_TIMEOUT, self.attempts(cart)).await??,
            };
            if attempts.held.take_if(|held| !stays(held)).is_some() {
                attempts.ended += usize::from(release_hold(&self.services, attempts.id()).await?);
            }
            anyhow::Ok(attempts)
        };
        let followed = followed.await;
        match &followed {
            Ok(attempts) => self.credit(cart, attempts).await,
            Err(error) => tracing::warn!(%error, %cart, "the hold of a cart is checked later"),
        }
        followed.is_ok()
    }
}
