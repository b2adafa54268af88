//! Converts changes of an order into events. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use orders_api::OrderStatus;
use orders_outbox::{
    OrderAllocated, OrderCancelled, OrderDelivered, OrderEvent, OrderPaid, OrderPartlyCancelled,
    OrderReady, OrderRefunded, OrderReturned, OrderShipped, ParcelTracked, ReturnDeclined,
    ReturnRequested, Units,
};
use storefront_types::{Money, OrderId};

use crate::{command::Change, state::OrderState};

/// Returns the event for a change. `state` is the state of the order after the change. Tags,
/// corrections and partial payments have none. `withdrawal` is the number of the one that the change completes.
pub(crate) fn event_of(
    id: OrderId,
    total: Money,
    (state, change): (&OrderState, &Change),
    reason: Option<&str>,
    withdrawal: Option<u32>,
) -> Option<OrderEvent> {
    let money = |amount: i64| Money::new(amount, total.currency());
    let reason = || reason.map(str::to_owned);
    Some(match change {
        Change::Tagged { .. }
        | Change::Corrected
        | Change::Received { .. }
        | Change::PaidBack { .. } => return None,
        Change::Ready => OrderEvent::Ready(OrderReady { order_id: id }),
        Change::Paid { reference, .. } => OrderEvent::Paid(OrderPaid {
            order_id: id,
            total,
            reference: reference.clone(),
            waiting_sellers: state.sellers_waiting_for_money(),
        }),
        Change::Allocated { lines } => OrderEvent::Allocated(OrderAllocated {
            order_id: id,
            lines: lines.clone(),
        }),
        Change::Shipped {
            parcel,
            carrier,
            tracking,
            lines,
        } => OrderEvent::Shipped(OrderShipped {
            order_id: id,
            parcel: *parcel,
            carrier: carrier.clone(),
            tracking: tracking.clone(),
            lines: lines.clone(),
            is_complete: state.lines.iter().all(|line| line.left() == 0),
        }),
        Change::Tracked {
            parcel,
            carrier,
            tracking,
        } => OrderEvent::Tracked(ParcelTracked {
            order_id: id,
            parcel: *parcel,
            carrier: carrier.clone(),
            tracking: tracking.clone(),
        }),
        Change::Delivered { parcel }
        | Change::HandedOver { parcel, .. }
        | Change::Provided { parcel, .. } => {
            let is_complete = state.status() == OrderStatus::Delivered;
            OrderEvent::Delivered(OrderDelivered {
                order_id: id,
                parcel: *parcel,
                is_complete,
            })
        }
        Change::Cancelled { refund, .. } => OrderEvent::Cancelled(OrderCancelled {
            order_id: id,
            lines: state
                .lines
                .iter()
                .filter(|line| line.left() > 0)
                .map(|line| Units {
                    sku: line.sku.clone(),
                    quantity: line.left(),
                })
                .collect(),
            refund: money(*refund),
            reason: reason(),
            withdrawal,
        }),
        Change::CancelledInPart { lines, refund, .. } => {
            OrderEvent::PartlyCancelled(OrderPartlyCancelled {
                order_id: id,
                lines: lines.clone(),
                refund: money(*refund),
                reason: reason(),
                withdrawal,
            })
        }
        Change::Returned { lines, refund, .. } => OrderEvent::Returned(OrderReturned {
            order_id: id,
            lines: lines.clone(),
            refund: money(*refund),
            is_complete: state.status() == OrderStatus::Returned,
            reason: reason(),
        }),
        Change::Refunded { lines, refund, .. } => OrderEvent::Refunded(OrderRefunded {
            order_id: id,
            lines: lines.clone(),
            refund: money(*refund),
        }),
        Change::ReturnRequested { number, lines, .. } => {
            OrderEvent::ReturnRequested(ReturnRequested {
                order_id: id,
                number: *number,
                lines: lines.clone(),
                withdrawal,
            })
        }
        Change::ReturnDeclined { number } => OrderEvent::ReturnDeclined(ReturnDeclined {
            order_id: id,
            number: *number,
        }),
    })
}
