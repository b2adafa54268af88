//! Finds the digital goods that a shopper withdrew from and never used. Nothing has to travel back,
//! so the shop refunds them by itself. Staff decide about the others.

use std::ops::Range;

use catalog_api::Supply;
use inventory_api::{Consistency, InventoryClient};
use orders_outbox::ReturnedUnits;
use orders_pricing::QuoteLine;
use orders_records::{OrderAggregate, gift_cards};
use storefront_service::background_context;
use storefront_types::Sku;
use time::{Duration, OffsetDateTime};

use super::Digital;

/// Instances hear of a blocked gift card within two seconds, and a checkout that began before takes
/// a moment more.
const UNTIL_BLOCKED: Duration = Duration::seconds(5);

/// Try again later.
#[derive(Debug, thiserror::Error)]
#[error("the shop does not know yet whether a withdrawn gift card was used")]
pub(super) struct NotYet;

/// Call this after the withdrawn gift cards were blocked.
pub(super) async fn unused(
    digital: &Digital,
    inventory: &InventoryClient,
    order: &OrderAggregate,
) -> Result<Vec<ReturnedUnits>, NotYet> {
    let mut unused = Vec::new();
    for (line, state) in order.priced.quote.lines.iter().zip(&order.state.lines) {
        let quantity = order.state.withdrawn(state);
        let is_unused = match line.supply {
            _ if quantity == 0 => false,
            Supply::Download => !order.priced.no_withdrawal.contains(&line.sku),
            Supply::GiftCard => {
                let cards = order.state.kept(state)..state.shipped - state.returned;
                are_full(digital, inventory, (order, line), cards).await?
            }
            Supply::Counted | Supply::OnOrder | Supply::LicenceKey => false,
        };
        if is_unused {
            unused.push(ReturnedUnits {
                sku: line.sku.clone(),
                quantity,
                restock: false,
                location: None,
            });
        }
    }
    Ok(unused)
}

/// Returns whether these gift cards have their whole balance. Only the inventory knows of a checkout
/// that holds a part of it while its shopper pays.
async fn are_full(
    digital: &Digital,
    inventory: &InventoryClient,
    (order, line): (&OrderAggregate, &QuoteLine),
    cards: Range<u32>,
) -> Result<bool, NotYet> {
    if OffsetDateTime::now_utc() - order.changed_at() < UNTIL_BLOCKED {
        return Err(NotYet);
    }
    let secret = digital.links.secret().ok_or(NotYet)?;
    let context = background_context();
    for nth in cards {
        let sale = gift_cards::sale(order.id, &line.sku, nth);
        let sku = Sku::parse(&gift_cards::sold_balance(&sale, secret)).map_err(|_| NotYet)?;
        let stock = inventory.stock(&context, &sku, Consistency::Linearizable);
        let stock = stock.await.map_err(|_| NotYet)?;
        if stock.map_or(0, |stock| stock.available()) < line.unit_price.unsigned_abs() {
            return Ok(false);
        }
    }
    Ok(true)
}
