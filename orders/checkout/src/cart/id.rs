//! Ids of carts. A cart's reservation, payment and order have its id, or a successor of it. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use inventory_api::{MAX_CART_HOLDS, cart_ids};
use storefront_types::{OrderId, ReservationId};
use uuid::{Builder, Uuid, Variant, Version};

/// Successors under which the inventory can sell or close a cart.
pub(super) const MAX_SUCCESSORS: usize = MAX_CART_HOLDS;

pub(super) fn version_8(bytes: [u8; 16]) -> OrderId {
    OrderId::new(
        Builder::from_bytes(bytes)
            .with_version(Version::Custom)
            .with_variant(Variant::RFC4122)
            .into_uuid(),
    )
}

/// The ids of carts and guests begin with the time of their creation.
pub(crate) fn created_at_ms(id: Uuid) -> i64 {
    i64::try_from(id.as_u128() >> 80).unwrap_or_default()
}

/// The id under which a cart continues after the inventory decided about `id`. Every region
/// computes the same one. It keeps the time in the first 48 bits, which chooses the partition of
/// the order.
pub fn successor(id: OrderId) -> OrderId {
    order_id(inventory_api::successor(id.into()))
}

pub(crate) fn order_id(id: ReservationId) -> OrderId {
    OrderId::new(id.uuid())
}

/// The ids under which a cart may have been bought.
pub(crate) fn ids(first: OrderId) -> Vec<OrderId> {
    cart_ids(first.into()).map(order_id).collect()
}

/// Returns whether `later` is `earlier` or a successor of it, within more decisions than a region
/// misses in an outage.
pub(super) fn follows(later: OrderId, earlier: OrderId) -> bool {
    let ids = std::iter::successors(Some(earlier), |id| Some(successor(*id)));
    later.as_bytes()[..6] == earlier.as_bytes()[..6]
        && ids.take(16 * MAX_SUCCESSORS).any(|id| id == later)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_successor_is_the_same_everywhere_and_keeps_the_time() {
        let id = crate::cart::at(0).new_id;
        let next = successor(id);
        assert_eq!(next, successor(id));
        assert_ne!(next, successor(next));
        assert_eq!(id.as_bytes()[..6], next.as_bytes()[..6]);
        for id in [id, next] {
            assert_eq!(id.uuid().get_version_num(), 8);
            assert_eq!(id.uuid().get_variant(), Variant::RFC4122);
        }
    }
}
