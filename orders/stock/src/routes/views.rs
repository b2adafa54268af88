//! The stock of a SKU as staff see it.

use inventory_api::{SoldInAdvance, Stock, StockAt, StockTotals};
use orders_api::order_number;
use serde::Serialize;
use storefront_types::{LocationId, Message, OrderId, Sku};
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::{debts::is_untracked, shelf::Shelf};

/// Uncovered orders of one SKU in a response.
pub(super) const MAX_UNCOVERED: u16 = 100;

/// The stock of a SKU by location.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StockLevels {
    pub(super) sku: Sku,
    /// Increases by one with each change of the stock.
    version: u64,
    locations: Vec<StockLevel>,
    totals: StockTotals,
    /// Missing for a SKU that is only sold from stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    in_advance: Option<SoldInAdvance>,
    /// Log index of the inventory's state.
    log_index: u64,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    as_of: OffsetDateTime,
}

/// The stock at one location. `shelf`, `committed` and `shortfall` are missing while a store does not
/// answer.
#[derive(Debug, Serialize, ToSchema)]
struct StockLevel {
    #[serde(flatten)]
    at: StockAt,
    /// All units on the shelf, also those that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    shelf: Option<i64>,
    /// Units that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    committed: Option<u64>,
    /// Promised units that a count did not find.
    #[serde(skip_serializing_if = "Option::is_none")]
    shortfall: Option<u64>,
}

/// Sold units of an order that a shelf lacks.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct UncoveredUnits {
    order_id: OrderId,
    order_number: String,
    location: LocationId,
    units: u32,
}

/// The deliveries that are on their way.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct IncomingUnits {
    pub(super) quantity: i64,
    /// The earliest day.
    #[schema(format = Date)]
    pub(super) expected_on: String,
}

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StockItem {
    #[serde(flatten)]
    pub(super) levels: StockLevels,
    /// Up to 100. Older orders get their units first. Missing while a store does not answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) uncovered: Option<Vec<UncoveredUnits>>,
    /// Only in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) incoming: Option<IncomingUnits>,
}

#[derive(Debug, Default, Serialize, ToSchema)]
pub(super) struct StockWarnings {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    /// `warnings` with their codes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warning_messages: Vec<Message>,
}

/// The stock after a change.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ChangedStock {
    #[serde(flatten)]
    pub(super) stock: StockItem,
    #[serde(flatten)]
    pub(super) warnings: StockWarnings,
}

impl StockWarnings {
    pub(super) fn add(&mut self, warning: Message) {
        self.warnings.push(warning.to_string());
        self.warning_messages.push(warning);
    }
}

impl StockItem {
    /// Only what the inventory knows.
    pub(super) fn without_shelves(stock: Stock) -> Self {
        let Stock {
            sku,
            version,
            locations,
            totals,
            in_advance,
            log_index,
            as_of,
        } = stock;
        let level = |at| StockLevel {
            at,
            shelf: None,
            committed: None,
            shortfall: None,
        };
        Self {
            levels: StockLevels {
                sku,
                version,
                locations: locations.into_iter().map(level).collect(),
                totals,
                in_advance,
                log_index,
                as_of,
            },
            uncovered: None,
            incoming: None,
        }
    }

    /// Leaves out the `closed` locations that are empty.
    pub(super) fn of(shelf: &Shelf, closed: &[String]) -> Self {
        let mut item = Self::without_shelves(shelf.stock.clone());
        item.levels.locations.retain(|level| {
            let location = &level.at.location;
            !(closed.iter().any(|name| name == location.as_str()) && shelf.is_empty_at(location))
        });
        for level in &mut item.levels.locations {
            let location = &level.at.location;
            level.shelf = Some(shelf.units(location).max(0));
            level.committed = Some(shelf.committed(location));
            level.shortfall = Some(shelf.shortfall(location));
        }
        let uncovered = shelf.uncovered.iter().take(MAX_UNCOVERED.into());
        let uncovered = uncovered.filter(|_| !is_untracked(&shelf.stock));
        let uncovered = uncovered.map(|one| UncoveredUnits {
            order_id: one.order,
            order_number: order_number(one.order),
            location: one.location.clone(),
            units: one.units,
        });
        item.uncovered = Some(uncovered.collect());
        item
    }
}
