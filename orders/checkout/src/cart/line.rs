//! The lines of a cart. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use std::collections::BTreeSet;

use catalog_api::{PriceQuote, PricingAttributes, Supply};
use orders_api::{CartRefusal, MAX_CART_LINES, MAX_CART_SELLERS, MAX_LINE_QUANTITY};
use serde::{Deserialize, Serialize};
use storefront_types::{Money, OrderId, Sku};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CartLine {
    pub sku: Sku,
    pub title: String,
    pub quantity: u32,
    /// The price that the shopper saw last. `None` if the shop no longer sells the SKU.
    pub unit_price: Option<Money>,
    /// The price before its last change. The cart shows both until the shopper changes the cart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) old_price: Option<Money>,
    #[serde(default, skip_serializing_if = "PricingAttributes::is_default")]
    pub(crate) attributes: PricingAttributes,
}

impl CartLine {
    pub(crate) fn allows_backorder(&self) -> bool {
        self.attributes.supply == Supply::OnOrder
    }

    /// Returns whether the shopper has no right to withdraw from the purchase, or loses it by opening
    /// the goods.
    pub(crate) fn lacks_withdrawal(&self) -> bool {
        let is_opened = matches!(
            self.attributes.supply,
            Supply::Download | Supply::LicenceKey
        );
        self.attributes.no_withdrawal || is_opened
    }
}

/// The older cart after a sign-in or a merge. Its lines join the live cart when the inventory can no
/// longer sell it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ParkedCart {
    pub(crate) id: OrderId,
    pub(crate) lines: Vec<CartLine>,
}

/// Adds units of a SKU.
pub(super) fn add(
    lines: &mut Vec<CartLine>,
    quote: &PriceQuote,
    quantity: u32,
) -> Result<(), CartRefusal> {
    let known = lines.iter().find_map(|line| line.unit_price);
    let quote = &known.map_or_else(
        || quote.clone(),
        |price| quote.in_currency(price.currency()),
    );
    let currency = quote.unit_price.currency();
    let mut others = lines
        .iter()
        .filter(|line| line.sku != quote.sku)
        .filter_map(|line| line.unit_price);
    if others.any(|price| price.currency() != currency) {
        return Err(CartRefusal::OtherCurrency);
    }
    if let Some(seller) = &quote.attributes.owner {
        let known = lines
            .iter()
            .filter_map(|line| line.attributes.owner.as_ref());
        let known: BTreeSet<_> = known.collect();
        if known.len() >= MAX_CART_SELLERS && !known.contains(seller) {
            return Err(CartRefusal::TooManySellers);
        }
    }
    let is_full = lines.len() >= MAX_CART_LINES;
    match lines.iter_mut().find(|line| line.sku == quote.sku) {
        Some(line) => line.quantity = checked(line.quantity.saturating_add(quantity))?,
        None if is_full => return Err(CartRefusal::TooManyLines),
        None => {
            let PriceQuote {
                sku,
                title,
                unit_price,
                attributes,
                ..
            } = quote.clone();
            let unit_price = Some(unit_price);
            lines.push(CartLine {
                sku,
                title,
                quantity: checked(quantity)?,
                unit_price,
                old_price: None,
                attributes,
            });
        }
    }
    Ok(())
}

/// Sets the quantity of a line. Quantity 0 removes it.
pub(super) fn update(
    lines: &mut Vec<CartLine>,
    sku: &Sku,
    quantity: u32,
) -> Result<(), CartRefusal> {
    let at = lines
        .iter()
        .position(|line| line.sku == *sku)
        .ok_or(CartRefusal::NotInCart)?;
    match quantity {
        0 => drop(lines.remove(at)),
        _ => lines[at].quantity = checked(quantity)?,
    }
    Ok(())
}

fn checked(quantity: u32) -> Result<u32, CartRefusal> {
    if quantity <= MAX_LINE_QUANTITY {
        Ok(quantity)
    } else {
        Err(CartRefusal::TooManyUnits)
    }
}

/// Takes the units of an order out of a cart. Units that the shopper added during the purchase
/// stay.
pub(super) fn subtract(lines: &mut Vec<CartLine>, sold: &[(Sku, u32)]) {
    for line in lines.iter_mut() {
        let units = sold
            .iter()
            .filter(|(sku, _)| *sku == line.sku)
            .map(|(_, units)| *units)
            .sum();
        line.quantity = line.quantity.saturating_sub(units);
    }
    lines.retain(|line| line.quantity > 0);
}

/// Joins the lines of two carts. Keeps what either of them has.
pub(super) fn join(lines: &mut Vec<CartLine>, others: &[CartLine]) {
    for other in others {
        match lines.iter().position(|line| line.sku == other.sku) {
            Some(at) => lines[at].quantity = lines[at].quantity.max(other.quantity),
            None if lines.len() < MAX_CART_LINES => lines.push(other.clone()),
            None => {}
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use storefront_types::Currency;

    use super::*;

    pub(crate) fn quote(sku: &str, amount: i64, currency: Currency) -> PriceQuote {
        let unit_price = Money::new(amount, currency);
        let title = format!("Title of {sku}");
        let attributes = PricingAttributes {
            owner: Sku::parse(sku).unwrap().seller(),
            ..PricingAttributes::default()
        };
        PriceQuote {
            sku: Sku::parse(sku).unwrap(),
            title,
            handle: sku.to_owned(),
            unit_price,
            other_prices: Vec::new(),
            attributes,
        }
    }

    fn sku(name: &str) -> Sku {
        Sku::parse(name).unwrap()
    }

    #[test]
    fn lines_add_up_within_their_limits() {
        let mut lines = Vec::new();
        let cup = quote("cup", 500, Currency::EUR);
        add(&mut lines, &cup, 2).unwrap();
        add(&mut lines, &cup, 3).unwrap();
        assert_eq!(lines.len(), 1);
        assert_eq!(lines[0].quantity, 5);
        assert_eq!(
            add(&mut lines, &cup, MAX_LINE_QUANTITY),
            Err(CartRefusal::TooManyUnits)
        );
        assert_eq!(
            add(&mut lines, &quote("hat", 1, Currency::USD), 1),
            Err(CartRefusal::OtherCurrency)
        );
        assert_eq!(
            update(&mut lines, &sku("hat"), 1),
            Err(CartRefusal::NotInCart)
        );
        for n in 1..MAX_CART_LINES {
            add(&mut lines, &quote(&format!("s{n}"), 1, Currency::EUR), 1).unwrap();
        }
        assert_eq!(
            add(&mut lines, &quote("more", 1, Currency::EUR), 1),
            Err(CartRefusal::TooManyLines)
        );
        update(&mut lines, &sku("cup"), 0).unwrap();
        assert_eq!(lines.len(), MAX_CART_LINES - 1);
    }

    #[test]
    fn a_cart_takes_no_twenty_first_seller() {
        let mut lines = Vec::new();
        let mut add = |sku: &str| add(&mut lines, &quote(sku, 1, Currency::EUR), 1);
        for nth in 0..MAX_CART_SELLERS {
            add(&format!("seller:s{nth}:cup")).unwrap();
        }
        assert_eq!(add("seller:other:cup"), Err(CartRefusal::TooManySellers));
        assert_eq!(add("seller:s0:hat"), Ok(()));
        assert_eq!(add("lamp"), Ok(()));
    }

    #[test]
    fn sold_units_leave_and_added_ones_stay() {
        let mut lines = Vec::new();
        for (name, units) in [("cup", 3), ("hat", 1), ("pen", 2)] {
            add(&mut lines, &quote(name, 1, Currency::EUR), units).unwrap();
        }
        subtract(&mut lines, &[(sku("cup"), 2), (sku("hat"), 4)]);
        let left: Vec<_> = lines
            .iter()
            .map(|line| (line.sku.as_str(), line.quantity))
            .collect();
        assert_eq!(left, [("cup", 1), ("pen", 2)]);
    }
}
