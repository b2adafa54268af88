//! Commands and their outcomes.

use std::fmt;

use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize};
use storefront_types::{CommandId, LocationId, Problem, Quantity, ReservationId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::CorrectRequest;

/// Lines of one command. Carts with more than 100 different products are rare.
pub const MAX_LINES: usize = 256;

/// Size of a memo. An order with its quote fits after compression. Every node keeps the memo in
/// memory until it is acknowledged.
pub const MAX_MEMO_BYTES: usize = 32 * 1024;

/// Commands in one `POST /v1/batch`.
pub const MAX_BATCH_COMMANDS: usize = 1_024;

/// Shortest time to live of a reservation. A shorter one could expire during an election.
pub const MIN_TTL_MS: u64 = 1_000;

/// Longest time to live of a reservation: one day.
pub const MAX_TTL_MS: u64 = 24 * 60 * 60 * 1_000;

fn yes() -> bool {
    true
}

/// Data of the caller that belongs to a reservation. It has at most [`MAX_MEMO_BYTES`], and is
/// Base64 in JSON. The inventory does not read it, so the caller should compress it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String, format = Byte)]
pub struct Memo(pub Bytes);

#[derive(Debug, thiserror::Error)]
#[error("a memo is Base64 of at most {MAX_MEMO_BYTES} bytes")]
pub struct InvalidMemo;

impl TryFrom<String> for Memo {
    type Error = InvalidMemo;

    fn try_from(text: String) -> Result<Self, InvalidMemo> {
        let bytes = STANDARD.decode(text).map_err(|_| InvalidMemo)?;
        if bytes.len() <= MAX_MEMO_BYTES {
            Ok(Self(bytes.into()))
        } else {
            Err(InvalidMemo)
        }
    }
}

impl From<Memo> for String {
    fn from(memo: Memo) -> Self {
        STANDARD.encode(memo.0)
    }
}

/// A SKU with a quantity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LineRequest {
    pub sku: Sku,
    pub quantity: Quantity,
    /// Locations in order of preference. A single location with all units comes before a split.
    /// Default: all, by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 256)]
    pub locations: Vec<LocationId>,
    /// Several locations may provide the units together. This is the default.
    #[serde(default = "yes")]
    pub may_split: bool,
}

/// `POST /v1/reservations`: reserves stock for `ttl_ms`. Reserves all lines or none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReserveRequest {
    pub id: ReservationId,
    #[schema(min_items = 1, max_items = 256)]
    pub lines: Vec<LineRequest>,
    /// Milliseconds until the reservation expires, [`MIN_TTL_MS`] to [`MAX_TTL_MS`].
    #[schema(minimum = 1_000, maximum = 86_400_000)]
    pub ttl_ms: u64,
    /// The inventory keeps the memo until the reservation is acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memo: Option<Memo>,
}

/// `POST /v1/purchases`: reserves and confirms stock in one command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PurchaseRequest {
    pub id: ReservationId,
    #[schema(min_items = 1, max_items = 256)]
    pub lines: Vec<LineRequest>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memo: Option<Memo>,
}

/// A command for one reservation in a batch. In `POST /v1/reservations/{id}/confirm`, the path has
/// the id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReservationCommand {
    pub id: ReservationId,
}

/// `POST /v1/reservations/{id}/extend`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExtendRequest {
    /// The new time to live in milliseconds. It begins when the inventory executes the command.
    #[schema(minimum = 1_000, maximum = 86_400_000)]
    pub ttl_ms: u64,
}

/// `POST /v1/reservations/acknowledge`: the caller has saved these reservations, so the inventory
/// removes their memos.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcknowledgeRequest {
    /// At most [`MAX_BATCH_COMMANDS`].
    #[schema(max_items = 1_024)]
    pub ids: Vec<ReservationId>,
}

/// `POST /v1/stock/receive`: adds received units. Also adds an unknown SKU or location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReceiveRequest {
    pub id: CommandId,
    pub sku: Sku,
    pub location: LocationId,
    pub quantity: Quantity,
}

/// `POST /v1/stock/adjust`: adds or removes units after a count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdjustRequest {
    pub id: CommandId,
    pub sku: Sku,
    pub location: LocationId,
    /// Units to add, or a negative number to remove units. Not 0. Reserved units stay on hand. If
    /// that prevents a part of the change, the totals count it as `short`, and the outcome has
    /// `requested` and `available`.
    pub quantity: i64,
}

/// `POST /v1/stock/move`: moves units to another location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveRequest {
    pub id: CommandId,
    pub sku: Sku,
    pub location: LocationId,
    pub to: LocationId,
    pub quantity: Quantity,
}

/// `POST /v1/stock/count`: sets the units of a location after a count. Also adds an unknown SKU or
/// location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CountRequest {
    pub id: CommandId,
    pub sku: Sku,
    pub location: LocationId,
    /// The counted units. If more units are reserved, those stay on hand, and the totals have the
    /// difference as `short`.
    pub on_hand: u64,
    /// The units on hand when the count began. If the number has changed since then, the inventory
    /// refuses the command as `stale_count`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<u64>,
}

/// Most units in advance. No shop reaches this number, so it also means that there is no limit.
pub const MAX_IN_ADVANCE: u64 = 1_000_000_000_000_000;

/// `POST /v1/stock/in-advance`: sets how many units the shop may sell before it has them. Received
/// units first serve the orders that were sold in advance. Also adds an unknown SKU.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InAdvanceRequest {
    pub id: CommandId,
    pub sku: Sku,
    /// Where the units leave from, if the SKU has no location yet.
    pub location: LocationId,
    /// At most [`MAX_IN_ADVANCE`]. With a lower number than before, the shop keeps its promises, and
    /// sells no more in advance until enough units arrive.
    pub units: u64,
}

/// Calls a macro with all commands of a batch. Each line has the name of the command's own route in
/// the server, the variant of [`CommandRequest`], the content of the request, and its path.
///
/// A new line adds the command to the API. It then compiles only when the server has its route, and
/// converts it to a command of the ledger.
#[macro_export]
macro_rules! for_all_commands {
    ($declare:ident) => {
        $declare! {
            reserve: Reserve(ReserveRequest) at RESERVATIONS = "/v1/reservations",
            purchase: Purchase(PurchaseRequest) at PURCHASES = "/v1/purchases",
            confirm: Confirm(ReservationCommand) at CONFIRM = "/v1/reservations/{id}/confirm",
            release: Release(ReservationCommand) at RELEASE = "/v1/reservations/{id}/release",
            receive: Receive(ReceiveRequest) at RECEIVE = "/v1/stock/receive",
            adjust: Adjust(AdjustRequest) at ADJUST = "/v1/stock/adjust",
            move_units: Move(MoveRequest) at MOVE = "/v1/stock/move",
            count: Count(CountRequest) at COUNT = "/v1/stock/count",
            in_advance: InAdvance(InAdvanceRequest) at IN_ADVANCE = "/v1/stock/in-advance",
            correct: Correct(CorrectRequest) at CORRECT = "/v1/corrections",
        }
    };
}

macro_rules! declare {
    ($($route:ident: $name:ident($request:ident) at $constant:ident = $path:literal,)*) => {
        pub(crate) mod command_paths {
            $(pub const $constant: &str = $path;)*
        }

        /// One command of a batch, for example `{"command": "purchase", "id": ..., "lines": [...]}`.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(tag = "command", rename_all = "snake_case", remote = "Self")]
        pub enum CommandRequest {
            $($name($request),)*
        }

        /// The field `command` of a [`CommandRequest`].
        #[derive(Deserialize)]
        #[serde(variant_identifier, rename_all = "snake_case")]
        pub(crate) enum Tag {
            $($name,)*
        }

        impl Tag {
            /// Reads the other fields.
            pub(crate) fn read<'de, D: Deserializer<'de>>(
                self,
                fields: D,
            ) -> Result<CommandRequest, D::Error> {
                Ok(match self {
                    $(Self::$name => CommandRequest::$name(Deserialize::deserialize(fields)?),)*
                })
            }
        }
    };
}

for_all_commands!(declare);

/// `POST /v1/batch`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BatchRequest {
    /// 1 to [`MAX_BATCH_COMMANDS`] commands. The inventory runs them in order, and each has its own
    /// outcome.
    #[schema(min_items = 1, max_items = 1_024)]
    pub commands: Vec<CommandRequest>,
}

/// The response to a batch, with one outcome for each command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BatchResponse {
    pub outcomes: Vec<Outcome>,
}

/// The outcome of a command. The ledger also stores refusals, so a repeated command gets the same
/// outcome.
// The ledger stores the numbers of the variants, so add new ones only at the end.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum OutcomeCode {
    Ok,
    InsufficientStock,
    UnknownSku,
    UnknownLocation,
    NotFound,
    Expired,
    AlreadyConfirmed,
    AlreadyReleased,
    ConflictingDuplicate,
    IdTooOld,
    IdFromFuture,
    Overflow,
    StaleCount,
}

impl fmt::Display for OutcomeCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// Units of a line at one location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Allocation {
    pub location: LocationId,
    pub quantity: u64,
}

/// One SKU of an outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OutcomeLine {
    pub sku: Sku,
    /// The version of the SKU after the command, or 0 for an unknown SKU.
    pub version: u64,
    /// The units from each location. Empty after a refusal.
    #[serde(default)]
    pub allocations: Vec<Allocation>,
    /// The requested units, if there were too few.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<u64>,
    /// The available units, if there were too few.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
}

/// The response to a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outcome {
    pub outcome: OutcomeCode,
    pub id: Uuid,
    #[serde(default)]
    pub lines: Vec<OutcomeLine>,
    /// When the reservation expires, unless it is confirmed.
    #[serde(
        default,
        with = "time::serde::rfc3339::option",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<OffsetDateTime>,
    /// This is the outcome of an earlier command with the same id.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replayed: bool,
}

/// The response to a refused command: a problem document, with the outcome and the id.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Refusal {
    #[serde(flatten)]
    pub problem: Problem,
    pub outcome: OutcomeCode,
    pub id: Uuid,
}

/// How fresh the response to a read must be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Consistency {
    /// Contains all changes before the request. Only the leader can answer.
    #[default]
    Linearizable,
    /// The state of any node. The response has its log index and its time.
    Local,
}
