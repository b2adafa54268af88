//! Tells the shopper about missing stock and backorders before the checkout.

use futures_util::StreamExt;
use orders_api::{Cart, CartChange, CartLine};

use crate::checkout::checkouts::Checkouts;

/// Parallel reads. A node answers each from memory.
const MAX_CONCURRENCY: usize = 8;

impl Checkouts {
    /// Adds notes about missing stock. If the inventory does not answer, the checkout decides.
    pub(crate) async fn with_stock(&self, mut cart: Cart) -> Cart {
        let own = &self.quotes.own;
        let settings = self.quotes.settings.get().await;
        let settings = settings.as_deref();
        let read = |line: CartLine| async move {
            let stock = own.stock(&*self.services.inventory, &self.services.context, &line.sku);
            stock.await.ok()
        };
        let reads = futures_util::stream::iter(cart.lines.clone())
            .map(read)
            .buffered(MAX_CONCURRENCY);
        let stocks = tokio::time::timeout(own.timeout(), reads.collect::<Vec<_>>()).await;
        for (line, stock) in cart.lines.iter_mut().zip(stocks.unwrap_or_default()) {
            let Some(stock) = stock else { continue };
            let most = settings.and_then(|settings| settings.most_units(&line.sku));
            let available = own.available(&stock).min(most.map_or(u64::MAX, u64::from));
            cart.changes.extend(short((line.clone(), available)));
            if line.allows_backorder {
                line.backordered = own.backordered(&stock, line.quantity);
            }
        }
        cart
    }
}

fn short((line, available): (CartLine, u64)) -> Option<CartChange> {
    let CartLine {
        sku,
        title,
        quantity: wanted,
        ..
    } = line;
    (available < u64::from(wanted)).then_some(CartChange::FewerAvailable {
        sku,
        title,
        wanted,
        available,
    })
}
