//! One attempt at a checkout request.
//!
//! An earlier attempt may still run in an instance that is paused or cut off. So a refusal counts
//! only after the inventory has closed the cart's id, and the outcome is unknown until then.

use orders_api::CheckoutRequest;
use storefront_types::{IdempotencyKey, OrderId};

use super::{
    checkouts::{Bought, Checkouts, NotBought},
    lost_cart::LostCart,
    purchase::{Closed, Holds, Service, close_cart},
    quotes,
    run::Outcome,
};
use crate::cart::{
    CartRecord, Decision, NO_CART, Named, NamedCheckout, Names, Owner, Running, successor,
};

/// An edge knows this instance's clock more exactly than this.
const CONCURRENT_MS: i64 = 1_000;

impl Checkouts {
    /// Returns whether the request has waited, such as for a paused process, while the shopper has
    /// changed the cart. Without a quote, it would buy what nobody has confirmed.
    fn is_overtaken(&self, names: Names<'_>, cart: &CartRecord) -> bool {
        // A change from the future says only that another clock is ahead.
        let changed_at = || cart.changed_at_ms().min(self.carts.clock.now_ms());
        let is_before = |asked_at: i64| asked_at < changed_at() - CONCURRENT_MS;
        names.quote.is_none()
            && self.asked_at_ms.is_some_and(is_before)
            // An earlier attempt may have made the change, by buying the cart.
            && !cart.lines.is_empty()
            && cart.known_cart(names).is_none_or(|named| named == cart.id)
    }

    /// Buys the cart that the request names, at most once.
    pub async fn run(
        mut self,
        owner: &Owner,
        key: Option<IdempotencyKey>,
        request: CheckoutRequest,
    ) -> Outcome {
        // Staff take their orders with `services.payments` switched off.
        if self.quotes.payments.missing_setting().is_some() {
            return Err(NotBought::Unavailable(Service::PaymentSetting));
        }
        let names = Names {
            cart: request.cart_id,
            quote: request.quote_id.as_deref(),
            key: key.as_ref(),
        };
        // Most requests need no search, and so no read before the write.
        let mut search = None;
        let (cart, named, is_undecided, running) = loop {
            let named = self.carts.change(owner, |cart| {
                match search {
                    _ if self.is_overtaken(names, cart) => return Ok(None),
                    None if self.may_mean_lost_cart(owner, names, cart) => return Ok(None),
                    Some(LostCart::Possible) => cart.leave_to_home(names),
                    _ => {}
                }
                let before = (cart.is_undecided(), cart.running(names));
                Ok(Some((cart.name_checkout(names), before)))
            });
            let (cart, named) = named.await?;
            if let Some((named, (is_undecided, running))) = named {
                break (cart, named, is_undecided, running);
            }
            // A client that still waits repeats the request.
            if self.is_overtaken(names, &cart) {
                return Err(NotBought::Unknown);
            }
            match Box::pin(self.find_lost_cart(owner, names, &cart)).await? {
                LostCart::Found(id) => {
                    return match Box::pin(self.finish_lost(owner, &request, id)).await {
                        Err(refusal) if refusal.is_final() => {
                            Box::pin(self.make_final(owner, names, (id, Holds::Release), refusal))
                                .await
                        }
                        Ok(bought) => Ok(Box::pin(self.bind(owner, names, bought)).await),
                        result => result,
                    };
                }
                result => search = Some(result),
            }
        };
        // The first attempt at an unknown request may have gone to another copy.
        let own_quote = cart.quote.as_ref().map(|quote| quote.id.as_str());
        let names_other_copy =
            named != Named::Live || (names.quote.is_some() && names.quote != own_quote);
        let is_only_copy = cart.away.is_none()
            && self.carts.has_seen(owner, &cart)
            && !(names_other_copy && self.carts.is_in_doubt(&cart));
        let is_raced =
            self.follows_attempt || running.map_or(!is_only_copy, |running| !running.is_none());
        let (id, holds, result) = match named {
            Named::Live => {
                let id = cart.id;
                self.only_attempt = (!is_raced).then(|| NamedCheckout::new(names, id));
                let may_hold = is_undecided || !is_only_copy;
                let result = self.buy(owner, (key.as_ref(), &request), cart, may_hold);
                (id, Holds::Release, result.await)
            }
            Named::Earlier(id) => (id, Holds::Keep, self.outcome(owner, id, &cart).await),
            Named::Uncertain => {
                let order = self.bought_with_key(owner, key.as_ref()).await;
                return order.map_err(|_| NotBought::Unknown);
            }
            Named::KeyReused => return Err(NotBought::KeyReused),
            Named::Nothing => return Err(NotBought::Unnamed),
        };
        match result {
            // A payment can still turn the hold into an order, so the attempt has not ended.
            Ok(_)
            | Err(NotBought::Unknown | NotBought::ActionNeeded(_) | NotBought::PaymentPending) => {
                result
            }
            Err(refusal) if is_raced && refusal.is_final() && id != NO_CART => {
                Box::pin(self.make_final(owner, names, (id, holds), refusal)).await
            }
            Err(reason) => {
                if self.only_attempt.is_some() && !matches!(reason, NotBought::Declined(_)) {
                    let ended = self.carts.change(owner, |cart| {
                        self.end_only_attempt(cart);
                        Ok(())
                    });
                    let _ = Box::pin(ended).await;
                }
                Err(reason)
            }
        }
    }

    /// Keeps all attempts from buying the cart `first`, which goes on under the next id.
    async fn make_final(
        &self,
        owner: &Owner,
        names: Names<'_>,
        (first, holds): (OrderId, Holds),
        refusal: NotBought,
    ) -> Outcome {
        let mut open = self.last_ended.map_or(first, successor);
        if names.cart.is_none() {
            let may_be_other_cart =
                names.quote.is_none() && matches!(refusal, NotBought::PriceChanged { .. });
            // An answer of PostgreSQL ends the wait for the inventory.
            let unrecorded = async {
                match self.bought_with_key(owner, names.key).await {
                    Ok(bought @ Bought::Placed(_)) => Err(Ok(bought)),
                    // Only PostgreSQL knows whether the key has named a cart that this copy lacks.
                    Err(NotBought::Unavailable(_)) if may_be_other_cart => {
                        Err(Err(NotBought::Unknown))
                    }
                    _ => Ok(()),
                }
            };
            // An older copy can have a closed id, while the first attempt holds a later one.
            let attempts = async { Ok(self.attempts(open).await) };
            open = match tokio::try_join!(unrecorded, attempts) {
                Ok(((), attempts)) => attempts.map_err(|_| NotBought::Unknown)?.id(),
                Err(outcome) => return outcome,
            };
        }
        let last = match close_cart(&self.services, open, holds).await {
            Ok(Closed::Unsold { last }) => last,
            Ok(Closed::Sold) => {
                let bought = self.bought_before(owner, first).await;
                return bought.ok_or(NotBought::Unknown);
            }
            Ok(Closed::Open) | Err(_) => return Err(NotBought::Unknown),
        };
        let decision = Decision {
            first,
            last,
            sold: None,
        };
        let settled = self.carts.change(owner, |cart| {
            cart.end_attempts(names, Running::Several);
            Ok(settle_with_quote(cart, &decision))
        });
        let settled = settled.await;
        let NotBought::PriceChanged {
            lines,
            mut quote,
            used_up,
        } = refusal
        else {
            return Err(refusal);
        };
        match settled {
            Ok((cart, Some((old, new)))) if old == quote.quote_id => {
                quote.cart_id = cart.id;
                quote.quote_id = new;
                Err(NotBought::PriceChanged {
                    lines,
                    quote,
                    used_up,
                })
            }
            _ => Err(NotBought::GivenUp),
        }
    }
}

/// Moves the cart's quote to its next id. Returns the quote's old id and its new one.
fn settle_with_quote(cart: &mut CartRecord, decision: &Decision) -> Option<(String, String)> {
    let quote = cart.quote.take();
    cart.settle(decision);
    let mut quote = quote?;
    let new = quotes::id_of(cart.id, &quote.priced);
    let old = std::mem::replace(&mut quote.id, new.clone());
    cart.quote = Some(quote);
    Some((old, new))
}
