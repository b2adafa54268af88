//! Buys the live cart, or finds the outcome of an earlier one.

use std::ops::ControlFlow;

use inventory_api::OutcomeLine;
use orders_api::{CheckoutRequest, OrderStatus};
use orders_pricing::{Priced, is_redemption};
use orders_records::{AcceptedOrder, NewOrder, PaymentChoice};
use storefront_types::{IdempotencyKey, OrderId};
use texts::zone::Zone;

use super::{
    LiveServices,
    checkouts::{Bought, CHECK_AFTER_S, Checkouts, Found, NotBought},
    hold::is_retry,
    price::Accepted,
    purchase::{Attempts, Finished, Purchase, Service, Services, Step, Task, finish_paid},
};
use crate::cart::{CartLine, CartRecord, Decision, MAX_SUCCESSORS, Names, Owner, Shortage};

pub(super) type Outcome = Result<Bought, NotBought>;

/// The inventory names no number for a SKU that never had stock. The cart knows it.
fn shortage(line: OutcomeLine, wanted: &[CartLine]) -> Shortage {
    let in_cart = || wanted.iter().find(|wanted| wanted.sku == line.sku);
    let requested = line
        .requested
        .or_else(|| in_cart().map(|wanted| wanted.quantity.into()));
    Shortage {
        requested: requested.unwrap_or_default(),
        sku: line.sku,
        available: line.available.unwrap_or_default(),
    }
}

impl Checkouts {
    /// `may_hold`: an earlier checkout of this cart may have reached the inventory.
    pub(super) async fn buy(
        &mut self,
        owner: &Owner,
        (key, request): (Option<&IdempotencyKey>, &CheckoutRequest),
        mut cart: CartRecord,
        may_hold: bool,
    ) -> Outcome {
        if cart.lines.is_empty() {
            return self.bought_with_key(owner, key).await;
        }
        let named = cart.id;
        if self.carts.clock.now_s() - cart.checked_at > CHECK_AFTER_S {
            cart = self.carts.check(owner).await?;
        }
        if cart.id != named {
            return self.outcome(owner, named, &cart).await;
        }
        self.release_emptied(owner, &cart).await;
        let mut earlier = Attempts::none(cart.id);
        if may_hold {
            if let Some(paid) = Box::pin(self.confirm_paid((owner, key, request), &cart)).await {
                return self
                    .finish(owner, request, (cart.id, &cart.lines), paid)
                    .await;
            }
            let found = match Box::pin(self.presumed_attempts((owner, key, request), &cart)).await {
                Some(presumed) => Ok(presumed),
                None => self.attempts(cart.id).await,
            };
            earlier = found.map_err(|_| NotBought::Unavailable(Service::Inventory))?;
            Box::pin(self.credit(cart.id, &earlier)).await;
        }
        if let Some(held) = &earlier.held
            && is_retry((owner, key, request), &cart, held)
            && !self.quotes.has_blocked_card(&held.priced).await
        {
            let result = self.purchase(owner, &earlier, held).await;
            return self
                .finish(owner, request, (cart.id, &cart.lines), result)
                .await;
        }
        self.confirm(owner, key.cloned(), request, cart, earlier)
            .await
    }

    /// Prices a new confirmation of the shopper, and buys it in the place of an earlier one.
    async fn confirm(
        &mut self,
        owner: &Owner,
        key: Option<IdempotencyKey>,
        request: &CheckoutRequest,
        mut cart: CartRecord,
        earlier: Attempts,
    ) -> Outcome {
        let named = cart.id;
        if let Err(over_limit) = self.check_limits(&cart).await {
            // The merchant may have set the limit after an earlier request bought the cart.
            return self.bought_before(owner, cart.id).await.ok_or(over_limit);
        }
        let priced = match self
            .accepted_price(owner, &mut cart, request, &earlier)
            .await?
        {
            Accepted::Price(priced) => *priced,
            Accepted::Bought(bought) => return Ok(bought),
        };
        if cart.id != named {
            return self.outcome(owner, named, &cart).await;
        }
        let mut order = self.order(owner, key, request, &cart, priced)?;
        if let Some(held) = &earlier.held {
            let is_late = order
                .key
                .as_ref()
                .is_some_and(|key| cart.is_superseded(key, held.key.as_ref()));
            if is_late && !held.is_confirmed_like(&order) {
                return Err(NotBought::Superseded);
            }
            // The clock of the instance that made the hold may be ahead.
            order.placed_at_ms = order.placed_at_ms.max(held.placed_at_ms + 1);
        }
        if let Err(held) = self.hold_unpaid(earlier.id(), &order).await {
            // An earlier request may have bought the cart, and its own units count against it.
            return self.bought_before(owner, cart.id).await.ok_or(held);
        }
        let result = self.purchase(owner, &earlier, &order).await;
        self.follow_unpaid(earlier.id(), &order, &result).await;
        self.finish(owner, request, (cart.id, &cart.lines), result)
            .await
    }

    /// Buys `order` under the id of the cart or a successor of it, from the locations that the merchant
    /// prefers, and otherwise from the shopper's region.
    pub(super) async fn purchase(
        &self,
        owner: &Owner,
        earlier: &Attempts,
        order: &AcceptedOrder,
    ) -> Purchase {
        if let Some(sold) = &earlier.sold {
            return sold.clone();
        }
        let allowances = self
            .quotes
            .allowances(&self.services.context, &order.priced.redeemed);
        let settings = self.quotes.settings.get().await;
        let country = order.address.country.parse().ok();
        let named = settings.map(|settings| settings.locations(&order.priced.quote, country));
        let region = owner.home.as_str().parse().ok();
        let services = LiveServices {
            preferred: named.into_iter().flatten().chain(region).collect(),
            allowances: allowances.await,
            ..self.services.clone()
        };
        let mut earlier = earlier.clone();
        if earlier.is_presumed {
            match Box::pin(self.buy_as_presumed(&services, &earlier, order)).await {
                ControlFlow::Continue(known) => earlier = known,
                ControlFlow::Break(purchase) => return purchase,
            }
        }
        let mut held = earlier.held.take();
        for nth in earlier.ended..MAX_SUCCESSORS {
            let id = earlier.nth_id(nth);
            if held.is_none()
                && order.payment.is_some()
                && let Err(too_much) = services.may_hold(id, order).await
            {
                return Purchase::TooMuchHeld(too_much);
            }
            let task = held.take().map_or(Task::Buy, Task::Continue);
            if let Step::Done(purchase) = self.run_or_forward(&services, id, task, order).await {
                return purchase;
            }
        }
        Purchase::OutOfIds {
            last: earlier.nth_id(MAX_SUCCESSORS - 1),
        }
    }

    async fn check_limits(&self, cart: &CartRecord) -> Result<(), NotBought> {
        if !self.has_order_limits {
            return Ok(());
        }
        let Some(settings) = self.quotes.settings.get().await else {
            return Ok(());
        };
        let over = |line: &CartLine| {
            let most = settings.most_units(&line.sku)?;
            (line.quantity > most).then(|| Shortage {
                sku: line.sku.clone(),
                requested: line.quantity.into(),
                available: most.into(),
            })
        };
        let over: Vec<Shortage> = cart.lines.iter().filter_map(over).collect();
        if over.is_empty() {
            Ok(())
        } else {
            Err(NotBought::OverLimit(over))
        }
    }

    fn order(
        &self,
        owner: &Owner,
        key: Option<IdempotencyKey>,
        request: &CheckoutRequest,
        cart: &CartRecord,
        priced: Priced,
    ) -> Result<AcceptedOrder, NotBought> {
        let placed_at_ms = self.carts.clock.now_ms();
        let needs_payment = priced.to_pay().amount() > 0
            && priced.quote.pay_later.is_none()
            && self.services.payments.are_taken()
            && (!priced.is_test() || self.services.payments.is_sandbox());
        let payment = needs_payment.then(|| PaymentChoice {
            provider: self.services.payments.name().to_owned(),
            method: request.payment_method.clone(),
            // Digital goods leave right after the payment.
            waits_for_shipment: self.services.payments.wait_for_shipment()
                && !priced.has_digital_goods(),
        });
        let time_zone = self
            .time_zone
            .as_ref()
            .filter(|_| priced.quote.pay_later.is_some());
        let order = AcceptedOrder {
            shopper: owner.shopper,
            key,
            contact: request.contact.clone(),
            address: request.delivery_address.clone(),
            titles: priced
                .quote
                .lines
                .iter()
                .map(|line| cart.title_of(&line.sku))
                .collect(),
            priced: Priced {
                language: self.language.as_deref().map(str::to_owned),
                time_zone: time_zone.map(Zone::to_string),
                billing: request.billing.clone(),
                via: cart.via.clone(),
                ..priced
            },
            codes: cart.entered_codes(),
            placed_at_ms,
            payment,
        };
        if order.fits() {
            Ok(order)
        } else {
            Err(NotBought::TooLarge)
        }
    }

    /// Records the order, and continues the cart without it.
    pub(super) async fn finish(
        &mut self,
        owner: &Owner,
        request: &CheckoutRequest,
        (first, wanted): (OrderId, &[CartLine]),
        result: Purchase,
    ) -> Outcome {
        if let Purchase::Refused { last, .. }
        | Purchase::Declined { last, .. }
        | Purchase::PaidTooLate { last }
        | Purchase::OutOfIds { last } = result
        {
            self.last_ended = Some(last);
        }
        let settle = |last, sold| self.settle(owner, Decision { first, last, sold });
        Err(match result {
            Purchase::Sold {
                id,
                order,
                status: Some(status),
                ..
            } => {
                settle(id, Some(order.units())).await;
                return Ok(Bought::of(order.show(id, status)));
            }
            Purchase::Sold {
                id,
                order,
                reference,
                status: None,
            } => {
                let new = NewOrder {
                    id,
                    content: *order,
                    reference,
                };
                let settled = settle(id, Some(new.content.units()));
                let (_, bought) = tokio::join!(settled, self.record(new));
                return Ok(bought);
            }
            Purchase::Recorded { id } => {
                let order = self
                    .orders
                    .find(&[id], owner.shopper)
                    .await
                    .ok()
                    .flatten()
                    .ok_or(NotBought::Unknown)?;
                settle(
                    id,
                    Some(
                        order
                            .lines
                            .iter()
                            .map(|line| (line.sku.clone(), line.quantity))
                            .collect(),
                    ),
                )
                .await;
                return Ok(Bought::Placed(Box::new(order)));
            }
            Purchase::Refused { last, lines } => {
                let (coupons, lines): (Vec<Shortage>, Vec<Shortage>) = lines
                    .into_iter()
                    .map(|line| shortage(line, wanted))
                    .partition(|line| is_redemption(&line.sku));
                if lines.is_empty() && !coupons.is_empty() {
                    settle(last, None).await;
                    return Err(self.without_coupon(owner, request, coupons).await);
                }
                let note = self.carts.change(owner, |cart| {
                    cart.settle(&Decision {
                        first,
                        last,
                        sold: None,
                    });
                    cart.note_refusal(first, lines.clone());
                    Ok(())
                });
                // Without the note, a repetition gets `checkout-given-up`.
                let _ = note.await;
                NotBought::Refused(lines)
            }
            Purchase::Declined { last, reason } => {
                self.settle_declined(owner, first, last).await;
                NotBought::Declined(reason)
            }
            Purchase::PaidTooLate { last } => {
                settle(last, None).await;
                NotBought::PaidTooLate
            }
            Purchase::OutOfIds { last } => {
                settle(last, None).await;
                // Only a retry that names no cart can buy under the next id.
                match request.cart_id {
                    Some(_) => NotBought::GivenUp,
                    None => NotBought::Unavailable(Service::Inventory),
                }
            }
            Purchase::TooMuchHeld(held) => NotBought::TooMuchHeld(held),
            Purchase::Superseded => NotBought::Superseded,
            Purchase::Moved { last } => {
                settle(last, None).await;
                NotBought::CartMoved
            }
            Purchase::ActionNeeded { url } => NotBought::ActionNeeded(url),
            Purchase::PaymentPending => NotBought::PaymentPending,
            Purchase::Unavailable(service) => NotBought::Unavailable(service),
            Purchase::Busy { retry_after } => NotBought::Busy(retry_after),
            Purchase::Unknown => NotBought::Unknown,
        })
    }

    /// Finishes the checkout of a shopper who paid and left, whose order PostgreSQL lacks.
    pub async fn finish_paid(&self, id: OrderId, reference: Option<&str>) -> Finished {
        match finish_paid(&self.services, id, reference).await {
            Finished::Bought {
                id,
                order,
                reference,
            } => {
                let new = NewOrder {
                    id,
                    content: *order,
                    reference,
                };
                // Without PostgreSQL, the recovery of orders records it later.
                self.record(new).await;
                Finished::Sold
            }
            finished => finished,
        }
    }

    /// Writes an accepted order to PostgreSQL, and takes its payment.
    pub async fn record(&self, order: NewOrder) -> Bought {
        let mut shown = order.content.show(order.id, OrderStatus::Accepted);
        let orders = self.orders.clone();
        let recorded = async move {
            let id = order.id;
            orders.record(order).await.inspect_err(|error| {
                tracing::debug!(%error, order = %id, "PostgreSQL gets an accepted order later");
            })
        };
        if self.responds_async {
            // The recorder's queue bounds these tasks, and the recovery records what they miss.
            tokio::spawn(recorded);
        } else if recorded.await.is_ok() {
            shown.status = OrderStatus::Placed;
        }
        Bought::of(shown)
    }

    /// The cart is empty: either this checkout bought it, or there is nothing to buy.
    pub(super) async fn bought_with_key(
        &self,
        owner: &Owner,
        key: Option<&IdempotencyKey>,
    ) -> Outcome {
        let key = key.ok_or(NotBought::EmptyCart)?;
        match self.orders.find_by_key(key, owner.shopper).await {
            Ok(Some(order)) => {
                let names = Names {
                    key: Some(key),
                    ..Names::default()
                };
                Ok(Box::pin(self.bind(owner, names, Bought::Placed(Box::new(order)))).await)
            }
            // The cart was filled, and perhaps bought, moments ago.
            Ok(None) if self.carts.is_away(owner) => Err(NotBought::Unknown),
            Ok(None) => Err(NotBought::EmptyCart),
            Err(_) => Err(NotBought::Unavailable(Service::Database)),
        }
    }

    /// Finds out what a cart became that is no longer the shopper's `live` cart.
    pub(super) async fn outcome(
        &self,
        owner: &Owner,
        first: OrderId,
        live: &CartRecord,
    ) -> Outcome {
        if let Some(lines) = live.refusal_of(first) {
            return Err(NotBought::Refused(lines.to_vec()));
        }
        let found = match live.order_of(first) {
            Some(order) => self.look_up(owner, &[order]).await,
            None => self.find(owner, first).await,
        };
        Err(match found {
            Found::Recorded(order) => return Ok(Bought::Placed(order)),
            Found::Accepted(order) => return Ok(Bought::Accepted(order)),
            Found::Held => NotBought::PaymentPending,
            Found::Nothing => NotBought::GivenUp,
            Found::Unknown => NotBought::Unknown,
        })
    }
}
