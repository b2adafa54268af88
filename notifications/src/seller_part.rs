//! Which events a seller must hear of. The SKUs of an event name its sellers.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storefront_service::events::Event;
use storefront_types::{SellerId, enum_names};

use crate::content::Facts;

/// A change of a seller's part of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PartNews {
    Ordered,
    /// The bank transfer has come, for which the goods waited.
    Paid,
    Cancelled,
    ReturnRequested,
}

enum_names!(
    PartNews,
    Ordered = "part-ordered",
    Paid = "part-paid",
    Cancelled = "part-cancelled",
    ReturnRequested = "part-return-requested"
);

/// The data of a message to a seller. Its lines are only the seller's own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PartFacts {
    pub(crate) seller: SellerId,
    #[serde(flatten)]
    pub(crate) facts: Facts,
}

/// Returns what each seller learns from an event. Most events concern no seller.
pub(crate) fn news(event: &Event) -> Result<Vec<(PartNews, PartFacts)>, serde_json::Error> {
    let news = match event.kind.as_str() {
        "orders.order-placed.v1" => PartNews::Ordered,
        "orders.order-paid.v1" => PartNews::Paid,
        "orders.order-cancelled.v1" | "orders.order-partly-cancelled.v1" => PartNews::Cancelled,
        "orders.return-requested.v1" => PartNews::ReturnRequested,
        _ => return Ok(Vec::new()),
    };
    let lines = event.data["lines"].as_array().into_iter().flatten();
    let of_lines = lines.filter_map(|line| Some(SellerId::split_sku(line["sku"].as_str()?)?.0));
    let waiting = event.data["waiting_sellers"]
        .as_array()
        .into_iter()
        .flatten();
    let waiting = waiting.filter_map(|seller| seller.as_str()?.parse().ok());
    let sellers: BTreeSet<SellerId> = of_lines.chain(waiting).collect();
    let own = |seller: SellerId| {
        let mut facts = Facts::deserialize(&event.data)?;
        let is_own = |sku: &storefront_types::Sku| sku.seller().as_ref() == Some(&seller);
        facts.lines.retain(|units| is_own(&units.sku));
        // It includes the goods of others.
        facts.refund = None;
        Ok((news, PartFacts { seller, facts }))
    };
    sellers.into_iter().map(own).collect()
}
