//! What a checkout uses, what it results in, and the search for its order.

use std::{sync::Arc, time::Duration};

use inventory_api::ReservationState;
use orders_api::{CheckoutQuote, Order, OrderStatus, PartGoods};
use orders_records::{AcceptedOrder, NewOrder};
use storefront_token::{Claims, Kind};
use storefront_types::{CallContext, OrderId};
use tokio::time::timeout;

use super::{
    LiveServices, forwarder::Forwarder, own_units::LEADER_TIMEOUT, purchase::Service,
    quotes::Quotes,
};
use crate::{
    cart::{
        CartError, CartLine, CartRecord, Carts, Decision, MAX_SUCCESSORS, NamedCheckout, Owner,
        Running, Shortage, TooMuchHeld, successor,
    },
    ports::{Orders, Prices},
};

/// PostgreSQL must confirm older carts, because the inventory forgets a sale after two days.
pub(super) const CHECK_AFTER_S: i64 = 24 * 60 * 60;

/// Everything that a checkout uses. Cheap to clone.
#[derive(Clone)]
pub struct Checkouts {
    pub carts: Carts,
    pub orders: Arc<dyn Orders>,
    pub catalog: Arc<dyn Prices>,
    pub forwarder: Arc<dyn Forwarder>,
    pub quotes: Quotes,
    pub services: LiveServices,
    /// The shop honours a price that the shopper saw for this time.
    pub price_valid: Duration,
    /// Staff sell as many units as they want.
    pub has_order_limits: bool,
    /// Staff can take an order without saying how it is paid.
    pub needs_payment_method: bool,
    /// The language of the request.
    pub language: Option<Arc<str>>,
    /// The shop's time zone at the time of the request.
    pub time_zone: Option<texts::zone::Zone>,
    /// An earlier attempt at this request got no clear answer.
    pub follows_attempt: bool,
    /// When the edge got the request, by this instance's clock. A released edge does not say.
    pub asked_at_ms: Option<i64>,
    /// The request, once it is known that no other attempt at it runs.
    pub only_attempt: Option<NamedCheckout>,
    /// The request's purchase has found that no id of its cart up to this one can be bought.
    pub last_ended: Option<OrderId>,
    /// The client does not wait until PostgreSQL has the order.
    pub responds_async: bool,
}

/// The order that this checkout or an earlier one made.
#[derive(Clone, Debug, PartialEq)]
pub enum Bought {
    /// PostgreSQL has the order.
    Placed(Box<Order>),
    /// The inventory has the order, and PostgreSQL gets it later.
    Accepted(Box<Order>),
}

impl Bought {
    pub(super) fn of(order: Order) -> Self {
        match order.status {
            OrderStatus::Accepted => Self::Accepted(Box::new(order)),
            _ => Self::Placed(Box::new(order)),
        }
    }
}

/// Why the shopper has no order.
#[derive(Clone, Debug, PartialEq)]
pub enum NotBought {
    Refused(Vec<Shortage>),
    /// The merchant sells fewer units in one order.
    OverLimit(Vec<Shortage>),
    TooMuchHeld(TooMuchHeld),
    Declined(String),
    ActionNeeded(String),
    PaidTooLate,
    /// The shopper did not see this price. Nothing was bought.
    PriceChanged {
        /// The lines with their old prices.
        lines: Vec<CartLine>,
        quote: Box<CheckoutQuote>,
        /// Coupons and gift cards that the inventory refused.
        used_up: Vec<String>,
    },
    /// No shipping method delivers the cart to this address.
    NotDelivered,
    /// The sellers of these parts do not deliver to this address.
    NotDeliveredBy(Vec<PartGoods>),
    /// The shop does not offer this way to pay for this delivery.
    NotPayable,
    /// The shop no longer sells these.
    NotSold(Vec<Shortage>),
    MixedCurrencies,
    TooLarge,
    EmptyCart,
    /// The request names no cart.
    Unnamed,
    /// The key belongs to another cart than the request names.
    KeyReused,
    /// The named cart was not bought, and the shopper has another cart now.
    GivenUp,
    /// The shopper has confirmed another order since, which waits for its payment.
    Superseded,
    /// A sign-in or a failover has closed the id of the cart.
    CartMoved,
    PaymentPending,
    Unavailable(Service),
    /// The payment provider takes no more payments for this time.
    Busy(Duration),
    /// There may be an order.
    Unknown,
}

impl NotBought {
    /// Returns whether the response says that nothing was bought, while another attempt at the same
    /// request could still buy the cart.
    pub(super) fn is_final(&self) -> bool {
        match self {
            Self::Refused(_)
            | Self::OverLimit(_)
            | Self::TooMuchHeld(_)
            | Self::Declined(_)
            | Self::PaidTooLate
            | Self::PriceChanged { .. }
            | Self::NotDelivered
            | Self::NotDeliveredBy(_)
            | Self::NotPayable
            | Self::NotSold(_)
            | Self::MixedCurrencies
            | Self::TooLarge
            | Self::EmptyCart
            | Self::GivenUp
            | Self::CartMoved => true,
            // All attempts get the same refusal.
            Self::Unnamed | Self::KeyReused | Self::Superseded => false,
            Self::ActionNeeded(_)
            | Self::PaymentPending
            | Self::Unavailable(_)
            | Self::Busy(_)
            | Self::Unknown => false,
        }
    }
}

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

/// The ids under which a cart may have been bought.
pub(super) fn ids(first: OrderId) -> Vec<OrderId> {
    std::iter::successors(Some(first), |id| Some(successor(*id)))
        .take(MAX_SUCCESSORS + 1)
        .collect()
}

impl From<CartError> for NotBought {
    fn from(error: CartError) -> Self {
        tracing::warn!(%error, "a checkout cannot read its cart");
        Self::Unavailable(Service::Database)
    }
}

impl Checkouts {
    pub fn with_context(&self, context: CallContext) -> Self {
        let mut checkouts = self.clone();
        checkouts.services.context = context;
        checkouts
    }

    /// For a request that a shopper sent. For a signed-in one, prices contain the discounts for
    /// customers.
    pub fn for_shopper(mut self, claims: &Claims) -> Self {
        self.quotes.customer = (claims.kind == Kind::Shopper).then_some(claims.sub);
        self.carts.begin_shopper_request();
        self
    }

    /// Continues the cart without the lines of a decided checkout.
    pub(super) async fn settle(&self, owner: &Owner, decision: Decision) -> Option<CartRecord> {
        self.settle_by(owner, decision, CartRecord::settle).await
    }

    /// Like [`Self::settle`] without a sale. The same write ends the attempt.
    pub(super) async fn settle_declined(&self, owner: &Owner, first: OrderId, last: OrderId) {
        let settle = |cart: &mut CartRecord, decision: &Decision| {
            cart.settle(decision);
            self.end_only_attempt(cart);
        };
        let sold = None;
        self.settle_by(owner, Decision { first, last, sold }, settle)
            .await;
    }

    /// Otherwise, a refusal of the next attempt closes the id.
    pub(super) fn end_only_attempt(&self, cart: &mut CartRecord) {
        if let Some(attempt) = &self.only_attempt {
            cart.end_attempts(attempt.names(), Running::One);
        }
    }

    async fn settle_by(
        &self,
        owner: &Owner,
        decision: Decision,
        settle: impl Fn(&mut CartRecord, &Decision),
    ) -> Option<CartRecord> {
        let change = self.carts.change(owner, |cart| {
            settle(cart, &decision);
            Ok(())
        });
        let settled = change.await.inspect_err(|error| {
            tracing::info!(%error, cart = %decision.first, "a cart will be updated when the shopper opens it");
        });
        settled.ok().map(|(cart, ())| cart)
    }

    /// Looks for an order that a cart or one of its successors became.
    pub async fn find(&self, owner: &Owner, first: OrderId) -> Found {
        self.look_up(owner, &ids(first)).await
    }

    /// The order of an earlier checkout whose response was lost.
    pub(super) async fn bought_before(&self, owner: &Owner, cart: OrderId) -> Option<Bought> {
        match self.find_and_settle(owner, cart).await.0 {
            Found::Recorded(order) => Some(Bought::Placed(order)),
            Found::Accepted(order) => Some(Bought::Accepted(order)),
            Found::Held | Found::Nothing | Found::Unknown => None,
        }
    }

    pub(super) async fn look_up(&self, owner: &Owner, ids: &[OrderId]) -> Found {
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
        for (id, reservation) in ids.iter().zip(reservations) {
            let Some(reservation) = reservation else {
                continue;
            };
            match (reservation.state, AcceptedOrder::of(&reservation)) {
                (ReservationState::Reserved, Some(order)) if order.shopper == owner.shopper => {
                    return Found::Held;
                }
                (ReservationState::Confirmed | ReservationState::Reserved, Some(order)) => {
                    let owns =
                        self.orders
                            .owns(owner.shopper, order.shopper, order.contact.as_ref());
                    match owns.await {
                        Ok(true) => {}
                        Ok(false) => continue,
                        // Without PostgreSQL, nobody can sign in.
                        Err(_) if order.shopper == owner.shopper => {}
                        Err(_) => return Found::Unknown,
                    }
                    if reservation.state == ReservationState::Reserved {
                        return Found::Held;
                    }
                    if recorded.is_err() {
                        return Found::Accepted(Box::new(order.show(*id, OrderStatus::Accepted)));
                    }
                    // The request that bought it may still be recording it. Its retry must not
                    // answer `202` where that request answers `201`.
                    let new = NewOrder {
                        id: *id,
                        content: order,
                        reference: None,
                    };
                    return match Box::pin(self.record(new)).await {
                        Bought::Placed(order) => Found::Recorded(order),
                        Bought::Accepted(order) => Found::Accepted(order),
                    };
                }

                // PostgreSQL got the order after the first look.
                (ReservationState::Acknowledged, _) => {
                    return match self.orders.find(&[*id], owner.shopper).await {
                        Ok(Some(order)) => Found::Recorded(Box::new(order)),
                        Ok(None) => Found::Nothing,
                        Err(_) => Found::Unknown,
                    };
                }
                _ => {}
            }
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
        self.find_and_settle(owner, cart.id).await.1.unwrap_or(cart)
    }

    /// Returns the cart without its sold units, if the inventory knows of a sale. Needs no PostgreSQL.
    pub(super) async fn settle_by_inventory(
        &self,
        owner: &Owner,
        first: OrderId,
    ) -> Option<CartRecord> {
        let found = timeout(LEADER_TIMEOUT, self.services.reservations(&ids(first))).await;
        let states = [ReservationState::Confirmed, ReservationState::Acknowledged];
        let mut found = found.ok()?.ok()?.into_iter().flatten();
        let sale = found.find(|found| states.contains(&found.state))?;
        let sold = sale.lines.into_iter();
        let sold = sold.map(|line| (line.sku, line.quantity.try_into().unwrap_or(u32::MAX)));
        let decision = Decision {
            first,
            last: OrderId::new(sale.id.uuid()),
            sold: Some(sold.collect()),
        };
        // The oldest possible timestamp loses against what the shopper has added elsewhere since.
        let mut earlier = self.clone();
        earlier.carts.shopper_asked_at = Some(0);
        earlier
            .settle_by(owner, decision, CartRecord::settle_unseen)
            .await
    }

    /// Like [`Self::find`]. If there is an order, also returns the cart without its units.
    pub(super) async fn find_and_settle(
        &self,
        owner: &Owner,
        first: OrderId,
    ) -> (Found, Option<CartRecord>) {
        let found = self.find(owner, first).await;
        let (Found::Recorded(order) | Found::Accepted(order)) = &found else {
            return (found, None);
        };
        let sold = order
            .lines
            .iter()
            .map(|line| (line.sku.clone(), line.quantity));
        let decision = Decision {
            first,
            last: order.id,
            sold: Some(sold.collect()),
        };
        let settled = self.settle_by(owner, decision, CartRecord::settle_unseen);
        (found, settled.await)
    }
}
