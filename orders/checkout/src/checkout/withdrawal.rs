//! The right to withdraw from an order that has no history yet.

use orders_api::{ConsumerRules, Order, OrderLine, UnitsOf, WithdrawalRight};
use storefront_types::Quantity;

use super::checkouts::Checkouts;

impl Checkouts {
    /// The rules that protect the shopper. Until the shop knows its markets, the law of the EU
    /// counts.
    pub async fn rules_of(&self, order: &Order) -> ConsumerRules {
        let country = order.delivery_address.country.parse().ok();
        let currency = order.cost.total.currency();
        let settings = self.quotes.settings.get().await;
        settings.map_or(ConsumerRules::Eu, |settings| {
            settings.consumer_rules(currency, country)
        })
    }

    pub async fn first_withdrawal_right(&self, order: &Order) -> Option<WithdrawalRight> {
        let units = |line: &OrderLine| {
            Some(UnitsOf {
                sku: line.sku.clone(),
                quantity: Quantity::new(line.quantity).ok()?,
            })
        };
        let lines = order.lines.iter().filter(|line| !line.no_withdrawal);
        let lines: Vec<UnitsOf> = lines.filter_map(units).collect();
        let applies = !lines.is_empty() && self.rules_of(order).await == ConsumerRules::Eu;
        applies.then_some(WithdrawalRight {
            lines,
            until: None,
            parts: Vec::new(),
        })
    }
}
