//! Ids of carts. A cart's id is also the id of its order and of its reservation, so a cart is
//! bought at most once. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use sha2::{Digest, Sha256};
use storefront_types::OrderId;
use uuid::{Builder, Uuid, Variant, Version};

/// Successors of an id that a checkout tries, or that `orders` looks for in PostgreSQL, before it
/// gives up.
pub(crate) const MAX_SUCCESSORS: usize = 8;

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
    let mut bytes = *id.as_bytes();
    let hash = Sha256::digest(bytes);
    bytes[6..].copy_from_slice(&hash[..10]);
    version_8(bytes)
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
