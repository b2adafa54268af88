use serde::{Deserialize, Serialize};
use storefront_types::{Sku, enum_names};
use utoipa::ToSchema;

/// The backorder limit of tracked inventory that may be backordered without a limit. `on_order` without
/// any limit is untracked.
pub const UNLIMITED_BACKORDERS: u32 = u32::MAX;

/// How the shop gets the goods that it sells.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Supply {
    /// The shop sells the units that it has.
    #[default]
    Counted,
    /// The shop also sells units that it does not have: backorders up to a limit, or any number of
    /// untracked goods.
    OnOrder,
    /// A file that the buyer downloads.
    Download,
    /// A text from a list, such as a licence key. Each buyer gets another one.
    LicenceKey,
    /// The buyer gets the code of a gift card with the price of the variant as its balance.
    GiftCard,
}

enum_names!(
    Supply,
    Counted = "counted",
    OnOrder = "on_order",
    Download = "download",
    LicenceKey = "licence_key",
    GiftCard = "gift_card"
);

impl Supply {
    pub fn is_counted(&self) -> bool {
        *self == Self::Counted
    }

    /// Returns whether the buyer gets the goods without a parcel.
    pub fn is_digital(self) -> bool {
        matches!(self, Self::Download | Self::LicenceKey | Self::GiftCard)
    }

    /// Returns whether the shop can sell more units than it has. The keys in a list are units that
    /// it has.
    pub fn allows_backorders(self) -> bool {
        matches!(self, Self::OnOrder | Self::Download | Self::GiftCard)
    }
}

/// Tells `orders` the kind of goods that a SKU is on sale as, so that it ends the stock of other kinds.
/// The answer is `204`, or `202` while the catalog has to repeat it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindChange {
    pub sku: Sku,
    /// `counted` stands for all goods that are not digital.
    pub supply: Supply,
}

impl KindChange {
    /// `POST` at `orders`. Internal.
    pub const PATH: &'static str = "/internal/v1/kind-changes";

    pub fn new(sku: Sku, supply: Supply) -> Self {
        Self { sku, supply }
    }
}
