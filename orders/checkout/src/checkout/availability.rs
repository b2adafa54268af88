//! Tells the shopper about missing stock before the checkout.

use futures_util::StreamExt;
use orders_api::{Cart, CartChange, CartLine};

use super::Checkouts;

/// Parallel reads. A node answers each from memory.
const AT_ONCE: usize = 8;

impl Checkouts {
    /// Adds notes about missing stock. If the inventory does not answer, the checkout decides.
    pub(crate) async fn with_stock(&self, mut cart: Cart) -> Cart {
        let own = &self.quotes.own;
        let settings = self.quotes.settings.get().await;
        let settings = settings.as_deref();
        let available = |line: CartLine| async move {
            let stock = own.stock(&*self.services.inventory, &self.services.context, &line.sku);
            let available = own.available(&stock.await.ok()?);
            let most = settings.and_then(|settings| settings.most_units(&line.sku));
            Some((
                line,
                most.map_or(available, |most| available.min(most.into())),
            ))
        };
        let lines = cart.lines.clone();
        let looks = futures_util::stream::iter(lines)
            .map(available)
            .buffered(AT_ONCE);
        let seen = tokio::time::timeout(
            own.timeout(),
            looks.filter_map(std::future::ready).collect::<Vec<_>>(),
        );
        cart.changes
            .extend(seen.await.unwrap_or_default().into_iter().filter_map(short));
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
