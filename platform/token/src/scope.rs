//! Whose objects the sender of a request may see and change.

use storefront_types::SellerId;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The shop's staff work with everything, also with the objects of sellers.
    Shop,
    Seller(SellerId),
}

impl Scope {
    pub fn seller(&self) -> Option<&SellerId> {
        match self {
            Self::Shop => None,
            Self::Seller(seller) => Some(seller),
        }
    }

    /// The argument for a condition such as `($1::text is null or seller = $1)`.
    pub fn as_argument(&self) -> Option<&str> {
        self.seller().map(SellerId::as_str)
    }

    /// Returns whether an object of this owner is in the scope. `None` is the shop itself.
    pub fn covers(&self, owner: Option<&SellerId>) -> bool {
        self.seller().is_none_or(|seller| owner == Some(seller))
    }
}

impl From<Option<SellerId>> for Scope {
    fn from(seller: Option<SellerId>) -> Self {
        seller.map_or(Self::Shop, Self::Seller)
    }
}
