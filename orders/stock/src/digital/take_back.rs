//! Finds the digital goods that a shopper withdrew from. Nothing has to travel back, so the shop
//! refunds them by itself. Staff decide about those that were used.

use catalog_api::Supply;
use orders_outbox::ReturnedUnits;
use orders_records::OrderAggregate;

/// Unopened downloads, and gift cards. Only their return finds out whether the cards were used.
pub(super) fn withdrawn(order: &OrderAggregate) -> Vec<ReturnedUnits> {
    let mut withdrawn = Vec::new();
    for (line, state) in order.priced.quote.lines.iter().zip(&order.state.lines) {
        let quantity = order.state.withdrawn(state);
        let may_return = match line.supply {
            Supply::Download => !order.priced.no_withdrawal.contains(&line.sku),
            Supply::GiftCard => true,
            Supply::Counted | Supply::OnOrder | Supply::LicenceKey => false,
        };
        if may_return && quantity > 0 {
            withdrawn.push(ReturnedUnits {
                sku: line.sku.clone(),
                quantity,
                restock: false,
                location: None,
            });
        }
    }
    withdrawn
}
