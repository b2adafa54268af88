//! One operation on one SKU of the inventory.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Op {
    /// Hold units.
    Reserve,
    /// Sell the held units.
    Confirm,
    /// Return the held units to stock.
    Release,
    /// Units arrive.
    Receive,
    /// Reserve and confirm in one command.
    Purchase,
    /// A linearizable read. `value` is the number of available units.
    Read,
    /// Look up the state of an id; see [`Operation::final_state`].
    Status,
}

/// The response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Out {
    Ok,
    /// Too few units. `value` is the number of available units, if the response has it.
    Insufficient,
    /// The SKU (for a read) or the hold does not exist.
    NotFound,
    /// The hold had expired, or a client had released it.
    Expired,
    /// Certainly not executed.
    Fail,
    /// Perhaps executed.
    Unknown,
}

/// A line of the history. A command for several SKUs has one line for each. If it was refused, the
/// SKUs with too few units have `insufficient`, and the others have `fail`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// The client. It sends one request at a time.
    pub client: u64,
    pub op: Op,
    pub sku: String,
    /// The id of the command, the same for a retry. `confirm`, `release` and `status` name the hold
    /// with it. Empty for `read`.
    pub id: String,
    /// Requested units, or 0.
    pub qty: u64,
    pub call: u64,
    /// `null`: no response came.
    #[serde(deserialize_with = "Option::deserialize")]
    pub ret: Option<u64>,
    pub out: Out,
    #[serde(deserialize_with = "Option::deserialize")]
    pub value: Option<u64>,
    /// The SKU's version after the change or read. Each change increases it by one.
    #[serde(deserialize_with = "Option::deserialize")]
    pub ver: Option<u64>,
}

#[cfg(test)]
impl Operation {
    /// An operation of client 1 on the SKU `cup`, with the times of its call and its response.
    pub(crate) fn on_cup(op: Op, id: &str, qty: u64, (call, ret): (u64, u64), out: Out) -> Self {
        Self {
            client: 1,
            op,
            sku: "cup".to_owned(),
            id: id.to_owned(),
            qty,
            call,
            ret: Some(ret),
            out,
            value: None,
            ver: None,
        }
    }
}

/// The state of a reservation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FinalState {
    /// The id never held or sold units.
    Never,
    Held,
    Sold,
    Released,
    Expired,
}

impl Operation {
    /// True if the response shows a decision of the inventory.
    pub fn is_decided(&self) -> bool {
        !matches!(self.out, Out::Fail | Out::Unknown)
    }

    /// The state in a `status` line. With `ok`, `value` has the sold units (0: released, `null`:
    /// still held). `ver` is the version of the id's last change.
    pub fn final_state(&self) -> Option<FinalState> {
        match (self.op, self.out, self.value) {
            (Op::Status, Out::Ok, None) => Some(FinalState::Held),
            (Op::Status, Out::Ok, Some(0)) => Some(FinalState::Released),
            (Op::Status, Out::Ok, Some(_)) => Some(FinalState::Sold),
            (Op::Status, Out::Expired, _) => Some(FinalState::Expired),
            (Op::Status, Out::NotFound, _) => Some(FinalState::Never),
            _ => None,
        }
    }

    /// Why the line contradicts itself.
    pub(super) fn fault(&self) -> Option<&'static str> {
        match self {
            line if line.ret.is_some_and(|ret| ret < line.call) => Some("`ret` is before `call`"),
            line if line.is_decided() && line.ret.is_none() => {
                Some("`ret` is missing; without a response, `out` must be \"unknown\" or \"fail\"")
            }
            line if line.sku.is_empty() => Some("`sku` is empty"),
            line if line.op != Op::Read && line.id.is_empty() => {
                Some("`id` is empty; only a read has none")
            }
            Self {
                op: Op::Reserve | Op::Purchase | Op::Receive,
                qty: 0,
                ..
            } => Some("`qty` is 0"),
            _ => None,
        }
    }
}

impl std::fmt::Display for Operation {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = |value: serde_json::Result<String>| {
            value.unwrap_or_default().trim_matches('"').to_owned()
        };
        write!(
            to,
            "client {} {}",
            self.client,
            name(serde_json::to_string(&self.op))
        )?;
        if self.qty > 0 {
            write!(to, " {}", self.qty)?;
        }
        write!(to, " {}", self.sku)?;
        if !self.id.is_empty() {
            write!(to, " id {}", self.id)?;
        }
        write!(to, ": {}", name(serde_json::to_string(&self.out)))?;
        if let Some(value) = self.value {
            write!(to, ", value {value}")?;
        }
        if let Some(ver) = self.ver {
            write!(to, ", version {ver}")?;
        }
        let ms = |ns: u64| ns / 1_000_000;
        match self.ret {
            Some(ret) => write!(to, " [{}..{} ms]", ms(self.call), ms(ret)),
            None => write!(to, " [{}.. ms]", ms(self.call)),
        }
    }
}
