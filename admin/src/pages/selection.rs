//! Reads the orders that staff select for a bulk action.

use std::collections::BTreeSet;

use futures_util::future::{join_all, try_join_all};
use orders_api::{
    UnitsToFetch,
    redacted::{Order, OrderDetail},
};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};
use storefront_service::invalid;
use storefront_types::{OrderId, Page};

use crate::{
    i18n::t,
    picking::{self, Location},
    reader::{CONCURRENT_READS, MAX_SELECTED, ReadError, Reader},
    resource::Resource,
};

/// Joins the pages of a list, up to [`MAX_SELECTED`] items. `next_cursor` says whether more match.
pub(super) async fn all(reader: &Reader<'_>, path: &str) -> Result<Resource, ReadError> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page: Page<Value> = reader.read(&format!("{path}&limit=200{cursor}")).await?;
        items.extend(page.items);
        match page.next_cursor {
            Some(next) if items.len() < MAX_SELECTED => cursor = format!("&cursor={next}"),
            next_cursor => return Ok(Resource::like(path, json!(Page { items, next_cursor }))),
        }
    }
}

/// Fails if one order cannot be read, because staff may not notice a missing packing slip.
pub(super) async fn orders(
    reader: &Reader<'_>,
    query: &[(String, String)],
) -> Result<Vec<Resource>, ReadError> {
    let ids = query.iter().filter(|(name, _)| name.starts_with("items"));
    let paths: Vec<_> = ids
        .map(|(_, id)| format!("orders/{}", utf8_percent_encode(id, NON_ALPHANUMERIC)))
        .collect();
    if paths.len() > MAX_SELECTED {
        let reason = t!("refused-too-many-orders", most = MAX_SELECTED);
        return Err(invalid("items", &reason).into());
    }
    let mut orders = Vec::new();
    for paths in paths.chunks(CONCURRENT_READS) {
        orders.extend(try_join_all(paths.iter().map(|path| reader.get(path))).await?);
    }
    Ok(orders)
}

#[derive(Deserialize)]
struct Named {
    id: OrderId,
}

#[derive(Deserialize)]
struct SharedParcel {
    order: Named,
    #[serde(default)]
    ships_with: Vec<Named>,
}

/// Each of the orders with those that ship with it, also if staff have not selected them. No order
/// is in two parcels.
pub(super) async fn parcels(
    reader: &Reader<'_>,
    orders: Vec<Resource>,
) -> Result<Vec<(Resource, Vec<OrderDetail>)>, ReadError> {
    let mut packed = BTreeSet::new();
    let mut parcels = Vec::new();
    for first in orders {
        let SharedParcel { order, ships_with } = first.parse()?;
        if packed.contains(&order.id) {
            continue;
        }
        let mut others = Vec::new();
        for Named { id } in ships_with {
            packed.insert(id);
            others.push(reader.read(&format!("orders/{id}")).await?);
        }
        parcels.push((first, others));
    }
    Ok(parcels)
}

async fn units_to_pick(reader: &Reader<'_>, order: &Order) -> Option<(String, Vec<UnitsToFetch>)> {
    let lines = reader.read(&format!("orders/{}/places", order.id)).await;
    Some((order.number.clone(), lines.ok()?))
}

/// The pick list of several orders. `None` if a request fails: an incomplete list is worse than none.
pub(super) async fn pick_list(
    reader: &Reader<'_>,
    orders: &[OrderDetail],
) -> Option<Vec<Location>> {
    let mut needed = Vec::new();
    for orders in orders.chunks(CONCURRENT_READS) {
        for units in join_all(
            orders
                .iter()
                .map(|detail| units_to_pick(reader, &detail.order)),
        )
        .await
        {
            needed.push(units?);
        }
    }
    Some(picking::list(&needed))
}
