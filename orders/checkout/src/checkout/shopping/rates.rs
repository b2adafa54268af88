//! When a cart gets new rates from the quote hook, and when it uses those that it has.

use std::{collections::BTreeMap, time::Duration};

use orders_api::{Destination, QuoteRequest, has_postcodes};
use orders_pricing::{Priced, Quote};

use crate::{
    cart::{CartError, CartQuote, CartRecord, Owner, StoredRates},
    checkout::{
        checkouts::{Checkouts, NotBought},
        quoting::quotes::{Choice, NoQuote},
    },
};

/// A page whose shipping method the shop's tables lack asks again at once. It waits only for one timeout.
const FALLBACK_REUSE: Duration = Duration::from_secs(5);

/// A form sends a blank postcode until the shopper has typed it.
fn awaits_postcode(address: &Destination) -> bool {
    let postal_code = address.postal_code.as_deref();
    postal_code.is_some_and(|typed| typed.trim().is_empty())
        && has_postcodes(address.country.as_str())
}

impl Checkouts {
    /// The only caller of the hook: the request must not reserve or charge anything afterwards. `None`
    /// without a hook.
    pub(super) async fn rates_for_quote(
        &self,
        cart: &CartRecord,
        choice: &Choice,
    ) -> Result<Option<StoredRates>, NoQuote> {
        let Some((request, input)) = self.quotes.hook_request(cart, choice).await? else {
            return Ok(None);
        };
        if choice.address.as_deref().is_some_and(awaits_postcode) {
            return Err(NoQuote::NoPostcode);
        }
        let is_reusable = |stored: &StoredRates| match stored.rates {
            Some(_) => self.is_fresh(stored.fetched_at, self.price_valid),
            None => stored.quoted_at.is_none() && self.is_fresh(stored.fetched_at, FALLBACK_REUSE),
        };
        if let Some(stored) = request.find(cart.rates.clone()).filter(is_reusable) {
            return Ok(Some(stored));
        }
        let call = self
            .quotes
            .hook
            .call(&request.endpoint, &request.body, &input);
        let rates = Box::pin(call).await.map_err(|_| NoQuote::NoRates)?;
        Ok(Some(StoredRates {
            request: request.hash,
            rates,
            fetched_at: self.carts.clock.now_s(),
            quoted_at: None,
        }))
    }

    /// The rates with which a checkout may buy.
    pub(crate) fn quoted_rates(&self, cart: &CartRecord) -> Vec<StoredRates> {
        let is_valid = |stored: &&StoredRates| {
            let quoted_at = stored.quoted_at;
            quoted_at.is_some_and(|at| self.is_fresh(at, self.price_valid))
        };
        cart.rates.iter().filter(is_valid).cloned().collect()
    }

    /// Returns whether the cart's quote has the rates of today's hook for the chosen address.
    pub(crate) async fn has_rates_for(
        &self,
        quote: &CartQuote,
        cart: &CartRecord,
        choice: &Choice,
    ) -> bool {
        let quoted = quote.rates.as_ref().map(|rates| &rates.request);
        if !self.quotes.hook.is_on() {
            return quoted.is_none();
        }
        let locked = cart.at_prices_of(&quote.priced);
        let wanted = Box::pin(self.quotes.hook_request(&locked, choice)).await;
        wanted.is_ok_and(|wanted| wanted.as_ref().map(|(request, _)| &request.hash) == quoted)
    }

    /// Returns the changed cart, if there are any rates.
    pub(super) async fn keep_rates(
        &self,
        owner: &Owner,
        rates: &[StoredRates],
    ) -> Result<Option<CartRecord>, CartError> {
        if rates.is_empty() {
            return Ok(None);
        }
        let kept = self.carts.change(owner, |cart| {
            rates.iter().for_each(|stored| cart.keep_rates(stored));
            Ok(())
        });
        Ok(Some(kept.await?.0))
    }

    /// Gives one cart the rates of another. Returns it, if there are any.
    pub async fn copy_rates(
        &self,
        from: &Owner,
        to: &Owner,
    ) -> Result<Option<CartRecord>, CartError> {
        if !self.quotes.hook.is_on() {
            return Ok(None);
        }
        let rates = self.carts.load(from).await?.record.rates;
        Box::pin(self.keep_rates(to, &rates)).await
    }

    /// Returns whether the hook delivers the goods of an order to another address, at the order's tax
    /// rates. Live shipping prices differ between any two postcodes, so they do not count. The shop's
    /// tables cannot tell, so a failure of the hook is an error.
    pub async fn has_same_tax_at(
        &self,
        goods: &CartRecord,
        bought: &Quote,
        address: Destination,
    ) -> Result<bool, NotBought> {
        let pick_up = bought.shipping.pick_up.as_ref();
        let request = QuoteRequest {
            delivery_address: address,
            shipping_method: pick_up.map(|_| bought.shipping.method.as_str().to_owned()),
            seller_methods: BTreeMap::new(),
            way_to_pay: None,
        };
        let mut choice = self.choice_of(request).await?;
        choice.payment = None;
        let rates = self.rates_for_quote(goods, &choice).await?;
        if rates.as_ref().is_some_and(|stored| stored.rates.is_none()) {
            return Err(NoQuote::NoRates.into());
        }
        choice.rates.extend(rates);
        let moved = self.price_if_delivered(goods, choice).await?;
        Ok(moved.is_some_and(|Priced { quote, .. }| {
            let mut lines = quote.lines.iter().zip(&bought.lines);
            quote.shipping.pick_up.is_some() == pick_up.is_some()
                && lines.all(|(new, old)| new.tax_ppm == old.tax_ppm)
        }))
    }
}
