//! The inventory and the payment provider, as a purchase calls them.

use std::{sync::Arc, time::Duration};

use catalog_api::Supply;
use inventory_api::{
    ClientError, Consistency, InAdvanceRequest, LineRequest, Outcome, OutcomeCode, PurchaseRequest,
    ReplaceRequest, Reservation, ReserveRequest,
};
use orders_api::MAX_CART_LINES;
use orders_payments::{Authorisation, Charge, Found, PaymentState, Payments};
use orders_pricing::virtual_location;
use orders_records::AcceptedOrder;
use storefront_types::{CallContext, OrderId, Quantity, ReservationId, Sku};
use time::OffsetDateTime;

use super::purchase::Services;
use crate::{
    cart::{Holder, Holds, TooMuchHeld},
    hold_contacts::UnsavedContacts,
    ports::{Command, Inventory, Preferred},
};

/// Nobody sells this SKU. See [`Services::close`].
const CLOSED: &str = "(closed)";

/// A payment page is open for longer than the inventory holds the units. Stripe wants at least half
/// an hour, also if the shopper opens the page at the last moment.
const PAGE_AFTER_HOLD: Duration = Duration::from_secs(35 * 60);

/// Stripe opens no page for longer.
const LONGEST_PAGE: Duration = Duration::from_secs(24 * 60 * 60);

/// Cheap to clone.
#[derive(Clone)]
pub struct LiveServices {
    pub inventory: Arc<dyn Inventory>,
    pub payments: Payments,
    /// The inventory holds units for this time while the shopper pays.
    pub hold: Duration,
    /// The shop's address for browsers.
    pub shop_url: Arc<str>,
    pub context: CallContext,
    pub holds: Holds,
    pub contacts: UnsavedContacts,
    /// A pseudonym of the shopper's network address, if the edge sent one.
    pub network: Option<Arc<str>>,
    pub preferred: Preferred,
    /// The limits of the customer's discounts that the inventory does not know yet.
    pub allowances: Vec<InAdvanceRequest>,
}

/// The inventory compares a repeated purchase with the first one, so the lines are sorted.
pub fn purchase_lines(units: impl IntoIterator<Item = (Sku, u32)>) -> Vec<LineRequest> {
    let line = |(sku, quantity)| {
        let quantity = Quantity::new(quantity).ok()?;
        Some(LineRequest {
            sku,
            quantity,
            locations: Vec::new(),
            may_split: true,
        })
    };
    let mut lines = Vec::with_capacity(MAX_CART_LINES);
    lines.extend(units.into_iter().filter_map(line));
    lines.sort_by(|a: &LineRequest, b| a.sku.cmp(&b.sku));
    lines
}

/// Only keys count for a line of licence keys, whatever units its SKU had as another kind of goods.
fn lines_of(order: &AcceptedOrder) -> Vec<LineRequest> {
    let mut lines = purchase_lines(order.taken());
    let keys = order.priced.quote.lines.iter();
    for key in keys.filter(|line| line.supply == Supply::LicenceKey) {
        for line in lines.iter_mut().filter(|line| line.sku == key.sku) {
            line.locations.extend(virtual_location());
        }
    }
    lines
}

impl LiveServices {
    async fn send(&self, command: Command) -> Result<Outcome, ClientError> {
        if self.allowances.is_empty() || matches!(command, Command::Confirm(_)) {
            return self.inventory.send(&self.context, command).await;
        }
        self.inventory
            .send_after(&self.context, &self.allowances, command)
            .await
    }

    async fn free_if_refused(
        &self,
        id: OrderId,
        outcome: Result<Outcome, ClientError>,
    ) -> Result<Outcome, ClientError> {
        let is_refused =
            |outcome: &Outcome| !outcome.replayed && outcome.outcome != OutcomeCode::Ok;
        if outcome.as_ref().is_ok_and(is_refused) {
            self.holds.free(id).await;
        }
        outcome
    }

    /// One entry for each id. They share a request, because each retry of a checkout asks for all ids
    /// of its cart, and checkouts are retried when the leader is busy.
    pub(super) async fn reservations(
        &self,
        ids: &[OrderId],
    ) -> Result<Vec<Option<Reservation>>, ClientError> {
        self.read(ids, Consistency::Linearizable).await
    }

    pub(super) async fn read(
        &self,
        ids: &[OrderId],
        consistency: Consistency,
    ) -> Result<Vec<Option<Reservation>>, ClientError> {
        let ids: Vec<ReservationId> = ids.iter().map(|id| (*id).into()).collect();
        let found = self
            .inventory
            .reservations(&self.context, &ids, consistency)
            .await?;
        let mut found = found.into_iter().peekable();
        Ok(ids
            .iter()
            .map(|id| found.next_if(|next| next.id == *id))
            .collect())
    }

    /// The page that finishes the checkout after the shopper paid.
    fn return_url(&self, id: OrderId) -> String {
        format!("{}/checkout/return?cart={id}", self.shop_url)
    }

    /// Depends only on the order, because a repeated request must have the same time.
    fn page_until(&self, order: &AcceptedOrder) -> OffsetDateTime {
        let placed_at = OffsetDateTime::from_unix_timestamp(order.placed_at_ms / 1_000);
        let open = (self.hold + PAGE_AFTER_HOLD).min(LONGEST_PAGE);
        placed_at.unwrap_or(OffsetDateTime::UNIX_EPOCH) + open
    }

    fn hold_ms(&self) -> u64 {
        u64::try_from(self.hold.as_millis()).unwrap_or(u64::MAX)
    }
}

impl Services for LiveServices {
    // Fault points name the call that the process finished last.
    async fn purchase(&self, id: OrderId, order: &AcceptedOrder) -> Result<Outcome, ClientError> {
        let request = PurchaseRequest {
            id: id.into(),
            lines: lines_of(order),
            memo: order.encode(),
        };
        let outcome = self
            .send(Command::Purchase(request, self.preferred.clone()))
            .await;
        orders_db::fault::after("purchase");
        outcome
    }

    async fn may_hold(&self, id: OrderId, order: &AcceptedOrder) -> Result<(), TooMuchHeld> {
        let holder = Holder {
            shopper: order.shopper,
            network: self.network.clone(),
        };
        self.holds
            .hold(&self.context, &holder, id, &order.units(), self.hold)
            .await
    }

    async fn reserve(&self, id: OrderId, order: &AcceptedOrder) -> Result<Outcome, ClientError> {
        let ttl_ms = self.hold_ms();
        let memo = order.encode();
        let request = ReserveRequest {
            id: id.into(),
            lines: lines_of(order),
            ttl_ms,
            memo,
        };
        let outcome = self
            .send(Command::Reserve(request, self.preferred.clone()))
            .await;
        orders_db::fault::after("reserve");
        self.free_if_refused(id, outcome).await
    }

    async fn replace(
        &self,
        old: OrderId,
        id: OrderId,
        order: &AcceptedOrder,
    ) -> Result<Outcome, ClientError> {
        let request = ReplaceRequest {
            old: old.into(),
            id: id.into(),
            lines: lines_of(order),
            ttl_ms: order.payment.as_ref().map(|_| self.hold_ms()),
            memo: order.encode(),
        };
        let outcome = self
            .send(Command::Replace(request, self.preferred.clone()))
            .await;
        orders_db::fault::after("replace");
        self.free_if_refused(id, outcome).await
    }

    async fn confirm(&self, id: OrderId) -> Result<Outcome, ClientError> {
        let outcome = self.send(Command::Confirm(id.into())).await;
        orders_db::fault::after("confirm");
        if outcome
            .as_ref()
            .is_ok_and(|outcome| outcome.outcome == OutcomeCode::Ok)
        {
            self.contacts.remove(id);
            let holds = self.holds.clone();
            // The shopper need not wait for it.
            tokio::spawn(async move { holds.free(id).await });
        }
        outcome
    }

    async fn release(&self, id: OrderId) -> Result<Outcome, ClientError> {
        let outcome = self.inventory.release(&self.context, id.into()).await;
        orders_db::fault::after("release");
        if outcome.is_ok() {
            self.holds.free(id).await;
        }
        outcome
    }

    async fn close(&self, id: OrderId) -> Result<Outcome, ClientError> {
        let lines = purchase_lines(Sku::parse(CLOSED).map(|sku| (sku, 1)));
        let request = ReserveRequest {
            id: id.into(),
            lines,
            ttl_ms: self.hold_ms(),
            memo: None,
        };
        self.send(Command::Reserve(request, self.preferred.clone()))
            .await
    }

    async fn reservation(&self, id: OrderId) -> Result<Option<Reservation>, ClientError> {
        Ok(self.reservations(&[id]).await?.pop().flatten())
    }

    async fn authorise(&self, id: OrderId, order: &AcceptedOrder, is_first: bool) -> Authorisation {
        let amount = order.priced.to_pay();
        let payment = order
            .payment
            .as_ref()
            .filter(|payment| payment.provider == self.payments.name());
        // The shop changed its provider since.
        let Some(payment) = payment else {
            return Authorisation::Unusable;
        };
        let charge = Charge {
            order: id,
            amount,
            method: payment.method.clone(),
            return_url: Some(self.return_url(id)),
            cancel_url: Some(format!("{}/checkout", self.shop_url)),
            page_until: self.page_until(order),
        };
        let authorisation = self.payments.authorise(&charge, is_first).await;
        orders_db::fault::after("authorise");
        if !matches!(authorisation, Authorisation::Declined { .. }) {
            self.contacts.add(id, order);
        }
        authorisation
    }

    async fn payment(
        &self,
        id: OrderId,
        order: &AcceptedOrder,
        reference: Option<&str>,
    ) -> Authorisation {
        match self.payments.find(id, reference).await {
            Ok(Some(found)) if found.amount != self.payments.charged(order.priced.to_pay()) => {
                Authorisation::Unusable
            }
            Ok(Some(Found {
                state, reference, ..
            })) => match state {
                PaymentState::Authorised | PaymentState::Captured => {
                    Authorisation::Authorised { reference }
                }
                PaymentState::Declined { reason } => Authorisation::Declined { reason },
                PaymentState::Pending => Authorisation::Pending,
                PaymentState::Voided => Authorisation::Unusable,
            },
            // The provider may list a new payment only after some seconds.
            Ok(None) => Authorisation::Pending,
            Err(_) => Authorisation::Away,
        }
    }

    async fn void(&self, id: OrderId, reference: Option<&str>) {
        if let Err(error) = self.payments.void(id, reference).await {
            tracing::info!(%error, order = %id, "a payment is not voided yet; the recovery will do it");
        }
    }
}
