//! The provider that the shop has, which can differ from the one that an instance is configured with.

/// What an instance knows about its shop.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ShopProvider {
    /// No store has answered yet.
    Unknown,
    /// Orders are complete without a payment.
    #[default]
    None,
    Named(String),
}

impl ShopProvider {
    /// Returns why an instance with the provider `own` must not sell.
    pub(crate) fn missing_setting(&self, own: Option<&str>) -> Option<String> {
        match (self, own) {
            (Self::None, _) | (Self::Unknown, Some(_)) => None,
            (Self::Named(name), Some(own)) if name == own => None,
            (Self::Named(name), own) => Some(format!(
                "the shop takes payments through {name}, but this instance has PAYMENTS={}; set PAYMENTS={name} and its key, \
                 or run `orders payment-provider remove` to sell without a provider",
                own.unwrap_or("none")
            )),
            (Self::Unknown, None) => Some(
                "this instance has PAYMENTS=none, and waits for PostgreSQL to confirm that the shop has no payment provider"
                    .to_owned(),
            ),
        }
    }
}
