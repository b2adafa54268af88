//! Finds the order that a cart has become, in PostgreSQL and the inventory.

use inventory_api::{CartReservation, CheckoutDecision, Consistency, ReservationState};
use orders_api::{Order, OrderStatus};
use orders_db::DatabaseError;
use orders_pricing::is_redemption;
use orders_records::{AcceptedOrder, NewOrder};
use storefront_types::OrderId;
use tokio::time::timeout;

use super::{
    checkouts::{Bought, CHECK_AFTER_S, Checkouts},
    quoting::own_units::LEADER_TIMEOUT,
};
use crate::cart::{CartRecord, Decision, Owner, Units, created_at_ms, ids, order_id};

/// The order of a cart, if there is one.
pub enum Found {
    Recorded(Box<Order>),
    Accepted(Box<Order>),
    /// The inventory holds the units until the shopper has paid.
    Held,
    Nothing,
    /// A service does not answer.
    Unknown,
}

pub(crate) fn units_of(order: &Order) -> Units {
    let lines = order.lines.iter();
    lines
        .map(|line| (line.sku.clone(), line.quantity))
        .collect()
}

/// The goods, without uses of coupons and money of gift cards.
pub(crate) fn sold_units(sale: &CartReservation) -> Units {
    let goods = sale.units.iter().filter(|(sku, _)| !is_redemption(sku));
    let line =
        |(sku, units): &(_, u64)| (Clone::clone(sku), u32::try_from(*units).unwrap_or(u32::MAX));
    goods.map(line).collect()
}

impl Checkouts {
    /// Looks for an order that a cart or one of its successors became.
    pub async fn find(&self, owner: &Owner, first: OrderId) -> Found {
        self.look_up(owner, &ids(first)).await
    }

    /// The order of a cart that is so old that the inventory may have forgotten its sale.
    pub(crate) async fn forgotten_sale(
        &self,
        owner: &Owner,
        cart: OrderId,
    ) -> Result<Option<Order>, DatabaseError> {
        if self.carts.clock.now_ms() - created_at_ms(cart.uuid()) <= CHECK_AFTER_S * 1_000 {
            return Ok(None);
        }
        self.orders.find(&ids(cart), owner.shopper).await
    }

    /// Returns whether the shopper has placed an order, perhaps as a guest. `None` without PostgreSQL. Only
    /// for a request that has the order's terms.
    pub(crate) async fn owns(&self, owner: &Owner, order: &AcceptedOrder) -> Option<bool> {
        if order.shopper == owner.shopper {
            return Some(true);
        }
        let contact = order.contact.as_ref();
        self.orders
            .owns(owner.shopper, order.shopper, contact)
            .await
            .ok()
    }

    pub(crate) async fn look_up(&self, owner: &Owner, ids: &[OrderId]) -> Found {
        // Both may be on another continent. A recorded order ends the wait for the inventory.
        let unrecorded = async {
            match self.orders.find(ids, owner.shopper).await {
                Ok(Some(order)) => Err(Box::new(order)),
                other => Ok(other.map(drop)),
            }
        };
        let reservations = async { Ok(self.services.reservations(ids).await) };
        let (recorded, reservations) = match tokio::try_join!(unrecorded, reservations) {
            Ok(both) => both,
            Err(order) => return Found::Recorded(order),
        };
        let Ok(reservations) = reservations else {
            return Found::Unknown;
        };
        for reservation in reservations {
            let id = order_id(reservation.id);
            // PostgreSQL got the order after the first look.
            if reservation.state == ReservationState::Acknowledged {
                return match self.orders.find(&[id], owner.shopper).await {
                    Ok(Some(order)) => Found::Recorded(Box::new(order)),
                    Ok(None) => Found::Nothing,
                    Err(_) => Found::Unknown,
                };
            }
            let Some(order) = AcceptedOrder::of(&reservation) else {
                continue;
            };
            let is_held = reservation.state == ReservationState::Reserved;
            let is_buyer = order.shopper == owner.shopper;
            if !(is_held && is_buyer) {
                // A guest no longer sees an order that an account has claimed.
                let contact = order.contact.as_ref();
                match self
                    .orders
                    .owns(owner.shopper, order.shopper, contact)
                    .await
                {
                    Ok(true) => {}
                    Ok(false) => continue,
                    // Without PostgreSQL, nobody can sign in.
                    Err(_) if is_buyer => {}
                    Err(_) => return Found::Unknown,
                }
            }
            if is_held {
                return Found::Held;
            }
            if recorded.is_err() {
                return Found::Accepted(Box::new(order.show(id, OrderStatus::Accepted)));
            }
            let new = NewOrder {
                id,
                content: order,
                reference: None,
            };
            return match Box::pin(self.record(new, false)).await {
                Bought::Placed(order) => Found::Recorded(order),
                Bought::Accepted(order) => Found::Accepted(order),
            };
        }
        if recorded.is_ok() {
            Found::Nothing
        } else {
            Found::Unknown
        }
    }

    /// Updates a cart whose last checkout had no known outcome, for example because the process
    /// died.
    pub(crate) async fn settle_undecided(&self, owner: &Owner, cart: CartRecord) -> CartRecord {
        let (Found::Recorded(order) | Found::Accepted(order)) = self.find(owner, cart.id).await
        else {
            return cart;
        };
        let decision = Decision {
            first: cart.id,
            last: order.id,
            sold: Some(units_of(&order)),
        };
        self.settle_unseen(owner, decision).await.unwrap_or(cart)
    }

    /// Returns the cart without its sold units, if the inventory knows of a sale. Needs no PostgreSQL.
    pub(crate) async fn settle_by_inventory(
        &self,
        owner: &Owner,
        first: OrderId,
    ) -> Option<CartRecord> {
        let known = timeout(
            LEADER_TIMEOUT,
            self.progress(first, Consistency::Linearizable),
        );
        let sale = match known.await.ok()?.ok()? {
            CheckoutDecision::Found(sale) if sale.is_sold() => sale,
            _ => return None,
        };
        let decision = Decision {
            first,
            last: order_id(sale.id),
            sold: Some(sold_units(&sale)),
        };
        // The oldest possible timestamp loses against what the shopper has added elsewhere since.
        let mut earlier = self.clone();
        earlier.carts.shopper_asked_at = Some(0);
        earlier.settle_unseen(owner, decision).await
    }
}
