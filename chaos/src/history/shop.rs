//! The history of the shoppers, and the contents of both stores after the run.

use guarantees::{Units, confirmed::Terms};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Confirmed, FinalState, Heard, Out, Request};

/// Units of one SKU.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    pub sku: String,
    pub qty: u64,
}

impl Line {
    pub(crate) fn all_of(units: &Units) -> Vec<Self> {
        let line = |(sku, qty): (&String, &u64)| Self {
            sku: sku.clone(),
            qty: *qty,
        };
        units.iter().map(line).collect()
    }
}

/// One attempt at a checkout.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Checkout {
    pub shopper: u64,
    /// The `Idempotency-Key`. A retry has the same key, also at another edge.
    pub key: String,
    /// `host:port`.
    pub edge: String,
    pub region: String,
    /// The region of the shopper, who tries its edges first. Empty if unknown.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub home: String,
    /// The lines that the shopper confirmed.
    pub cart: Vec<Line>,
    /// The lines of the order in the shop's response. Without an order, those of the cart.
    pub lines: Vec<Line>,
    pub call: u64,
    pub ret: Option<u64>,
    /// `ok`: accepted, with `order`. `insufficient`: out of stock. `fail`: certainly not executed,
    /// for example because the shopper has no cart.
    pub out: Out,
    pub order: Option<Uuid>,
    pub status: Option<u16>,
    /// The shopper closed the connection on purpose, so the missing response is no failure.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hung_up: bool,
    /// The attempts of one round are one wait of the shopper, also if their keys differ. `None`: each
    /// key is a round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<u32>,
    /// `None` if the shopper did not get as far as confirming, and in older histories.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirmed: Option<Box<Confirmed>>,
}

impl Checkout {
    /// Returns whether the shop did all that it can do for this shopper. A payment page and a declined
    /// card need the same services as an order.
    pub fn ends_wait(&self) -> bool {
        let heard = self.confirmed.as_ref().map(|confirmed| confirmed.heard);
        matches!(self.out, Out::Ok | Out::Insufficient)
            || matches!(heard, Some(Heard::PaymentPage | Heard::Declined))
    }
}

#[cfg(test)]
impl Checkout {
    /// A checkout without lines, at an edge in `eu`.
    pub(crate) fn example(key: &str, (call, ret): (u64, Option<u64>), out: Out) -> Self {
        let key = key.to_owned();
        let edge = "e:1".to_owned();
        let region = "eu".to_owned();
        let home = String::new();
        let cart = Vec::new();
        let lines = Vec::new();
        let order = None;
        let status = None;
        Self {
            shopper: 1,
            key,
            edge,
            region,
            home,
            cart,
            lines,
            call,
            ret,
            out,
            order,
            status,
            hung_up: false,
            round: None,
            confirmed: None,
        }
    }
}

/// An order in both stores after the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Found {
    pub order: Uuid,
    pub inventory: FinalState,
    /// Units of the inventory's reservation, sorted by SKU.
    pub reserved: Vec<Line>,
    /// Units of the order in PostgreSQL, sorted by SKU. Empty if there is no order.
    pub recorded: Vec<Line>,
    /// When PostgreSQL recorded the order, by its own clock. Nanoseconds since the run began, or 0
    /// if earlier.
    #[serde(default)]
    pub recorded_at: Option<u64>,
    /// The idempotency key of the order in PostgreSQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The order in PostgreSQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms: Option<Terms>,
}

/// The available units that an edge showed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Look {
    pub edge: String,
    pub region: String,
    pub sku: String,
    pub call: u64,
    pub ret: u64,
    pub value: u64,
    /// The time of this stock according to the edge. Nanoseconds since the run began, or 0 if
    /// earlier.
    pub as_of: u64,
}

/// The available units of a SKU from one version to the next, read from its movements after the
/// run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Level {
    pub sku: String,
    pub ver: u64,
    /// The time of the change. Nanoseconds since the run began, or 0 if earlier.
    pub at: u64,
    /// The log's clock was wrong, so the run knows only that the change came between `at` and this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_latest: Option<u64>,
    pub value: u64,
}

/// A line of `shop.jsonl`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "lowercase")]
pub enum ShopLine {
    Checkout(Checkout),
    Found(Found),
    Look(Look),
    Level(Level),
    Request(Request),
}

impl ShopLine {
    pub(super) fn fault(&self) -> Option<&'static str> {
        match self {
            Self::Checkout(checkout) if checkout.ret.is_some_and(|ret| ret < checkout.call) => {
                Some("`ret` is before `call`")
            }
            Self::Checkout(checkout) if checkout.key.is_empty() => Some("`key` is empty"),
            Self::Checkout(checkout) if (checkout.out == Out::Ok) != checkout.order.is_some() => {
                Some("`order` must be set exactly if `out` is \"ok\"")
            }
            Self::Look(look) if look.ret < look.call => Some("`ret` is before `call`"),
            Self::Request(request) if request.ret < request.call => Some("`ret` is before `call`"),
            _ => None,
        }
    }
}

impl std::fmt::Display for Checkout {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let lines: Vec<String> = self
            .lines
            .iter()
            .map(|line| format!("{} x {}", line.qty, line.sku))
            .collect();
        write!(
            to,
            "shopper {} checkout {} key {} over {} ({}): ",
            self.shopper,
            lines.join(", "),
            self.key,
            self.edge,
            self.region
        )?;
        match (self.order, self.status) {
            (Some(order), _) => write!(to, "accepted as order {order}")?,
            (None, Some(status)) => write!(to, "{:?}, status {status}", self.out)?,
            (None, None) => write!(to, "{:?}", self.out)?,
        }
        let confirmed = self.confirmed.as_ref();
        if let Some(problem) = confirmed.and_then(|confirmed| confirmed.problem.as_ref()) {
            write!(to, " {problem}")?;
        }
        match self.ret {
            Some(ret) => write!(to, " [{}..{} ms]", self.call / 1_000_000, ret / 1_000_000),
            None => write!(to, " [{}.. ms]", self.call / 1_000_000),
        }
    }
}
