//! What a shopper has sent and heard, for the checks.

use guarantees::{cart::Step, confirmed::Terms};
use orders_api::CheckoutRequest;
use storefront_token::Claims;
use storefront_types::{IdempotencyKey, OrderId};

/// The limits in docs/guarantees.md that a run can reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Limit {
    /// "Without a quote": a view or a checkout whose answer is unknown may have changed what the shop
    /// showed last.
    NoQuote,
    /// "Without a key": a request is recognized only by its terms.
    NoKey,
    /// "Unsaved changes": a fault can destroy a change before it is saved.
    UnsavedChange,
    /// "Older copies": a region that lacks PostgreSQL, or has not heard of a failover, uses its own copy.
    /// After the merge, lines that may be sold wait for the inventory.
    OlderCopy,
}

/// One press of "Buy now". It can be sent any number of times.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) key: Option<IdempotencyKey>,
    pub(crate) body: CheckoutRequest,
    /// The session of its tab.
    pub(crate) claims: Claims,
    pub(crate) quote: Option<Quoted>,
}

impl Request {
    /// Each confirmation has another street.
    pub(crate) fn street(&self) -> &str {
        &self.body.delivery_address.line1
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Quoted {
    pub(crate) cart: OrderId,
    pub(crate) id: String,
    pub(crate) terms: Terms,
    pub(crate) at_ms: u64,
    /// The quote of a refusal has the prices that the cart showed last, which can be older.
    pub(crate) has_catalog_prices: bool,
    /// [`History::changes`] at that time.
    pub(crate) changes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Order(OrderId),
    PriceChanged,
    /// A shortage or a decline, after which the key never buys.
    Final,
    Refused,
    /// No answer, one that asks for a payment or a retry, or a refusal to a session that has signed in.
    Unknown,
}

/// A request on its way through an edge, with all attempts that the edge makes.
#[derive(Clone, Debug)]
pub(crate) struct Sending {
    /// Its request id at the inventory.
    pub(crate) name: String,
    pub(crate) request: usize,
    /// Milliseconds since the Unix epoch.
    pub(crate) from_ms: u64,
    pub(crate) to_ms: u64,
    pub(crate) answer: Answer,
    /// The cart as the shop showed it last.
    pub(crate) seen: Option<Terms>,
    /// Why the shop may have shown another cart last.
    pub(crate) doubt: Option<Limit>,
    /// No fault and no change has come since the quote.
    pub(crate) is_quote_valid: bool,
    /// No fault can hit what it has written to the cart.
    pub(crate) is_safe: bool,
}

/// What a command has done to the ledger.
#[derive(Clone, Debug)]
pub(crate) struct Effect {
    /// The request id.
    pub(crate) by: String,
    pub(crate) at_ms: u64,
    pub(crate) is_checkout: bool,
    pub(crate) made: Option<OrderId>,
    pub(crate) ended: Option<OrderId>,
    /// The cart had used up its ids.
    pub(crate) has_closed: bool,
}

/// Something that the shopper has done with the cart.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    pub(crate) at_ms: u64,
    /// Without any limit of the guarantees.
    pub(crate) strict: Option<Step>,
    /// What takes its place within a limit.
    pub(crate) allowed: Option<(Limit, Vec<Step>)>,
}

#[derive(Default)]
pub(crate) struct History {
    pub(crate) requests: Vec<Request>,
    pub(crate) sendings: Vec<Sending>,
    pub(crate) events: Vec<Event>,
    /// Each payment on the provider's page, with the request that led there.
    pub(crate) paid: Vec<(OrderId, usize)>,
    /// Requests that may have changed the cart or its price.
    pub(crate) changes: usize,
    /// When the shopper took something out of the cart.
    pub(crate) removals_ms: Vec<u64>,
}
