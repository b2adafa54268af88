//! Prices a cart that no shopper has yet, by the rules of a checkout.

use orders_api::{Estimate, QuoteRequest, Saving};
use orders_pricing::{Effect, Priced, QuoteLine, Settings};

use crate::{
    cart::CartRecord,
    checkout::{
        checkouts::{Checkouts, NotBought},
        quoting::{
            codes,
            quotes::{self, Choice, NoQuote, Offers},
        },
    },
};

/// Returns whether a discount lowers the sum of all goods, and not certain products.
pub(crate) fn is_for_order(settings: &Settings, id: &str) -> bool {
    let discount = settings.discount(id);
    discount.is_some_and(|discount| matches!(discount.effect, Effect::Order { .. }))
}

fn savings(priced: &Priced, settings: &Settings) -> Vec<Saving> {
    let saving = |discount: orders_api::Deduction| {
        let deduction = |line: &QuoteLine| {
            let mut deductions = line.discounts.iter();
            let deduction = deductions.find(|deduction| deduction.id.as_str() == discount.id)?;
            Some((line.sku.clone(), deduction.amount))
        };
        let lines = priced.quote.lines.iter().filter_map(deduction).collect();
        let known = settings.discount(&discount.id);
        Saving {
            code: known.and_then(|known| known.code.clone()),
            amount: discount.amount.amount(),
            lines,
            is_for_order: is_for_order(settings, &discount.id),
            id: discount.id,
            name: discount.name,
        }
    };
    priced.cost().discounts.into_iter().map(saving).collect()
}

impl Checkouts {
    /// `None` if the shop does not deliver like this.
    pub(super) async fn price_if_delivered(
        &self,
        cart: &CartRecord,
        mut choice: Choice,
    ) -> Result<Option<Priced>, NotBought> {
        let priced = async move {
            if choice.rates.is_empty() {
                let rates = self.rates_for_quote(cart, &choice).await?;
                choice.rates.extend(rates);
            }
            let context = &self.services.context;
            self.quotes.price(context, cart, choice).await
        };
        match priced.await {
            Ok(priced) => Ok(Some(priced)),
            Err(
                NoQuote::NotDelivered
                | NoQuote::NotDeliveredBy(_)
                | NoQuote::NotPayable
                | NoQuote::NoPostcode
                | NoQuote::EmptyCart,
            ) => Ok(None),
            Err(
                reason @ (NoQuote::Unavailable
                | NoQuote::Invalid
                | NoQuote::NoRates
                | NoQuote::NoBalance
                | NoQuote::Draft(_)),
            ) => Err(reason.into()),
        }
    }

    /// Returns the price, the discounts and the reasons against codes. The caller adds the cart.
    pub(crate) async fn estimate(
        &self,
        cart: &CartRecord,
        delivery: Option<QuoteRequest>,
    ) -> Result<Estimate, NotBought> {
        let mut estimate = Estimate::default();
        let mut priced = None;
        if let Some(request) = delivery
            && let Ok(choice) = self.choice_of(request).await
            && let Some(place) = choice.delivery.clone()
            && let Some(mut delivered) = self.price_if_delivered(cart, choice).await?
        {
            priced = Some(delivered.clone());
            let offers = Offers::of(&mut delivered);
            let quote = quotes::stored(cart, place, delivered, self.carts.clock.now_s());
            estimate.quote = Some(quotes::shown(cart, &quote, &offers, self.price_valid));
        }
        if priced.is_none() {
            priced = self.price_if_delivered(cart, Choice::default()).await?;
        }
        if let Some(priced) = priced
            && let Some(settings) = self.quotes.settings.get().await
        {
            estimate.savings = savings(&priced, &settings);
            for code in &cart.codes {
                let unused = codes::unused(&settings, &priced.quote, code);
                let useless = unused.map(|unused| (unused.code, unused.reason));
                estimate.useless_codes.extend(useless);
            }
        }
        Ok(estimate)
    }
}
