//! Another variant of a product costs what the customer paid for the returned one. Pure.
//!
//! Amounts are in minor units.

use std::collections::BTreeMap;

use orders_api::discount_rule::ONE;
use orders_pricing::QuoteLine;
use orders_records::share;
use storefront_types::ProductId;
use uuid::Uuid;

/// The returned units of each product, and their refund with tax.
#[derive(Default)]
pub(super) struct Paid(BTreeMap<Uuid, (u32, i64)>);

impl Paid {
    pub(super) fn add(&mut self, product: ProductId, units: u32, amount: i64) {
        let paid = self.0.entry(product.uuid()).or_default();
        paid.0 += units;
        paid.1 += amount;
    }

    /// The price with tax of a line that replaces returned units. Further units cost as in `line`.
    /// `None` if no unit of its product is left.
    pub(super) fn take(&mut self, product: ProductId, line: &QuoteLine) -> Option<i64> {
        let (units, amount) = self.0.get_mut(&product.uuid()).filter(|paid| paid.0 > 0)?;
        let replaced = line.quantity.min(*units);
        let kept = share(*amount, replaced.into(), (*units).into());
        *units -= replaced;
        *amount -= kept;
        let further = line.quantity - replaced;
        Some(kept + share(line.total, further.into(), line.quantity.into()))
    }
}

/// The price of one unit, as the catalog would have it, at which the line costs about `total` with tax.
pub(super) fn unit_price(line: &QuoteLine, total: i64, is_tax_included: bool) -> i64 {
    let amount = match is_tax_included {
        true => total,
        false => share(total, ONE.into(), (ONE + line.tax_ppm).into()),
    };
    amount / i64::from(line.quantity.max(1))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// At 30.00 each, with 8.25 % on top.
    fn shirts(quantity: u32) -> QuoteLine {
        let amount = 3_000 * i64::from(quantity);
        let tax = share(amount, 82_500, ONE.into());
        let line = json!({"sku": "SHIRT-L", "quantity": quantity, "unit_price": 3_000, "subtotal": amount, "discounts": [],
            "amount": amount, "tax_ppm": 82_500, "tax": tax, "total": amount + tax});
        serde_json::from_value(line).unwrap()
    }

    #[test]
    fn only_as_many_units_keep_their_price_as_came_back() {
        let shirt = ProductId::new(Uuid::from_u128(1));
        let other = ProductId::new(Uuid::from_u128(2));
        let mut paid = Paid::default();
        paid.add(shirt, 2, 4_330);
        assert_eq!(paid.take(other, &shirts(1)), None);
        assert_eq!(paid.take(shirt, &shirts(1)), Some(2_165));
        assert_eq!(paid.take(shirt, &shirts(2)), Some(2_165 + 3_248));
        assert_eq!(paid.take(shirt, &shirts(1)), None);
    }

    #[test]
    fn the_tax_on_top_leads_back_to_the_price_paid() {
        for net in 1..5_000 {
            let total = net + share(net, 82_500, ONE.into());
            assert_eq!(unit_price(&shirts(1), total, false), net);
            assert_eq!(unit_price(&shirts(1), total, true), total);
        }
    }
}
