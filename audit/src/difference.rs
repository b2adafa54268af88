//! The differences between the inventory and PostgreSQL that an audit can find.

use inventory_api::ReservationState;
use serde::Serialize;
use uuid::Uuid;

/// Units of each SKU, sorted by SKU, without duplicates.
pub type Lines = Vec<(String, u64)>;

/// One difference. Programs match on `kind`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Difference {
    /// PostgreSQL has a recent order, but the inventory has no reservation for it.
    OrderWithoutReservation {
        order: Uuid,
    },
    /// PostgreSQL has an order, but its reservation was never confirmed, or was released.
    OrderWithoutConfirmedReservation {
        order: Uuid,
        state: ReservationState,
    },
    /// The shop accepted an order, and the reconciler did not record it in time.
    OrderNotRecorded {
        order: Uuid,
        waits_ms: u64,
    },
    /// The inventory got the confirmation that PostgreSQL has the order, but PostgreSQL does not
    /// have it.
    OrderLost {
        order: Uuid,
    },
    /// The stores have different units for the order.
    DifferentUnits {
        order: Uuid,
        reserved: Lines,
        ordered: Lines,
    },
    OrderWithoutItems {
        order: Uuid,
    },
    ItemsWithoutOrder {
        order: Uuid,
    },
    /// A reservation that should have expired.
    OverdueReservation {
        reservation: Uuid,
        overdue_ms: u64,
    },
    /// Returned units that are not back in stock in time.
    RestockPending {
        order: Uuid,
        sku: String,
        units: u64,
        waits_ms: u64,
    },
    /// More units returned to stock than the order had.
    RestockedTooMuch {
        order: Uuid,
        sku: String,
        ordered: u64,
        restocked: u64,
    },
    /// The amounts of a booking do not add up to zero.
    UnbalancedBooking {
        booking: i64,
        sum: i64,
    },
    /// The ledger has not distributed what the shopper paid and did not get back, in minor units.
    MoneyNotShared {
        order: Uuid,
        currency: String,
        kept: i64,
        booked: i64,
    },
    /// A paid order has goods of a seller, but no booking for this seller.
    PartNotBooked {
        order: Uuid,
        seller: String,
    },
    /// A payout does not have exactly one booking, or the bookings have another amount.
    PayoutNotBooked {
        payout: Uuid,
        bookings: i64,
        paid_out: i64,
        booked: i64,
    },
    /// `received + adjusted - sold` is not `on_hand - missing`.
    UnbalancedStock {
        sku: String,
        received: u64,
        adjusted: i64,
        sold: u64,
        on_hand: u64,
        /// Units that were sold in advance, and did not arrive yet.
        #[serde(skip_serializing_if = "is_zero")]
        missing: u64,
    },
    /// The shop has promised units that it neither has nor may sell in advance.
    ReservedMoreThanOnHand {
        sku: String,
        reserved: u64,
        on_hand: u64,
        #[serde(skip_serializing_if = "is_zero")]
        missing: u64,
        #[serde(skip_serializing_if = "is_zero")]
        in_advance: u64,
    },
    /// The reserved units differ from those in open reservations.
    ReservedWithoutOwner {
        sku: String,
        reserved: u64,
        owned: u64,
    },
    /// The sold units differ from those in orders plus those that wait to be recorded.
    SoldNotOrdered {
        sku: String,
        sold: u64,
        ordered: u64,
        waiting: u64,
    },
    UnknownSku {
        sku: String,
        ordered: u64,
    },
}

fn is_zero(units: &u64) -> bool {
    *units == 0
}

impl Difference {
    /// The name in JSON.
    pub fn kind(&self) -> String {
        let json = serde_json::to_value(self).unwrap_or_default();
        json["kind"].as_str().unwrap_or_default().to_owned()
    }
}

fn units(lines: &Lines) -> String {
    lines
        .iter()
        .map(|(sku, units)| format!("{units} x {sku}"))
        .collect::<Vec<_>>()
        .join(", ")
}

impl std::fmt::Display for Difference {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::OrderWithoutReservation { order } => {
                write!(
                    to,
                    "order {order}: PostgreSQL has it, but the inventory has no reservation for it"
                )
            }
            Self::OrderWithoutConfirmedReservation { order, state } => {
                write!(
                    to,
                    "order {order}: PostgreSQL has it, but its reservation is {state:?} instead of confirmed"
                )
            }
            Self::OrderNotRecorded { order, waits_ms } => {
                write!(
                    to,
                    "order {order}: accepted {} s ago, but PostgreSQL does not have it",
                    waits_ms / 1_000
                )
            }
            Self::OrderLost { order } => {
                write!(
                    to,
                    "order {order}: recorded according to the inventory, but PostgreSQL does not have it"
                )
            }
            Self::DifferentUnits {
                order,
                reserved,
                ordered,
            } => {
                write!(
                    to,
                    "order {order}: the inventory reserved {}, but PostgreSQL has {}",
                    units(reserved),
                    units(ordered)
                )
            }
            Self::UnbalancedBooking { booking, sum } => {
                write!(
                    to,
                    "booking {booking}: its amounts add up to {sum} instead of 0"
                )
            }
            Self::MoneyNotShared {
                order,
                currency,
                kept,
                booked,
            } => write!(
                to,
                "order {order}: payments minus refunds are {kept} minor units of {currency}, but the ledger distributes {booked}"
            ),
            Self::PartNotBooked { order, seller } => {
                write!(to, "order {order}: it is paid, but {seller} has no booking")
            }
            Self::PayoutNotBooked {
                payout,
                bookings,
                paid_out,
                booked,
            } => write!(
                to,
                "payout {payout}: {paid_out} minor units went out, but {bookings} bookings have {booked}"
            ),
            Self::OrderWithoutItems { order } => {
                write!(to, "order {order}: PostgreSQL has it without items")
            }
            Self::ItemsWithoutOrder { order } => write!(
                to,
                "order {order}: PostgreSQL has its items, but not the order"
            ),
            Self::OverdueReservation {
                reservation,
                overdue_ms,
            } => {
                write!(
                    to,
                    "reservation {reservation}: still held {} s after its expiry",
                    overdue_ms / 1_000
                )
            }
            Self::RestockPending {
                order,
                sku,
                units,
                waits_ms,
            } => {
                write!(
                    to,
                    "order {order}: {units} x {sku} should have returned to stock {} s ago",
                    waits_ms / 1_000
                )
            }
            Self::RestockedTooMuch {
                order,
                sku,
                ordered,
                restocked,
            } => {
                write!(
                    to,
                    "order {order}: {restocked} x {sku} returned to stock, but only {ordered} were ordered"
                )
            }
            Self::UnbalancedStock {
                sku,
                received,
                adjusted,
                sold,
                on_hand,
                missing,
            } => {
                let balance = i128::from(*received) + i128::from(*adjusted) - i128::from(*sold);
                write!(
                    to,
                    "{sku}: {received} received + {adjusted} adjusted - {sold} sold is {balance}, but {on_hand} are on hand"
                )?;
                match missing {
                    0 => Ok(()),
                    missing => write!(to, " and {missing} missing"),
                }
            }
            Self::ReservedMoreThanOnHand {
                sku,
                reserved,
                on_hand,
                missing: 0,
                in_advance: 0,
            } => {
                write!(to, "{sku}: {reserved} reserved, but only {on_hand} on hand")
            }
            Self::ReservedMoreThanOnHand {
                sku,
                reserved,
                on_hand,
                missing,
                in_advance,
            } => {
                write!(
                    to,
                    "{sku}: {reserved} reserved and {missing} missing, but only {on_hand} on hand and {in_advance} in advance"
                )
            }
            Self::ReservedWithoutOwner {
                sku,
                reserved,
                owned,
            } => {
                write!(
                    to,
                    "{sku}: {reserved} reserved, but open reservations have {owned}"
                )
            }
            Self::SoldNotOrdered {
                sku,
                sold,
                ordered,
                waiting,
            } => {
                write!(
                    to,
                    "{sku}: {sold} sold, but PostgreSQL has {ordered} in orders and {waiting} wait to be recorded"
                )
            }
            Self::UnknownSku { sku, ordered } => write!(
                to,
                "{sku}: {ordered} in orders, but unknown to the inventory"
            ),
        }
    }
}
