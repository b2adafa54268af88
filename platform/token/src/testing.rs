//! Keys for tests. Services do not use them.
#![allow(clippy::unwrap_used, reason = "without keys, a test cannot go on")]

use std::{fs, path::Path};

use time::OffsetDateTime;
use uuid::Uuid;

use crate::{Claims, Kind, Permission, SigningKeys, add_key};

/// New keys of all kinds.
pub struct TestKeys {
    pub guest: SigningKeys,
    pub shopper: SigningKeys,
    pub staff: SigningKeys,
    files: [(&'static str, String); 4],
}

impl TestKeys {
    /// # Panics
    /// If the operating system has no randomness.
    pub fn new() -> Self {
        let mut public = None;
        let [guest, shopper, staff] = [Kind::Guest, Kind::Shopper, Kind::Staff].map(|kind| {
            let files = add_key(kind, None, public.as_deref()).unwrap();
            public = Some(files.public);
            files.private
        });
        let [guest_keys, shopper_keys, staff_keys] =
            [&guest, &shopper, &staff].map(|text| SigningKeys::parse(text).unwrap());
        let files = [
            ("guest-keys", guest),
            ("shopper-keys", shopper),
            ("staff-keys", staff),
            ("token-keys", public.unwrap()),
        ];
        Self {
            guest: guest_keys,
            shopper: shopper_keys,
            staff: staff_keys,
            files,
        }
    }

    /// Writes `guest-keys`, `shopper-keys`, `staff-keys` and the public `token-keys`.
    ///
    /// # Panics
    /// If the folder is not writable.
    pub fn write(&self, folder: &Path) {
        self.files
            .iter()
            .for_each(|(name, text)| fs::write(folder.join(name), text).unwrap());
    }

    /// The token of a colleague with these permissions.
    pub fn staff_token(&self, permissions: &[Permission]) -> String {
        staff_token(&self.staff, permissions)
    }

    /// The token of a seller's colleague, with all permissions that sellers can have.
    pub fn seller_token(&self, seller: &str) -> String {
        seller_token(&self.staff, seller)
    }
}

impl Default for TestKeys {
    fn default() -> Self {
        Self::new()
    }
}

/// The token of a colleague with these permissions.
///
/// # Panics
/// Never.
pub fn staff_token(keys: &SigningKeys, permissions: &[Permission]) -> String {
    let id = Uuid::from_u128(7);
    let home = "eu".parse().unwrap();
    keys.sign(&Claims::of_staff(
        Kind::Staff,
        id,
        permissions.iter().copied().collect(),
        &home,
        OffsetDateTime::now_utc(),
    ))
}

/// The token of a seller's colleague, with all permissions that sellers can have.
///
/// # Panics
/// If `seller` is not a short name.
pub fn seller_token(keys: &SigningKeys, seller: &str) -> String {
    let id = Uuid::from_u128(70);
    let home = "eu".parse().unwrap();
    let permissions = Permission::OF_SELLERS.iter().copied().collect();
    let claims = Claims::of_staff(
        Kind::Staff,
        id,
        permissions,
        &home,
        OffsetDateTime::now_utc(),
    );
    keys.sign(&claims.for_seller(seller.parse().unwrap()))
}
