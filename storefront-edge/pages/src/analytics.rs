//! The DOM events of a page, with the names and fields of Google Analytics 4. They have nothing about
//! the shopper. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use catalog_api::{Product, Variant};
use orders_api::{Cart, CartLine, Deduction, Order, OrderLine};
use serde::Serialize;
use storefront_types::{Currency, Money, Sku};

#[derive(Debug, Serialize)]
pub(crate) struct Event {
    name: &'static str,
    detail: Detail,
}

#[derive(Debug, Serialize)]
struct Detail {
    currency: Currency,
    /// The sum of the items, less the discounts of the cart or the order. GA4 books it as revenue.
    value: f64,
    items: Vec<Item>,
    #[serde(flatten)]
    purchase: Option<Purchase>,
}

#[derive(Debug, Serialize)]
struct Purchase {
    transaction_id: String,
    shipping: f64,
    tax: f64,
    /// What the order costs. GA4 has no such field.
    total: f64,
}

#[derive(Debug, Serialize)]
struct Item {
    item_id: Sku,
    item_name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    item_variant: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    item_brand: Option<String>,
    price: f64,
    quantity: u32,
    #[serde(skip)]
    unit_price: Money,
}

/// Finds the title and the option values that the page shows for a SKU.
pub(crate) type Names<'a> = &'a dyn Fn(&Sku) -> Option<(String, String)>;

/// `1204.95`, and `1205` in a currency without decimals.
fn major_units(money: Money) -> f64 {
    let text = money.to_string();
    let number = text.split(' ').next().unwrap_or_default();
    number.parse().unwrap_or_default()
}

impl Item {
    fn new(sku: &Sku, title: &str, unit_price: Money, quantity: u32, names: Names<'_>) -> Self {
        let shown = names(sku).unwrap_or_else(|| (title.to_owned(), String::new()));
        let (item_name, item_variant) = shown;
        Self {
            item_id: sku.clone(),
            item_name,
            item_variant,
            item_brand: None,
            price: major_units(unit_price),
            quantity,
            unit_price,
        }
    }
}

impl Event {
    /// `None` without items.
    fn new(name: &'static str, items: Vec<Item>, discounts: &[Deduction]) -> Option<Self> {
        let currency = items.first()?.unit_price.currency();
        let amount = |item: &Item| {
            item.unit_price
                .amount()
                .saturating_mul(item.quantity.into())
        };
        let sum = items.iter().map(amount).fold(0, i64::saturating_add);
        let saved: i64 = discounts.iter().map(|it| it.amount.amount()).sum();
        let detail = Detail {
            currency,
            value: major_units(Money::new((sum - saved).max(0), currency)),
            items,
            purchase: None,
        };
        Some(Self { name, detail })
    }

    pub(crate) fn view_item(product: &Product, variant: &Variant) -> Option<Self> {
        let mut item = Item::new(&variant.sku, &product.title, variant.price, 1, &|_| None);
        item.item_brand.clone_from(&product.vendor);
        if product.variants.len() > 1 {
            let values = variant.options.iter().map(|option| option.value.as_str());
            item.item_variant = values.collect::<Vec<_>>().join(", ");
        }
        Self::new("view_item", vec![item], &[])
    }

    pub(crate) fn add_to_cart(line: &CartLine, added: u32, names: Names<'_>) -> Option<Self> {
        let item = Item::new(&line.sku, &line.title, line.unit_price, added, names);
        Self::new("add_to_cart", vec![item], &[])
    }

    pub(crate) fn begin_checkout(cart: &Cart, names: Names<'_>) -> Option<Self> {
        let item = |line: &CartLine| {
            Item::new(
                &line.sku,
                &line.title,
                line.unit_price,
                line.quantity,
                names,
            )
        };
        Self::new(
            "begin_checkout",
            cart.lines.iter().map(item).collect(),
            &cart.discounts,
        )
    }

    pub(crate) fn purchase(order: &Order, names: Names<'_>) -> Option<Self> {
        let item = |line: &OrderLine| {
            Item::new(
                &line.sku,
                &line.title,
                line.unit_price,
                line.quantity,
                names,
            )
        };
        let items = order.lines.iter().map(item).collect();
        let mut event = Self::new("purchase", items, &order.cost.discounts)?;
        event.detail.purchase = Some(Purchase {
            transaction_id: order.number.clone(),
            shipping: major_units(order.cost.shipping),
            tax: major_units(order.cost.tax),
            total: major_units(order.cost.total),
        });
        Some(event)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_have_the_decimals_of_their_currency() {
        for (currency, expected) in [("USD", 1204.95), ("JPY", 120_495.0), ("KWD", 120.495)] {
            let money = Money::new(120_495, currency.parse().unwrap());
            assert_eq!(major_units(money), expected);
        }
    }
}
