//! What an operator checks after a restore, before the shop opens it again.

use crate::enum_names;

/// The lost time may have spent or revoked any of these, so each starts closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreCheck {
    Stock,
    GiftCards,
    Staff,
    ApiKeys,
    Erasures,
    Subscribers,
    Webhooks,
    All,
}

enum_names!(
    RestoreCheck,
    Stock = "stock",
    GiftCards = "gift-cards",
    Staff = "staff",
    ApiKeys = "api-keys",
    Erasures = "erasures",
    Subscribers = "subscribers",
    Webhooks = "webhooks",
    All = "all"
);

impl RestoreCheck {
    /// Returns whether the command `resume` of this service takes it.
    pub fn is_of(self, service: &str) -> bool {
        match self {
            Self::Stock | Self::GiftCards => service == "orders",
            Self::Staff | Self::ApiKeys | Self::Erasures => service == "accounts",
            Self::Subscribers | Self::Webhooks => service == "notifications",
            Self::All => true,
        }
    }

    /// Parses a value of `--checked`, for the command of one service or for that of the whole shop.
    pub fn from_flag(name: &str, service: Option<&str>) -> Result<Self, String> {
        let mut taken = Self::ALL.to_vec();
        taken.retain(|check| service.is_none_or(|service| check.is_of(service)));
        let found = Self::parse(name.trim()).filter(|check| taken.contains(check));
        let names = Vec::from_iter(taken.iter().map(|check| check.as_str()));
        found.ok_or_else(|| format!("this command takes {}", names.join(", ")))
    }

    pub fn is_among(self, checked: &[Self]) -> bool {
        checked.contains(&self) || checked.contains(&Self::All)
    }

    /// What may be wrong, and what an operator does about it.
    pub const fn advice(self) -> &'static str {
        match self {
            Self::Stock => {
                "Nothing sells, because sold units and used discounts are available again. Count what was sold"
            }
            Self::GiftCards => {
                "Spent cards are full again. Block those in the dashboard, or all with --block-gift-cards"
            }
            Self::Staff => {
                "They cannot sign in, because removed colleagues, roles and passkeys are back. To remove them first, invite an owner anew"
            }
            Self::ApiKeys => {
                "They are refused, because revoked keys are back. Delete those in the dashboard"
            }
            Self::Erasures => {
                "Erased customers are back. Repeat the erasures from your own records of the requests"
            }
            Self::Subscribers => {
                "The newsletter's list is withheld and stock alerts wait, because people who have left are back. Repeat their unsubscribes"
            }
            Self::Webhooks => {
                "Their events wait, because deleted endpoints are back. Delete those in the dashboard"
            }
            Self::All => "Check each kind",
        }
    }
}
