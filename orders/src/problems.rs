//! The problems that the routes of several features share, for the OpenAPI documents.

use orders_api::{DiscountReason, NextAction, PartGoods, QuoteResponse};
use serde::Serialize;
use storefront_service::openapi::{add_problem_members, add_refusal, operations};
use storefront_types::{Money, OrderId, Sku};
use utoipa::{ToSchema, openapi::OpenApi};

/// Beginnings of paths whose changes share code that refuses them, with a status of that code.
const REFUSALS: [(&str, &str, &str); 9] = [
    (ORDER, "409", "The state of the order does not allow this"),
    (ORDER, "412", "Someone changed the order first"),
    (ORDER, "422", "The key was used for another request"),
    (ORDER, "429", "Too many delayed commands wait"),
    (STOCK, "404", "The SKU belongs to another seller"),
    (STOCK, "422", "The inventory refuses the change"),
    ("/admin/v1/balances", "422", NOT_NOW),
    ("/admin/v1/bank-files", "422", NOT_NOW),
    ("/admin/v1/payouts", "422", NOT_NOW),
];
const ORDER: &str = "/admin/v1/orders";
const STOCK: &str = "/admin/v1/stock";
const NOT_NOW: &str = "The ledger or the payment provider does not allow this now";

#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct OrdersMembers {
    /// The lines of the cart or the order that caused the problem.
    lines: Vec<ProblemLine>,
    /// `payment-action-required`: afterwards, repeat the same request.
    next_action: NextAction,
    /// `price-changed`: the new price for the same choices.
    quote: QuoteResponse,
    reason: ProblemReason,
    /// The order that an earlier checkout has made.
    order_id: OrderId,
    /// `insufficient-stock`: unpaid orders of the `shopper` or of the `network` hold the units.
    held_by: String,
    /// When more of the held units are free.
    #[schema(format = DateTime)]
    free_at: Option<String>,
    /// The sub-orders that no shipping method delivers.
    parts: Vec<PartGoods>,
    /// The most that a refund or a deduction can be.
    possible: Money,
    /// Known locations that resemble an unknown one.
    like: Vec<String>,
    /// The field that confirms the request if it is `true`.
    confirm: String,
}

/// A line that caused a problem.
#[derive(ToSchema)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct ProblemLine {
    sku: Sku,
    /// `insufficient-stock` and `order-conflict`.
    requested: Option<u64>,
    /// `insufficient-stock`.
    available: Option<u64>,
    /// `order-conflict`: the units to which the command can apply.
    possible: Option<u64>,
    /// `price-changed`.
    quantity: Option<u64>,
    /// `price-changed`: the old unit price.
    from: Option<Money>,
    /// `price-changed`: the new unit price.
    to: Option<Money>,
}

/// `coupon-refused` has the condition that the cart does not meet. Other problems have a code, such
/// as `insufficient_funds` or `too_many_lines`.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
enum ProblemReason {
    Code(String),
    Condition(DiscountReason),
}

pub(crate) fn add_refusals(document: &mut OpenApi) {
    for (method, path, operation) in operations(document) {
        if method == "get" && path == ORDER {
            add_refusal(operation, "404", "No order has the id in `after`");
        }
        for (beginning, status, description) in REFUSALS {
            if method != "get" && path.starts_with(beginning) {
                add_refusal(operation, status, description);
            }
        }
    }
}

pub(crate) fn add_members(document: &mut OpenApi) {
    add_problem_members::<OrdersMembers>(document);
}
