//! One attempt at a checkout. The copy of the cart only proposes; the inventory decides.
//!
//! 1. [`request`] names the cart, and hashes the key and the terms.
//! 2. [`paid`] answers the return from a payment page, if the nearest node knows it.
//! 3. [`propose`] prices the cart, or finds a reason to refuse it, first with [`admit`].
//! 4. [`decide`] sends that to the inventory and pays, from here or through [`forward`].
//! 5. [`answer`] compares the result with the request, and updates the cart.
//!
//! [`status`] reads the result later.

mod admit;
mod answer;
mod decide;
mod forward;
mod paid;
mod propose;
mod request;
mod status;

use inventory_api::Consistency;
use storefront_types::Problem;

use self::{propose::Refusal, request::Asked};
use super::{
    checkouts::{CHECK_AFTER_S, CheckoutCall, Checkouts, NotBought, Outcome},
    ledger::purchase::Service,
    quoting::own_units::OwnUnits,
};
use crate::{
    cart::{CartRecord, Hint, NO_CART, Units},
    return_urls::AllowedUrls,
};

/// An edge knows this instance's clock more exactly than this.
const CONCURRENT_MS: i64 = 1_000;

impl Checkouts {
    /// Buys the cart that the request names, at most once.
    pub async fn run(self, call: CheckoutCall) -> Outcome {
        let asked = Asked::new(&self, call, None);
        self.attempt(asked).await
    }

    /// Like [`Self::run`], for a front end with its own pages. They are no part of the terms.
    pub(crate) async fn run_returning_to(
        self,
        call: CheckoutCall,
        urls: Result<AllowedUrls, Problem>,
    ) -> Outcome {
        let mut asked = Asked::new(&self, call, None);
        match urls {
            Ok(urls) => asked.urls = urls,
            Err(problem) => asked.refused_url = Some(Box::new(problem)),
        }
        self.attempt(asked).await
    }

    /// Like [`Self::run`], for a caller that fills the cart from a request of its own. A repeat must
    /// have the same `goods`, which are the sorted units and all choices, instead of the same quote.
    pub async fn run_for_goods(self, call: CheckoutCall, goods: (Units, &str)) -> Outcome {
        let asked = Asked::new(&self, call, Some(goods));
        self.attempt(asked).await
    }

    /// Returns whether the request has waited, such as for a paused process, while the shopper has
    /// changed the cart. Without a quote, it would buy what nobody has confirmed.
    fn is_overtaken(&self, asked: &Asked, cart: &CartRecord) -> bool {
        // A change from the future says only that another clock is ahead.
        let changed_at = cart.changed_at_ms().min(self.carts.clock.now_ms());
        asked.quote.is_none()
            && asked.at_ms < changed_at - CONCURRENT_MS
            // An earlier attempt may have made the change, by buying the cart.
            && !cart.lines.is_empty()
            && cart.named_by(asked.naming()) == cart.id
    }

    async fn attempt(mut self, mut asked: Asked) -> Outcome {
        // Staff take their orders with `services.payments` switched off.
        if self.quotes.payments.missing_setting().is_some() {
            return Err(NotBought::Unavailable(Service::PaymentSetting));
        }
        if asked.naming().is_empty() {
            return Err(NotBought::Unnamed);
        }
        let owner = &asked.owner.clone();
        let named = self.carts.change(owner, |cart| {
            let was_undecided = cart.is_undecided();
            let is_current = !self.is_overtaken(&asked, cart);
            Ok(is_current.then(|| (was_undecided, cart.name_checkout(asked.naming()))))
        });
        // A client that still waits repeats the request.
        let (mut cart, Some((was_undecided, (named, hint)))) = named.await? else {
            return Err(NotBought::Unknown);
        };
        asked.cart = named;
        if asked.means(&cart) && self.carts.clock.now_s() - cart.checked_at > CHECK_AFTER_S {
            cart = self.carts.check(owner).await?;
        }
        self.release_emptied(owner, &cart).await;
        asked.see(&cart);

        let is_first = hint == Hint::Added
            && !was_undecided
            && cart.away.is_none()
            && !self.carts.is_in_doubt(&cart);
        if !is_first
            && named != NO_CART
            && let Ok(known) = self
                .services
                .look_up(named, asked.key_names(), Consistency::Local)
                .await
        {
            if let Some(purchase) = Box::pin(self.paid(&asked, &known)).await {
                return self.answer(&asked, (cart, hint), purchase, None).await;
            }
            self.quotes.own = OwnUnits::new(&known.decision, Consistency::Local);
            // The shopper may have paid, and the hold has its URLs.
            if asked.repeats(&known) {
                asked.refused_url = None;
            }
        }
        if let Some(problem) = asked.refused_url.take() {
            return Err(NotBought::RefusedUrl(problem));
        }

        let proposal = match hint {
            Hint::OtherCart => Err(NotBought::KeyReused.into()),
            _ => Box::pin(self.propose(&asked, &mut cart)).await,
        };
        // Another region may have what this one lacks, so nothing is decided.
        if let Err(Refusal::Because(lacking @ NotBought::Unavailable(_))) = proposal {
            return Err(lacking);
        }
        asked.see(&cart);
        let (purchase, refusal) = Box::pin(self.decide(&asked, proposal)).await;
        self.answer(&asked, (cart, hint), purchase, refusal).await
    }
}
