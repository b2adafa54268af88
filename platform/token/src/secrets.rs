//! Who may obtain the secrets of an order: its gift card codes, licence keys and downloads, and the
//! link that opens them.
//!
//! Whatever shows or sends one, or chooses where it goes, asks [`Viewer::may_see_secrets`].
//! `docs/merchants/staff.md` lists these ways.

use crate::Permission;

/// Who would obtain a secret.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Viewer<'a> {
    /// The session that owns the order, its browsers, the order's contact, and whoever has the link
    /// that these got.
    Buyer,
    /// A colleague or an API key, with the test for its permissions.
    Staff(&'a (dyn Fn(Permission) -> bool + Sync)),
    /// Everybody else. Knowing the number, postcode and contact of an order proves nothing, because
    /// staff and carriers know them too.
    Other,
}

impl Viewer<'_> {
    /// Staff with this permission can issue gift cards of any value anyway.
    pub const PERMISSION: Permission = Permission::GiftCards;

    pub fn may_see_secrets(self) -> bool {
        match self {
            Self::Buyer => true,
            Self::Staff(has) => has(Self::PERMISSION),
            Self::Other => false,
        }
    }
}
