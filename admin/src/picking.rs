//! Builds the pick list of several orders, grouped by stock location. Pure.

use std::collections::BTreeMap;

use orders_api::UnitsToFetch;
use serde::Serialize;

/// Goods at one place. The name is empty for goods whose place is not known.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Location {
    name: String,
    goods: Vec<Goods>,
}

#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Goods {
    title: String,
    sku: String,
    units: u64,
    backordered: u64,
    /// The orders that need them.
    orders: Vec<OrderUnits>,
}

#[derive(Debug, PartialEq, Eq, Serialize)]
struct OrderUnits {
    number: String,
    units: u64,
}

/// Adds up the units of orders. Each order has its number, and the answer of `orders/{id}/places`.
pub(crate) fn list(orders: &[(String, Vec<UnitsToFetch>)]) -> Vec<Location> {
    let mut places: BTreeMap<String, BTreeMap<(String, String), Goods>> = BTreeMap::new();
    for (number, lines) in orders {
        for line in lines {
            let units = u64::from(line.quantity);
            let location = line.location.as_ref().map(ToString::to_string);
            let place = places.entry(location.unwrap_or_default()).or_default();
            let goods = place
                .entry((line.title.clone(), line.sku.to_string()))
                .or_default();
            goods.title.clone_from(&line.title);
            goods.sku = line.sku.to_string();
            goods.units += units;
            goods.backordered += u64::from(line.backordered);
            goods.orders.push(OrderUnits {
                number: number.clone(),
                units,
            });
        }
    }
    let place = |(name, goods): (String, BTreeMap<_, Goods>)| Location {
        name,
        goods: goods.into_values().collect(),
    };
    places.into_iter().map(place).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn goods_of_all_orders_are_fetched_once() {
        let line = |sku: &str, units: u64, place: Option<&str>| {
            let line = json!({"sku": sku, "title": sku, "quantity": units, "location": place});
            serde_json::from_value(line).unwrap()
        };
        let first = vec![line("MUG", 1, Some("eu-1")), line("LAMP", 2, Some("eu-1"))];
        let second = vec![line("LAMP", 3, Some("eu-1")), line("LAMP", 1, None)];
        let places = list(&[("A".to_owned(), first), ("B".to_owned(), second)]);
        let names: Vec<&str> = places.iter().map(|place| place.name.as_str()).collect();
        assert_eq!(names, ["", "eu-1"]);
        let goods = &places[1].goods;
        assert_eq!(goods.len(), 2);
        assert_eq!(goods[0].sku, "LAMP");
        assert_eq!(goods[0].units, 5);
        assert_eq!(goods[0].orders[1].number, "B");
        assert_eq!(goods[0].orders[1].units, 3);
    }
}
