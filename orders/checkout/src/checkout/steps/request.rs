//! A checkout request as the inventory knows it, and its comparison with an earlier hold or sale.

use std::sync::Arc;

use inventory_api::{
    CartReservation, Checkout, CheckoutDecision, CheckoutIntent, CheckoutOutcome, Terms,
};
use orders_api::{CheckoutRequest, Order, OrderStatus};
use orders_records::AcceptedOrder;
use storefront_types::{IdempotencyKey, OrderId, Problem};
use texts::zone::Zone;
use uuid::Uuid;

use crate::{
    cart::{CartRecord, NO_CART, Names, Owner, Units, ids, order_id},
    checkout::{
        checkouts::{CheckoutCall, Checkouts},
        quoting::quote_id::{QuoteId, price_hash},
        search::units_of,
    },
    digest::{hash, hash_of},
    return_urls::AllowedUrls,
};

/// The goods of a request that names no quote, and whose cart this region no longer has.
const ANY_GOODS: [u8; 6] = [0; 6];

pub(super) struct Asked {
    pub(super) owner: Owner,
    pub(super) key: Option<IdempotencyKey>,
    pub(super) request: CheckoutRequest,
    pub(super) network: Option<Arc<str>>,
    pub(super) language: Option<Arc<str>>,
    pub(super) time_zone: Option<Zone>,
    pub(super) responds_async: bool,
    pub(super) wants_news: bool,
    pub(super) urls: AllowedUrls,
    /// Why the request can only continue an earlier checkout.
    pub(super) refused_url: Option<Box<Problem>>,
    pub(super) quote: Option<QuoteId>,
    pub(super) at_ms: i64,
    /// The cart that the request means.
    pub(super) cart: OrderId,
    /// One for a key, and a second one after a sign-in. Without a key, one for the request.
    pub(super) names: Vec<Uuid>,
    terms: Terms,
    /// Otherwise, the request means what the shopper saw last.
    names_goods: bool,
    seen: Option<Units>,
}

/// How a request differs from the hold or sale that the inventory has for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Difference {
    /// Its key came first with other terms.
    KeyReused,
    OtherTerms,
}

pub(super) fn names_of(checkouts: &Checkouts, owner: &Owner, key: &IdempotencyKey) -> Vec<Uuid> {
    let shoppers = std::iter::once(owner.shopper).chain(checkouts.carts.recent_guest);
    let name = |shopper| Uuid::from_bytes(hash_of(&(shopper, key)));
    shoppers.map(name).collect()
}

pub(super) fn asks_for(asked: Terms, made: Terms) -> bool {
    asked.details == made.details && [ANY_GOODS, made.goods].contains(&asked.goods)
}

impl Asked {
    pub(super) fn new(
        checkouts: &Checkouts,
        call: CheckoutCall,
        listed: Option<(Units, &str)>,
    ) -> Self {
        let CheckoutCall {
            owner,
            key,
            request,
            asked_at_ms,
            network,
            language,
            time_zone,
            responds_async,
            wants_news,
        } = call;
        let CheckoutRequest {
            delivery_address,
            billing,
            cart_id: _,
            quote_id,
            contact,
            payment_method,
            way_to_pay,
        } = &request;
        let quote = quote_id.as_deref().map(QuoteId::read);
        let choices = quote.as_ref().and_then(|quote| quote.choices.as_ref());
        let quoted_way = choices
            .filter(|_| listed.is_none())
            .map(|choices| choices.way);
        let way = way_to_pay.filter(|way| Some(*way) != quoted_way);
        let details = hash_of(&(delivery_address, billing, contact, payment_method, way));
        let quoted = quote.as_ref().map(|quote| hash(quote.price));
        let goods = listed.as_ref().map(hash_of).or(quoted);
        Self {
            names: match &key {
                Some(key) => names_of(checkouts, &owner, key),
                None => vec![Uuid::from_bytes(hash_of(&request))],
            },
            at_ms: asked_at_ms.unwrap_or(checkouts.carts.clock.now_ms()),
            terms: Terms::new(details, goods.unwrap_or(ANY_GOODS)),
            names_goods: goods.is_some(),
            seen: listed.map(|(units, _)| units),
            cart: NO_CART,
            urls: AllowedUrls::default(),
            refused_url: None,
            owner,
            key,
            quote,
            request,
            network,
            language,
            time_zone,
            responds_async,
            wants_news,
        }
    }

    pub(super) fn naming(&self) -> Names<'_> {
        let quoted = self.quote.as_ref().and_then(|quote| quote.choices.as_ref());
        Names {
            cart: self.request.cart_id.or(quoted.map(|choices| choices.cart)),
            quote: self.request.quote_id.as_deref(),
            key: self.key.as_ref(),
        }
    }

    pub(super) fn key_names(&self) -> &[Uuid] {
        if self.key.is_some() { &self.names } else { &[] }
    }

    /// Unpaid units count under this id, until the inventory has chosen that of the order.
    pub(super) fn counted(&self) -> OrderId {
        OrderId::new(self.names[0])
    }

    /// Returns whether this copy has the cart to buy.
    pub(super) fn means(&self, copy: &CartRecord) -> bool {
        copy.id == self.cart && !copy.lines.is_empty()
    }

    /// Without a quote, the goods are those that the copy showed last.
    pub(super) fn see(&mut self, copy: &CartRecord) {
        if !self.names_goods {
            self.seen = self.means(copy).then(|| copy.units());
            let shown = |units| hash_of(&(units, copy.entered_codes(), copy.last_shown()));
            self.terms.goods = self.seen.as_ref().map_or(ANY_GOODS, shown);
        }
    }

    pub(super) fn checkout(&self) -> Checkout {
        let mut checkout = Checkout::new(self.cart.into(), CheckoutIntent::Refuse);
        checkout.names.clone_from(&self.names);
        checkout.has_key = self.key.is_some();
        checkout.asked_at_ms = self.at_ms.try_into().unwrap_or_default();
        checkout.terms = self.terms;
        checkout
    }

    /// Returns whether the request's key came first with other terms than this request has.
    pub(super) fn reuses_key(&self, key_terms: Option<Terms>) -> bool {
        key_terms.is_some_and(|first| {
            first.details != self.terms.details
                || (self.names_goods && first.goods != self.terms.goods)
        })
    }

    /// The one comparison before any success or payment. `recorded` serves for a sale without its memo.
    pub(super) fn difference(
        &self,
        key_terms: Option<Terms>,
        found: &CartReservation,
        recorded: Option<&Order>,
    ) -> Option<Difference> {
        let id = order_id(found.id);
        let is_other_cart = |cart| !ids(cart).contains(&id);
        if self.reuses_key(key_terms) || self.request.cart_id.is_some_and(is_other_cart) {
            return Some(Difference::KeyReused);
        }
        if let Some(made) = found.terms {
            let is_same = asks_for(key_terms.unwrap_or(self.terms), made);
            return (!is_same).then_some(Difference::OtherTerms);
        }
        // Another command than a checkout has made it, or the inventory has forgotten its terms.
        let memo = found.memo.as_ref().and_then(AcceptedOrder::decode);
        let shown = memo
            .as_ref()
            .map(|memo| memo.show(id, OrderStatus::Accepted));
        let is_own = self.key.is_some() && memo.as_ref().is_some_and(|memo| memo.key == self.key);
        let is_repeat = is_own || key_terms.is_some();
        let is_same = memo.is_none_or(|memo| self.fits_memo(&memo))
            && (shown.as_ref().or(recorded)).is_none_or(|order| self.fits_order(order, is_repeat));
        match (is_same, is_own) {
            (true, _) => None,
            (false, true) => Some(Difference::KeyReused),
            (false, false) => Some(Difference::OtherTerms),
        }
    }

    /// Returns whether the inventory has a hold or a sale with the request's terms.
    pub(super) fn repeats(&self, known: &CheckoutOutcome) -> bool {
        matches!(&known.decision, CheckoutDecision::Found(found)
            if (found.is_held() || found.is_sold())
                && self.difference(known.key_terms, found, None).is_none())
    }

    fn fits_memo(&self, order: &AcceptedOrder) -> bool {
        let request = &self.request;
        let has_price = |quote: &QuoteId| quote.price == price_hash(self.cart, &order.priced);
        self.quote.as_ref().is_none_or(has_price)
            && request.contact == order.contact
            && (order.payment.as_ref()).is_none_or(|paid| paid.method == request.payment_method)
            && (request.way_to_pay).is_none_or(|way| way == order.priced.way_to_pay())
    }

    fn fits_order(&self, order: &Order, is_repeat: bool) -> bool {
        let mut units = units_of(order);
        units.sort();
        let sent = &self.request.delivery_address;
        let derived = sent.clone().with_derived_region();
        (order.delivery_address == *sent || order.delivery_address == derived)
            && order.billing == self.request.billing
            && (is_repeat || self.seen.as_ref().is_none_or(|seen| *seen == units))
    }
}
