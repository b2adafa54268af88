//! Prices a draft for staff, and puts one into the cart of a shopper.

use std::sync::Arc;

use orders_api::{QuoteRequest, QuoteResponse};
use orders_pricing::Priced;
use orders_records::drafts::{DraftCode, DraftContent};

use crate::{
    cart::{CartError, CartRecord, Owner},
    checkout::{
        checkouts::{Checkouts, NotBought},
        quoting::{
            draft::DraftTerms,
            quotes::{self, Offers},
        },
    },
};

impl Checkouts {
    /// Nobody can buy this quote. The cart of `keeper` only keeps the rates of the quote hook.
    pub async fn quote_draft(
        &self,
        keeper: &Owner,
        mut goods: CartRecord,
        content: &DraftContent,
        request: QuoteRequest,
    ) -> Result<(Priced, QuoteResponse), NotBought> {
        self.check_lines(&goods)?;
        let mut choice = self.choice_of(request).await?;
        choice.draft = Some(Arc::new(DraftTerms {
            content: content.clone(),
            unit: None,
        }));
        if self.quotes.hook.is_on() {
            goods.rates = self.carts.load(keeper).await?.record.rates;
        }
        let now_s = self.carts.clock.now_s();
        choice.rates = Vec::from_iter(self.rates_for_quote(&goods, &choice).await?);
        for rates in &mut choice.rates {
            rates.quoted_at = Some(now_s);
        }
        self.keep_rates(keeper, &choice.rates).await?;
        let delivery = choice.delivery.clone().ok_or(NotBought::NotDelivered)?;
        let context = &self.services.context;
        let (mut priced, input) = self
            .quotes
            .price_with_input(context, &goods, choice)
            .await?;
        let offers = Offers::of(&mut priced);
        let quote = quotes::stored(&goods, delivery, priced, now_s);
        let shown = quotes::shown(&goods, &quote, &offers, self.price_valid);
        let mut response = QuoteResponse::from(shown);
        response.rates_source = input.rates_source();
        Ok((quote.priced, response))
    }

    /// Returns the cart, and whether it has the draft now. See [`CartRecord::take_draft`].
    pub async fn take_draft(
        &mut self,
        owner: &Owner,
        (goods, code): (&CartRecord, DraftCode),
        replaces_cart: bool,
    ) -> Result<(CartRecord, bool), CartError> {
        let change = self.carts.change(owner, |cart| {
            Ok(cart.take_draft(goods, code, replaces_cart, self.carts.clock.moment()))
        });
        let (cart, is_filled) = change.await?;
        self.follow_hold(owner, &cart).await;
        Ok((cart, is_filled))
    }
}
