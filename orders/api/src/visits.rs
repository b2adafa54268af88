//! What the edges count about visits. No number says anything about a person.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Edges count by quarters of an hour, because the day of every time zone begins with one.
pub const QUARTER_SECONDS: i64 = 15 * 60;

/// Quarters in one [`VisitReport`]: those of a day.
pub const MAX_REPORTED_QUARTERS: usize = 96;

/// `GET /admin/v1/sales/visits`, and the counts of a [`VisitReport`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct VisitCounts {
    /// Pages that a browser opened from another site, a bookmark or its address bar.
    pub visits: u64,
    /// Views of the home page.
    pub home: u64,
    /// Views of lists of products and of results of a search.
    pub list: u64,
    /// Views of products.
    pub product: u64,
    /// Views of the cart.
    pub cart: u64,
    /// Views of the checkout.
    pub checkout: u64,
    /// Empty carts that got a product.
    pub filled_carts: u64,
}

/// `POST /internal/v1/visits`. The counts of a quarter only grow, so a repeated or late report
/// changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitReport {
    /// A random number that an edge chooses when it starts.
    pub run: i64,
    pub quarters: Vec<VisitsOfQuarter>,
}

/// All that one run of an edge has counted in a quarter of an hour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitsOfQuarter {
    /// Seconds since 1970.
    pub start: i64,
    pub counts: VisitCounts,
}
