//! The price of a cart: in the cart, in a quote, and at the checkout. The shopper never pays
//! another price than the one shown.

use std::time::Duration;

use orders_api::{
    Address, Cart, CheckoutQuote, CheckoutRequest, MAX_CART_CODES, QuoteRequest, QuoteResponse,
    WayToPay,
};
use orders_pricing::{
    DeliveryPlace, DiscountReason, Id, Place, Priced, Quote, Subject, Wanted, same_code,
};
use orders_records::{EnteredCard, gift_cards};
use storefront_types::{Country, Sku};
use texts::clean;

use super::{
    checkouts::{Bought, Checkouts, Found, NotBought},
    own_units::OwnUnits,
    purchase::{Attempts, Service},
    quotes::{self, Choice, NoQuote, Offers},
};
use crate::{
    cart::{CartQuote, CartRecord, Owner, Register, Shortage, ShownPrice, WantedCurrency},
    prices::PRICES_VALID_WITHOUT_CATALOG,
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

/// What the shopper accepted.
pub(super) enum Accepted {
    Price(Box<Priced>),
    /// An earlier checkout of the cart has bought it.
    Bought(Bought),
}

impl From<NoQuote> for NotBought {
    fn from(reason: NoQuote) -> Self {
        match reason {
            NoQuote::Unavailable => Self::Unavailable(Service::Database),
            NoQuote::EmptyCart => Self::EmptyCart,
            NoQuote::NotDelivered => Self::NotDelivered,
            NoQuote::NotDeliveredBy(parts) => Self::NotDeliveredBy(parts),
            NoQuote::NotPayable => Self::NotPayable,
            NoQuote::Invalid => Self::TooLarge,
        }
    }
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
        let region = region.cloned();
        Some(match self.quotes.settings.get().await {
            Some(settings) => settings.place(country, region, postal_code),
            None => Place { country, region }.with_code().into(),
        })
    }

    async fn delivery(&self, address: &Address) -> Option<DeliveryPlace> {
        let country = address.country.parse().ok();
        let region = address.region.as_ref();
        self.place(country, region, &address.postal_code).await
    }

    /// How the order is paid. Staff need not say it.
    fn payment(&self, way: Option<WayToPay>) -> Option<Wanted> {
        (self.needs_payment_method || way.is_some()).then(|| Wanted {
            has_provider: self.services.payments.are_offered(),
            way,
        })
    }

    /// What the shopper chose, for a new price of the cart.
    fn chosen(
        &self,
        cart: &CartRecord,
        request: &CheckoutRequest,
        delivery: Option<DeliveryPlace>,
    ) -> Choice {
        let quoted = cart.quote.as_ref().filter(|_| request.quote_id.is_some());
        let quoted = quoted.map(|quote| &quote.priced.quote);
        let way = request
            .way_to_pay
            .or_else(|| Some(quoted?.pay_later.as_ref()?.way));
        Choice {
            delivery,
            method: quoted.map(|quote| quote.shipping.method.clone()),
            seller_methods: quoted.map(Quote::seller_methods).unwrap_or_default(),
            payment: self.payment(way),
            ..Choice::default()
        }
    }

    /// The cart with its discounts. If the cart cannot be priced, the discounts are missing until
    /// the checkout.
    pub async fn show(&self, owner: &Owner, cart: &CartRecord) -> Cart {
        let mut shown = cart.shown();
        let priced = self.price_of_goods(cart).await;
        self.note_shown(owner, cart, priced.as_ref()).await;
        if let Some(priced) = priced {
            shown.discounts = quotes::discounts_on_goods(&priced);
            shown.total = Some(priced.goods());
        }
        shown
    }

    async fn price_of_goods(&self, cart: &CartRecord) -> Option<Priced> {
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
    pub(crate) async fn note_shown(
        &self,
        owner: &Owner,
        cart: &CartRecord,
        priced: Option<&Priced>,
    ) {
        let price = priced
            .map(ShownPrice::of)
            .filter(|price| Some(*price) != cart.list_price());
        let needs_view = self.carts.needs_view(owner, cart);
        if price == cart.shown_price && !needs_view {
            return;
        }
        let noted = self.carts.change(owner, |live| {
            if live.is_priced_like(cart) {
                live.shown_price = price;
                live.mark_seen(self.carts.seen_now());
            } else if needs_view {
                live.mark_unseen();
            }
            Ok(())
        });
        if let Err(error) = Box::pin(noted).await {
            tracing::warn!(%error, "a cart lacks the price that it showed");
        }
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
    pub(crate) async fn quote_response(
        &self,
        owner: &Owner,
        mut cart: CartRecord,
        request: QuoteRequest,
    ) -> Result<QuoteResponse, NotBought> {
        self.check_lines(&cart)?;
        let choice = self.choice_of(request).await?;
        let quote = self.new_quote(owner, &mut cart, choice).await?;
        if let Some(stored) = &cart.quote {
            self.note_shown(owner, &cart, Some(&stored.priced)).await;
        }
        Ok(quote)
    }

    pub(super) async fn choice_of(&self, request: QuoteRequest) -> Result<Choice, NotBought> {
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
            method,
            seller_methods,
            payment: self.payment(request.way_to_pay),
            ..Choice::default()
        })
    }

    async fn new_quote(
        &self,
        owner: &Owner,
        cart: &mut CartRecord,
        choice: Choice,
    ) -> Result<QuoteResponse, NotBought> {
        let delivery = choice.delivery.clone();
        let (mut priced, input) = self
            .quotes
            .price_with_input(&self.services.context, cart, choice)
            .await?;
        let same_price = quotes::same_price(cart.id, &priced, input);
        let offers = Offers::of(&mut priced);
        let delivery = delivery.ok_or(NotBought::NotDelivered)?;
        let quote = quotes::stored(cart, delivery, priced, self.carts.clock.now_s());
        let priced_cart = cart.clone();
        let stored = self.carts.change(owner, |cart| {
            // Another tab may have changed the cart. The checkout then makes a new quote.
            if cart.is_priced_like(&priced_cart) {
                cart.quote = Some(quote.clone());
            }
            Ok(())
        });
        *cart = stored.await?.0;
        let shown = quotes::shown(&priced_cart, &quote, &offers, self.price_valid);
        let mut response = QuoteResponse::from(shown);
        response.codes = Some(priced_cart.codes);
        response.same_price = same_price;
        Ok(response)
    }

    /// The price that the shopper accepted. Fails with a new quote if the cart costs something else
    /// now.
    pub(super) async fn accepted_price(
        &self,
        owner: &Owner,
        cart: &mut CartRecord,
        request: &CheckoutRequest,
        earlier: &Attempts,
    ) -> Result<Accepted, NotBought> {
        let delivery = self.delivery(&request.delivery_address).await;
        let is_valid = |quote: &&CartQuote| {
            let age = Duration::from_secs(
                u64::try_from(self.carts.clock.now_s() - quote.at).unwrap_or_default(),
            );
            Some(&quote.id) == request.quote_id.as_ref()
                && Some(quote.place()) == delivery
                && request
                    .way_to_pay
                    .is_none_or(|way| way == quote.priced.way_to_pay())
                && age < self.price_valid
        };
        if let Some(quote) = cart.quote.as_ref().filter(is_valid)
            && !self.quotes.has_blocked_card(&quote.priced).await
        {
            return Ok(Accepted::Price(Box::new(quote.priced.clone())));
        }
        let has_changed = self.refresh_prices(owner, cart).await?;
        self.check_lines(cart)?;
        let choice = self.chosen(cart, request, delivery.clone());
        let priced = self
            .quotes
            .price(&self.services.context, cart, choice.clone())
            .await?;
        let is_expected = match &request.quote_id {
            Some(id) => {
                quotes::stored(
                    cart,
                    delivery.ok_or(NotBought::NotDelivered)?,
                    priced.clone(),
                    self.carts.clock.now_s(),
                )
                .id == *id
            }
            // Without a quote, the shopper saw only the total of the cart.
            None => {
                !has_changed
                    && self.carts.has_seen(owner, cart)
                    && cart.has_shown(&priced)
                    && self.price_of_goods(cart).await.map(|now| now.goods())
                        == Some(priced.total())
            }
        };
        if is_expected {
            return Ok(Accepted::Price(Box::new(Priced {
                quote: priced.quote.into_stored(),
                ..priced
            })));
        }
        // An earlier checkout of this cart may have bought it at the old price, or taken the last
        // coupon, and its response was lost.
        let lines = cart.lines.clone();
        let ((found, _), quote) = tokio::join!(
            Box::pin(self.find_and_settle(owner, cart.id)),
            Box::pin(self.new_quote(owner, cart, choice)),
        );
        match found {
            Found::Recorded(order) => return Ok(Accepted::Bought(Bought::Placed(order))),
            Found::Accepted(order) => return Ok(Accepted::Bought(Bought::Accepted(order))),
            // The price lacks what the cart holds. The retry knows the hold.
            Found::Held if earlier.held.is_none() => return Err(NotBought::PaymentPending),
            Found::Held | Found::Nothing | Found::Unknown => {}
        }
        Err(NotBought::PriceChanged {
            lines,
            quote: Box::new(quote?.quote),
            used_up: Vec::new(),
        })
    }

    /// Compares old prices with the catalog, and returns whether one changed. Without a catalog,
    /// the prices in the cart are valid for a day.
    async fn refresh_prices(
        &self,
        owner: &Owner,
        cart: &mut CartRecord,
    ) -> Result<bool, NotBought> {
        let age = Duration::from_secs(
            u64::try_from(self.carts.clock.now_s() - cart.priced_at).unwrap_or_default(),
        );
        if age < self.price_valid {
            return Ok(false);
        }
        let skus: Vec<Sku> = cart.lines.iter().map(|line| line.sku.clone()).collect();
        let quotes = match self.catalog.prices(&self.services.context, &skus).await {
            Ok(quotes) => quotes,
            Err(error) if age < PRICES_VALID_WITHOUT_CATALOG => {
                tracing::debug!(%error, "a checkout uses the prices in the cart");
                return Ok(false);
            }
            Err(error) => {
                tracing::warn!(%error, "a checkout has no prices");
                return Err(NotBought::Unavailable(Service::Catalog));
            }
        };
        let (changed, has_changed) = self
            .carts
            .change(owner, |cart| {
                Ok(cart.reprice(&quotes, WantedCurrency::AsItIs, self.carts.clock.now_s()))
            })
            .await?;
        *cart = changed;
        Ok(has_changed)
    }

    /// Fails if the shop does not sell a line any more, or if the lines have several currencies.
    /// It does not sell test products together with real ones.
    fn check_lines(&self, cart: &CartRecord) -> Result<(), NotBought> {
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

    /// The inventory refused a coupon or gift card, and had the goods. Returns a quote without it.
    pub(super) async fn without_coupon(
        &self,
        owner: &Owner,
        request: &CheckoutRequest,
        refused: Vec<Shortage>,
    ) -> NotBought {
        let used_up = refused
            .iter()
            .map(|refused| refused.sku.to_string())
            .collect();
        let mut cart = match self.carts.load(owner).await {
            Ok(loaded) => loaded.record,
            Err(error) => return error.into(),
        };
        let delivery = self.delivery(&request.delivery_address).await;
        let choice = Choice {
            refused,
            ..self.chosen(&cart, request, delivery)
        };
        // The refused purchase has released what the cart held.
        let mut checkouts = self.clone();
        checkouts.quotes.own = OwnUnits::default();
        match checkouts.new_quote(owner, &mut cart, choice).await {
            Ok(response) => NotBought::PriceChanged {
                lines: Vec::new(),
                quote: Box::new(response.quote),
                used_up,
            },
            Err(reason) => reason,
        }
    }

    /// Adds the code of a discount or gift card, if it lowers what the shopper pays.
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
        let priced = self
            .quotes
            .price(&self.services.context, &cart, Choice::default())
            .await
            .map_err(|error| other(error.into()))?;
        let mut card = None;
        if priced
            .quote
            .explain
            .iter()
            .any(|why| matches!(&why.subject, Subject::Code(unknown) if same_code(unknown, code)))
        {
            let found = self.orders.gift_card(code).await;
            card = Some(
                found
                    .map_err(|_| other(NotBought::Unavailable(Service::Database)))?
                    .ok_or(Refused::Unknown)?,
            );
        } else if let Some(reason) = self.quotes.reason_against(&priced, code).await {
            return Err(Refused::Because(reason));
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
