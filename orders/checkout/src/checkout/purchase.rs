//! Buys a cart from the inventory.
//!
//! The id of the cart is the id of the reservation and of the payment. The inventory decides each
//! id once, and its first decision is final. If it decided that an id will never buy anything, the
//! purchase goes on with the successor of the id.

use std::time::Duration;

use inventory_api::{
    ClientError, Outcome, OutcomeCode, OutcomeLine, Reservation, ReservationState,
};
use orders_api::OrderStatus;
use orders_payments::Authorisation;
use orders_records::AcceptedOrder;
use serde::{Deserialize, Serialize};
use storefront_types::OrderId;

use crate::cart::{MAX_SUCCESSORS, TooMuchHeld, successor};

type Called<T> = Result<T, ClientError>;

/// The inventory and the payment provider. Each call is safe to repeat.
pub(crate) trait Services: Sync {
    fn purchase(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> impl Future<Output = Called<Outcome>> + Send;
    /// Refuses units of a shopper who holds too many without paying. Call this before `reserve`.
    fn may_hold(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> impl Future<Output = Result<(), TooMuchHeld>> + Send;
    /// Holds the units until the shopper has paid.
    fn reserve(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> impl Future<Output = Called<Outcome>> + Send;
    /// Releases `old`, and reserves or purchases as the order needs, unless `old` is sold.
    fn replace(
        &self,
        old: OrderId,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> impl Future<Output = Called<Outcome>> + Send;
    fn confirm(&self, id: OrderId) -> impl Future<Output = Called<Outcome>> + Send;
    fn release(&self, id: OrderId) -> impl Future<Output = Called<Outcome>> + Send;
    /// Reserves a SKU that the shop never sells, so that `id` can never buy anything.
    fn close(&self, id: OrderId) -> impl Future<Output = Called<Outcome>> + Send;
    fn reservation(&self, id: OrderId) -> impl Future<Output = Called<Option<Reservation>>> + Send;
    /// `is_first`: the units have just been reserved, so no payment can exist.
    fn authorise(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
        is_first: bool,
    ) -> impl Future<Output = Authorisation> + Send;
    /// The state of a payment that exists. Creates none.
    fn payment(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
        reference: Option<&str>,
    ) -> impl Future<Output = Authorisation> + Send;
    /// Never fails: the recovery voids what this call does not. Pass the payment's reference if you
    /// know it.
    fn void(&self, id: OrderId, reference: Option<&str>) -> impl Future<Output = ()> + Send;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Service {
    Catalog,
    Inventory,
    Payments,
    Database,
    /// This instance lacks the shop's payment provider.
    PaymentSetting,
}

/// How a purchase ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Purchase {
    /// The inventory sold this, now or earlier.
    Sold {
        id: OrderId,
        order: Box<AcceptedOrder>,
        reference: Option<String>,
        /// What another instance achieved when it tried to record the order.
        status: Option<OrderStatus>,
    },
    /// The inventory sold the cart earlier, and PostgreSQL has the order.
    Recorded { id: OrderId },
    /// Too few units. `last` can never be bought.
    Refused {
        last: OrderId,
        lines: Vec<OutcomeLine>,
    },
    /// Unpaid orders hold too many units. Nothing is decided about the cart.
    #[serde(skip)]
    TooMuchHeld(TooMuchHeld),
    /// The provider declined the payment. `last` can never be bought.
    Declined { last: OrderId, reason: String },
    /// The inventory held the units until the payment came, but not longer. `last` can never be
    /// bought.
    PaidTooLate { last: OrderId },
    /// The shopper must open this page of the payment provider. The inventory holds the units for
    /// that time.
    ActionNeeded { url: String },
    /// The provider has not decided yet. The inventory holds the units for that time.
    PaymentPending,
    /// The shopper has confirmed another order since.
    Superseded,
    /// A sign-in or a refusal in another region has closed `last`.
    Moved { last: OrderId },
    /// The inventory decided all ids that this purchase tried. The next one goes on after `last`.
    OutOfIds { last: OrderId },
    /// Nothing was bought.
    Unavailable(Service),
    /// The payment provider takes no more payments at this moment. The inventory holds the units, so
    /// the shopper can repeat the request after this time.
    Busy { retry_after: Duration },
    /// The purchase may have succeeded.
    Unknown,
}

/// What to do under one id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Task {
    Buy,
    /// Buys only if the hold of `replaces` is unsold, and nobody has used the id. Leaves payments alone.
    BuyIfNext {
        replaces: Option<OrderId>,
    },
    /// The id holds this order, which is paid or replaced.
    Continue(Box<AcceptedOrder>),
    /// The id holds the order, and its payment is authorised.
    Confirm {
        reference: String,
    },
}

/// The result for one id.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Step {
    Done(Purchase),
    /// This id can never be bought.
    NextId,
    /// The id holds the order, whose payment has not begun.
    Held,
}

/// For all calls after the first one. The shopper may have paid by then, and the recovery may
/// complete the purchase.
impl From<ClientError> for Purchase {
    fn from(_: ClientError) -> Self {
        Self::Unknown
    }
}

/// For the first call.
fn not_begun(error: ClientError) -> Purchase {
    match error {
        ClientError::NotExecuted { .. } | ClientError::Untrusted { .. } => {
            Purchase::Unavailable(Service::Inventory)
        }
        ClientError::OutcomeUnknown { .. } | ClientError::Refused(_) => Purchase::Unknown,
    }
}

/// What is known about the earlier checkouts of a cart.
#[derive(Clone, Debug)]
pub(super) struct Attempts {
    first: OrderId,
    /// This many ids, from `first` on, can never be bought.
    pub(super) ended: usize,
    /// The order that waits for its payment under the next id.
    pub(super) held: Option<Box<AcceptedOrder>>,
    /// The purchase under the next id, if it is complete.
    pub(super) sold: Option<Purchase>,
    /// The leader may know later ones.
    pub(super) is_presumed: bool,
}

impl Attempts {
    pub(super) fn none(first: OrderId) -> Self {
        Self {
            first,
            ended: 0,
            held: None,
            sold: None,
            is_presumed: false,
        }
    }

    /// Two reads of one cart differ only in this, because the memo of an id never changes.
    pub(super) fn progress(&self) -> (usize, bool, bool) {
        (self.ended, self.held.is_some(), self.sold.is_some())
    }

    /// The first id that can still be bought.
    pub(super) fn id(&self) -> OrderId {
        self.nth_id(self.ended)
    }

    pub(super) fn nth_id(&self, nth: usize) -> OrderId {
        (0..nth).fold(self.first, |id, _| successor(id))
    }
}

/// Any number of instances may do this at the same time.
pub(super) async fn step(
    services: &impl Services,
    id: OrderId,
    task: Task,
    order: &AcceptedOrder,
) -> Step {
    let step = match task {
        Task::Buy => buy(services, id, order).await,
        Task::BuyIfNext { replaces } => Box::pin(buy_if_next(services, id, replaces, order)).await,
        Task::Continue(held) => Box::pin(continue_or_replace(services, id, &held, order)).await,
        Task::Confirm { reference } => confirm(services, id, order, reference).await,
    };
    step.unwrap_or_else(Step::Done)
}

async fn buy(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    let needs_payment = order.payment.is_some();
    let outcome = if needs_payment {
        services.reserve(id, order).await
    } else {
        services.purchase(id, order).await
    }
    .map_err(not_begun)?;
    match outcome.outcome {
        OutcomeCode::Ok if !outcome.replayed && needs_payment => {
            pay(services, id, order, true).await
        }
        OutcomeCode::Ok if !outcome.replayed => Ok(sold(id, order, None)),
        // The earlier purchase may have another address than this one, or other lines.
        OutcomeCode::Ok | OutcomeCode::ConflictingDuplicate => look_up(services, id, order).await,
        _ if outcome.replayed => Ok(Step::NextId),
        _ => Ok(Step::Done(Purchase::Refused {
            last: id,
            lines: outcome.lines,
        })),
    }
}

async fn buy_if_next(
    services: &impl Services,
    id: OrderId,
    replaces: Option<OrderId>,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    let outcome = match (replaces, &order.payment) {
        (Some(old), _) => services.replace(old, id, order).await,
        (None, Some(_)) => services.reserve(id, order).await,
        (None, None) => services.purchase(id, order).await,
    };
    let outcome = outcome.map_err(not_begun)?;
    match outcome.outcome {
        _ if outcome.replayed => Err(Purchase::Unknown),
        OutcomeCode::ConflictingDuplicate
        | OutcomeCode::AlreadyConfirmed
        | OutcomeCode::NotFound => Err(Purchase::Unknown),
        OutcomeCode::Ok if order.payment.is_some() => Ok(Step::Held),
        OutcomeCode::Ok => Ok(sold(id, order, None)),
        _ => Err(Purchase::Refused {
            last: id,
            lines: outcome.lines,
        }),
    }
}

fn sold(id: OrderId, order: &AcceptedOrder, reference: Option<String>) -> Step {
    Step::Done(Purchase::Sold {
        id,
        order: Box::new(order.clone()),
        reference,
        status: None,
    })
}

pub(super) fn sale_of(reservation: &Reservation) -> Option<Purchase> {
    let id = OrderId::new(reservation.id.uuid());
    match reservation.state {
        ReservationState::Acknowledged => Some(Purchase::Recorded { id }),
        ReservationState::Confirmed => Some(Purchase::Sold {
            id,
            order: Box::new(AcceptedOrder::of(reservation)?),
            reference: None,
            status: None,
        }),
        ReservationState::Reserved | ReservationState::Released | ReservationState::Expired => None,
    }
}

/// Finds out what an earlier purchase under this id led to.
async fn look_up(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    let Some(found) = services.reservation(id).await? else {
        // Either the inventory refused other lines under this id, or somebody closed it. A second
        // closing command is refused only in the first case.
        let is_closed = services.close(id).await?.outcome != OutcomeCode::ConflictingDuplicate;
        return if is_closed {
            Err(Purchase::Moved { last: id })
        } else {
            Ok(Step::NextId)
        };
    };
    match found.state {
        ReservationState::Released | ReservationState::Expired => Ok(Step::NextId),
        ReservationState::Confirmed | ReservationState::Acknowledged => {
            sale_of(&found).map(Step::Done).ok_or(Purchase::Unknown)
        }
        ReservationState::Reserved => match AcceptedOrder::of(&found) {
            Some(held) => continue_or_replace(services, id, &held, order).await,
            None => release(services, id, order).await,
        },
    }
}

/// The last confirmation counts, also if the request of an earlier one is still running.
async fn continue_or_replace(
    services: &impl Services,
    id: OrderId,
    held: &AcceptedOrder,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    if held.is_confirmed_like(order) {
        pay(services, id, held, false).await
    } else if held.placed_at_ms > order.placed_at_ms {
        Err(Purchase::Superseded)
    } else {
        release(services, id, order).await
    }
}

fn has_ended(release: OutcomeCode) -> bool {
    matches!(
        release,
        OutcomeCode::Ok | OutcomeCode::AlreadyReleased | OutcomeCode::Expired
    )
}

/// Ends a hold and its payment. Returns `false` if it has become an order.
pub(super) async fn release_hold(services: &impl Services, id: OrderId) -> Called<bool> {
    let has_ended = has_ended(services.release(id).await?.outcome);
    if has_ended {
        services.void(id, None).await;
    }
    Ok(has_ended)
}

/// Gives the units back, and then the money. Goes on with the next id, unless another request
/// confirmed the purchase.
async fn release(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    let released = release_units(services, id, order).await?;
    if matches!(released, Step::NextId) {
        services.void(id, None).await;
    }
    Ok(released)
}

async fn release_units(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
) -> Result<Step, Purchase> {
    match services.release(id).await?.outcome {
        outcome if has_ended(outcome) => Ok(Step::NextId),
        OutcomeCode::AlreadyConfirmed => Box::pin(look_up(services, id, order)).await,
        _ => Err(Purchase::Unknown),
    }
}

/// Pays for units that the inventory holds.
async fn pay(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
    is_first: bool,
) -> Result<Step, Purchase> {
    let mut authorisation = services.authorise(id, order, is_first).await;
    if authorisation == Authorisation::Unknown {
        // The second request finds the payment if only the response was lost.
        authorisation = services.authorise(id, order, false).await;
    }
    conclude(services, id, order, authorisation).await
}

/// Confirms or releases units, as the payment requires.
async fn conclude(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
    authorisation: Authorisation,
) -> Result<Step, Purchase> {
    match authorisation {
        Authorisation::Authorised { reference } => confirm(services, id, order, reference).await,
        // A declined payment holds no money.
        Authorisation::Declined { reason } => match release_units(services, id, order).await? {
            Step::NextId => Ok(Step::Done(Purchase::Declined { last: id, reason })),
            done => Ok(done),
        },
        Authorisation::ActionNeeded { url } => Err(Purchase::ActionNeeded { url }),
        Authorisation::Pending => Err(Purchase::PaymentPending),
        Authorisation::Unusable => release(services, id, order).await,
        Authorisation::Away | Authorisation::Refused { .. } => {
            Err(Purchase::Unavailable(Service::Payments))
        }
        Authorisation::Busy { retry_after } => Err(Purchase::Busy { retry_after }),
        Authorisation::Unknown => Err(Purchase::Unknown),
    }
}

async fn confirm(
    services: &impl Services,
    id: OrderId,
    order: &AcceptedOrder,
    reference: String,
) -> Result<Step, Purchase> {
    match services.confirm(id).await?.outcome {
        OutcomeCode::Ok => Ok(sold(id, order, Some(reference))),
        OutcomeCode::Expired | OutcomeCode::AlreadyReleased => {
            services.void(id, Some(&reference)).await;
            Ok(Step::Done(Purchase::PaidTooLate { last: id }))
        }
        _ => Err(Purchase::Unknown),
    }
}

/// The end of a cart that no running checkout may buy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Closed {
    /// No running checkout can buy the cart any more. `last` is the id that is closed.
    Unsold { last: OrderId },
    /// A checkout has bought it.
    Sold,
    /// It keeps its hold, or checkouts have used up its ids. So a running one may still buy it.
    Open,
}

/// What becomes of a hold when its cart is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Holds {
    Release,
    /// The client has named the id, so the hold may be somebody else's.
    Keep,
}

/// Closes the id of a cart. If this id has ended, a running checkout goes on
/// with the next one, so that one is closed too.
pub(super) async fn close_cart(
    services: &impl Services,
    first: OrderId,
    holds: Holds,
) -> Called<Closed> {
    let mut id = first;
    for _ in 0..=MAX_SUCCESSORS {
        if services.close(id).await?.outcome != OutcomeCode::ConflictingDuplicate {
            return Ok(Closed::Unsold { last: id });
        }
        match services.reservation(id).await?.map(|found| found.state) {
            Some(ReservationState::Confirmed | ReservationState::Acknowledged) => {
                return Ok(Closed::Sold);
            }
            Some(ReservationState::Reserved) if holds == Holds::Keep => break,
            Some(ReservationState::Reserved) => {
                if !release_hold(services, id).await? {
                    return Ok(Closed::Sold);
                }
                id = successor(id);
            }
            Some(ReservationState::Released | ReservationState::Expired) | None => {
                id = successor(id)
            }
        }
    }
    Ok(Closed::Open)
}

/// The end of a payment that had no recorded order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finished {
    /// The order exists already.
    Sold,
    /// The shop has accepted the order just now. Record it.
    Bought {
        id: OrderId,
        order: Box<AcceptedOrder>,
        reference: Option<String>,
    },
    Voided,
    /// The shopper has not paid yet.
    NotPaid,
    /// A service does not answer.
    Later,
}

/// Finishes the purchase of a shopper who paid and left: confirms the units if the inventory still
/// holds them, and voids the payment otherwise.
pub(crate) async fn finish_paid(
    services: &impl Services,
    id: OrderId,
    reference: Option<&str>,
) -> Finished {
    let Ok(found) = services.reservation(id).await else {
        return Finished::Later;
    };
    // A payment begins after its reservation, so no reservation can follow.
    let state = found
        .as_ref()
        .map_or(ReservationState::Released, |found| found.state);
    match state {
        ReservationState::Confirmed | ReservationState::Acknowledged => Finished::Sold,
        ReservationState::Released | ReservationState::Expired => {
            services.void(id, reference).await;
            Finished::Voided
        }
        ReservationState::Reserved => {
            let Some(order) = found.as_ref().and_then(AcceptedOrder::of) else {
                return Finished::Later;
            };
            let payment = services.payment(id, &order, reference).await;
            match conclude(services, id, &order, payment).await {
                Ok(Step::Done(Purchase::Sold {
                    id,
                    order,
                    reference,
                    status: _,
                })) => Finished::Bought {
                    id,
                    order,
                    reference,
                },
                Ok(Step::Done(Purchase::Recorded { .. })) => Finished::Sold,
                Ok(_) => Finished::Voided,
                Err(Purchase::ActionNeeded { .. } | Purchase::PaymentPending) => Finished::NotPaid,
                Err(_) => Finished::Later,
            }
        }
    }
}
