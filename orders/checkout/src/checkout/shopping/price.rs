//! The price of a cart: in the cart, in a quote, and with a code.

use orders_api::{Cart, CheckoutQuote, MAX_CART_CODES, PaymentMethod, QuoteRequest, QuoteResponse};
use orders_pricing::{DeliveryPlace, DiscountReason, Id, Place, Priced, Wanted, same_code};
use orders_records::{EnteredCard, gift_cards};
use storefront_types::Country;
use texts::clean;

use crate::{
    cart::{CartError, CartQuote, CartRecord, Owner, Register, Shortage, ShownPrice, StoredRates},
    checkout::{
        checkouts::{Checkouts, NotBought},
        ledger::purchase::Service,
        quoting::{
            codes,
            quotes::{self, Choice, NoQuote, Offers},
            regions,
        },
    },
};

/// Why a code does not lower the price.
#[derive(Debug)]
pub enum Refused {
    Unknown,
    TooMany,
    /// The discount's first condition that fails.
    Because(DiscountReason),
    Other(NotBought),
}

impl Checkouts {
    /// The place that decides about tax and shipping. `None` without a country.
    pub async fn place(
        &self,
        country: Option<Country>,
        region: Option<&String>,
        postal_code: &str,
    ) -> Option<DeliveryPlace> {
        let country = country?;
        let given = region.map(String::as_str);
        let region = regions::given_or_derived(country.as_str(), given, postal_code);
        Some(match self.quotes.settings.get().await {
            Some(settings) => settings.place(country, region, postal_code),
            None => Place { country, region }.with_code().into(),
        })
    }

    /// How the order is paid. Staff need not say it.
    pub(crate) fn payment(&self, way: Option<PaymentMethod>) -> Option<Wanted> {
        (self.needs_payment_method || way.is_some()).then(|| Wanted {
            has_provider: self.services.payments.are_offered(),
            way,
        })
    }

    /// The cart with its discounts. If its price cannot be calculated or stored, the discounts are
    /// missing until the checkout.
    pub async fn show(&self, owner: &Owner, cart: &CartRecord) -> Cart {
        let mut shown = cart.shown();
        let priced = self.price_of_goods(cart).await;
        let is_noted = self.note_shown(owner, cart, priced.as_ref()).await;
        if let Some(priced) = priced.filter(|_| is_noted) {
            shown.discounts = quotes::discounts_on_goods(&priced);
            shown.total = Some(priced.goods());
        }
        shown
    }

    pub(crate) async fn price_of_goods(&self, cart: &CartRecord) -> Option<Priced> {
        cart.total()?;
        let preview = Choice {
            is_preview: true,
            ..Choice::default()
        };
        self.quotes
            .price(&self.services.context, cart, preview)
            .await
            .ok()
    }

    /// Stores that the shopper sees this copy, and at which price. A cart without deductions needs
    /// no write, unless a fault may have changed it.
    ///
    /// Returns whether the shopper may see the price. A checkout without a quote could charge more
    /// than one that the cart does not know.
    pub(crate) async fn note_shown(
        &self,
        owner: &Owner,
        cart: &CartRecord,
        priced: Option<&Priced>,
    ) -> bool {
        let price = priced
            .map(ShownPrice::of)
            .filter(|price| Some(*price) != cart.list_price());
        let needs_view = self.carts.needs_view(owner, cart);
        let is_known = price == cart.shown_price;
        if is_known && !needs_view {
            return true;
        }
        let noted = self.carts.change(owner, |live| {
            if live.is_priced_like(cart) {
                live.shown_price = price;
                live.mark_seen(self.carts.seen_now());
                return Ok(true);
            }
            if needs_view {
                live.mark_unseen();
            }
            // A later change has a view of its own. An older copy is the row, while Redis is lost.
            Ok(live.version > cart.version)
        });
        let is_stored = match Box::pin(noted).await {
            Ok((_, is_stored)) => is_stored,
            Err(error) => {
                tracing::warn!(%error, "cannot store the view of a cart");
                false
            }
        };
        is_stored || is_known || price.is_none()
    }

    /// Prices the cart for an address, and keeps the quote with the cart.
    pub async fn quote(
        &self,
        owner: &Owner,
        cart: CartRecord,
        request: QuoteRequest,
    ) -> Result<CheckoutQuote, NotBought> {
        Ok(self.quote_response(owner, cart, request).await?.quote)
    }

    /// Like [`Self::quote`], with the rest of what a checkout page shows.
    pub async fn quote_response(
        &self,
        owner: &Owner,
        cart: CartRecord,
        request: QuoteRequest,
    ) -> Result<QuoteResponse, NotBought> {
        self.check_lines(&cart)?;
        let choice = self.choice_of(request).await?;
        let rates = self.rates_for_quote(&cart, &choice).await?;
        self.show_quote(owner, cart, choice, rates).await
    }

    /// Like [`Self::quote_response`], for a request that goes on to buy. It never calls the quote hook,
    /// and returns `None` if no earlier quote had these rates.
    pub async fn quote_at_known_rates(
        &self,
        owner: &Owner,
        cart: CartRecord,
        request: QuoteRequest,
    ) -> Result<Option<QuoteResponse>, NotBought> {
        self.check_lines(&cart)?;
        let choice = self.choice_of(request).await?;
        let mut rates = None;
        if let Some((request, _)) = self.quotes.hook_request(&cart, &choice).await? {
            rates = request.find(self.quoted_rates(&cart));
            if rates.is_none() {
                return Ok(None);
            }
        }
        self.show_quote(owner, cart, choice, rates).await.map(Some)
    }

    async fn show_quote(
        &self,
        owner: &Owner,
        mut cart: CartRecord,
        choice: Choice,
        rates: Option<StoredRates>,
    ) -> Result<QuoteResponse, NotBought> {
        let quote = self.quote_at(owner, &mut cart, choice, rates).await?;
        if let Some(stored) = &cart.quote
            && !self.note_shown(owner, &cart, Some(&stored.priced)).await
        {
            let reason = "the cart cannot store the price of its quote".to_owned();
            return Err(CartError::Unavailable(reason).into());
        }
        Ok(quote)
    }

    pub(crate) async fn choice_of(&self, request: QuoteRequest) -> Result<Choice, NotBought> {
        let address = request.delivery_address;
        let postal_code = address.postal_code.as_deref().unwrap_or_default();
        let delivery = self
            .place(Some(address.country), address.region.as_ref(), postal_code)
            .await;
        let method = request
            .shipping_method
            .map(Id::try_from)
            .transpose()
            .map_err(|_| NotBought::NotDelivered)?;
        let chosen = request.seller_methods.into_iter();
        let seller_methods = chosen
            .map(|(seller, method)| Id::try_from(method).map(|method| (seller, method)))
            .collect::<Result<_, _>>()
            .map_err(|_| NotBought::NotDelivered)?;
        Ok(Choice {
            delivery,
            address: Some(Box::new(address)),
            method,
            seller_methods,
            payment: self.payment(request.way_to_pay),
            ..Choice::default()
        })
    }

    pub(crate) async fn new_quote(
        &self,
        owner: &Owner,
        cart: &mut CartRecord,
        choice: Choice,
    ) -> Result<QuoteResponse, NotBought> {
        let rates = self.rates_for_quote(cart, &choice).await?;
        self.quote_at(owner, cart, choice, rates).await
    }

    async fn quote_at(
        &self,
        owner: &Owner,
        cart: &mut CartRecord,
        mut choice: Choice,
        mut rates: Option<StoredRates>,
    ) -> Result<QuoteResponse, NotBought> {
        let delivery = choice.delivery.clone();
        choice.rates = rates.iter().cloned().collect();
        let context = &self.services.context;
        let (mut priced, input) = match self.quotes.price_with_input(context, cart, choice).await {
            Ok(priced) => priced,
            Err(reason) => {
                // The shopper's next choice needs no call.
                Box::pin(self.keep_rates(owner, rates.as_slice())).await?;
                return Err(reason.into());
            }
        };
        let of_hook = input.of_hook.clone();
        let rates_source = input.rates_source();
        let tax_basis = input.tax_basis.clone();
        let same_price = quotes::same_price(cart.id, &priced, input);
        let mut unused_codes = Vec::new();
        if !cart.codes.is_empty()
            && let Some(settings) = self.quotes.settings.get().await
        {
            let unused = |code: &String| codes::unused(&settings, &priced.quote, code);
            unused_codes.extend(cart.codes.iter().filter_map(unused));
        }
        let offers = Offers::of(&mut priced);
        let delivery = delivery.ok_or(NotBought::NotDelivered)?;
        let quote = CartQuote {
            rates: of_hook,
            tax_basis,
            ..quotes::stored(cart, delivery, priced, self.carts.clock.now_s())
        };
        if let Some(rates) = &mut rates {
            rates.quoted_at = Some(quote.at);
        }
        let priced_cart = cart.clone();
        let stored = self.carts.change(owner, |cart| {
            // Another tab may have changed the cart. The checkout then makes a new quote.
            if cart.is_priced_like(&priced_cart) {
                cart.quote = Some(quote.clone());
            }
            if let Some(rates) = &rates {
                cart.keep_rates(rates);
            }
            Ok(())
        });
        *cart = stored.await?.0;
        let shown = quotes::shown(&priced_cart, &quote, &offers, self.price_valid);
        let mut response = QuoteResponse::from(shown);
        response.codes = Some(priced_cart.codes);
        response.same_price = same_price;
        response.unused_codes = unused_codes;
        response.rates_source = rates_source;
        Ok(response)
    }

    /// Fails if the shop does not sell a line any more, or if the lines have several currencies.
    /// It does not sell test products together with real ones.
    pub(crate) fn check_lines(&self, cart: &CartRecord) -> Result<(), NotBought> {
        let is_real = cart.lines.iter().any(|line| !line.sku.is_test());
        let lines = cart.lines.iter();
        let not_sold =
            lines.filter(|line| line.unit_price.is_none() || is_real && line.sku.is_test());
        let not_sold: Vec<_> = not_sold
            .map(|line| Shortage {
                sku: line.sku.clone(),
                requested: line.quantity.into(),
                available: 0,
            })
            .collect();
        if !not_sold.is_empty() {
            return Err(NotBought::NotSold(not_sold));
        }
        let mut currencies = cart
            .lines
            .iter()
            .filter_map(|line| line.unit_price)
            .map(|price| price.currency());
        let first = currencies.next().ok_or(NotBought::EmptyCart)?;
        if currencies.all(|currency| currency == first) {
            Ok(())
        } else {
            Err(NotBought::MixedCurrencies)
        }
    }

    /// Adds the code of a discount or gift card, if it can lower what the shopper pays with any
    /// address and shipping method.
    pub async fn add_code(&mut self, owner: &Owner, code: &str) -> Result<CartRecord, Refused> {
        let other = |reason: NotBought| Refused::Other(reason);
        let code = &self.quotes.spelled(code).await;
        let mut cart = self
            .carts
            .load(owner)
            .await
            .map_err(|error| other(error.into()))?
            .record;
        self.follow_hold(owner, &cart).await;
        if cart.codes.iter().any(|known| same_code(known, code)) {
            return Ok(cart);
        }
        if cart.codes.len() + cart.gift_cards.len() >= MAX_CART_CODES {
            return Err(Refused::TooMany);
        }
        cart.codes.push(clean::line(code));
        let goods = Choice {
            ignores_shipping: true,
            ..Choice::default()
        };
        let priced = self.quotes.price(&self.services.context, &cart, goods);
        let priced = priced.await.map_err(|error| other(error.into()))?;
        let settings = self.quotes.settings.get().await;
        let settings = settings.ok_or_else(|| other(NoQuote::Unavailable.into()))?;
        let mut card = None;
        if settings.discount_of(code).is_none() {
            let found = self.orders.gift_card(code).await;
            card = Some(
                found
                    .map_err(|_| other(NotBought::Unavailable(Service::Database)))?
                    .ok_or(Refused::Unknown)?,
            );
        } else if let Some(unused) = codes::unused(&settings, &priced.quote, code)
            && !codes::depends_on_delivery(&unused)
        {
            return Err(Refused::Because(unused.reason));
        }
        let change = self.carts.change(owner, |cart| {
            match &card {
                Some(card) if cart.gift_cards.contains(card) => {}
                Some(card) => cart.gift_cards.push(card.clone()),
                None => cart.codes.push(clean::line(code)),
            }
            cart.changed();
            Ok(())
        });
        change
            .await
            .map(|(cart, ())| cart)
            .map_err(|error| other(error.into()))
    }

    /// Removes a code. `code` can also be the id of a gift card.
    pub async fn remove_code(&self, owner: &Owner, code: &str) -> Result<CartRecord, NotBought> {
        let spelled = self.quotes.spelled(code).await;
        let change = self.carts.change(owner, |cart| {
            let is_meant = |known: &str| same_code(known, code) || same_code(known, &spelled);
            cart.codes.retain(|known| !is_meant(known));
            cart.gift_cards.retain(|EnteredCard { id, .. }| {
                id.as_str() != code && *id != gift_cards::id_of(code)
            });
            // Another copy may have the code.
            for name in [code, &spelled, gift_cards::id_of(code).as_str()] {
                cart.touch(Register::of_code(name));
            }
            cart.changed();
            Ok(())
        });
        Ok(change.await?.0)
    }
}
