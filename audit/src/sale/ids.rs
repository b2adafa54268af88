//! The ids that `orders` derives instead of storing them. The inventory stores them,
//! so the derivations never change.

use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};
use uuid::{Builder, Uuid};

const SYMBOLS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

const CODE_SYMBOLS: usize = 20;

/// The id of a receipt in the inventory, without the time at its beginning. So it also names the
/// receipts of an earlier plan for the same restock.
pub(super) fn receipt(effect: Uuid, nth: u64) -> Uuid {
    let hash = Sha256::new()
        .chain_update(effect.as_bytes())
        .chain_update(b"receipt")
        .chain_update(nth.to_be_bytes())
        .finalize();
    let mut short = [0; 10];
    short.copy_from_slice(&hash[..10]);
    Builder::from_unix_timestamp_millis(0, &short).into_uuid()
}

/// A UUIDv7 begins with 48 bits of time.
pub(super) fn without_time(id: Uuid) -> Uuid {
    Uuid::from_u128(id.as_u128() & (u128::MAX >> 48))
}

/// The id of a gift card that an order has bought. `secret` is in the table `link_key`.
pub(super) fn sold_card(sale: &str, secret: &[u8]) -> Option<String> {
    let mac = Hmac::<Sha256>::new_from_slice(secret).ok()?;
    let mac = mac.chain_update(b"gift card").chain_update(sale);
    let hash = mac.finalize().into_bytes();
    let code = hash.iter().take(CODE_SYMBOLS);
    let code: Vec<u8> = code.map(|byte| SYMBOLS[usize::from(byte % 32)]).collect();
    let id = Uuid::from_slice(&Sha256::digest(code)[..16]).ok()?;
    Some(id.simple().to_string())
}
