//! Looks at a product.

use tokio::time::Instant;

use super::visitor::Visitor;
use crate::{
    history::{Look, ShopLine},
    workload::catalogue::{Offer, product},
};

impl Visitor<'_> {
    /// Stays at the nearest edge that shows the product.
    pub(super) async fn browse(&mut self, offer: &Offer, due: Instant) {
        let shop = self.shop;
        let near = self.at;
        for _ in &shop.edges {
            let call = shop.meter.now();
            let product = match product(&shop.http, self.edge(), &offer.handle).await {
                Ok(product) => product,
                Err(error) if error.is_unavailable() => {
                    self.next_edge();
                    continue;
                }
                Err(_) => break,
            };
            let ret = shop.meter.now();
            shop.meter.note(due, self.home, "browse", None);
            let mut variants = product.variants.into_iter();
            let variant = variants.find(|variant| variant.sku == offer.sku);
            if let Some(stock) = variant.and_then(|variant| variant.stock) {
                let look = Look {
                    edge: self.edge().to_owned(),
                    region: self.region().to_owned(),
                    sku: offer.sku.to_string(),
                    call,
                    ret,
                    value: stock.available,
                    as_of: shop.since_began(stock.as_of),
                };
                shop.writer.write(ShopLine::Look(look)).await;
            }
            return;
        }
        shop.meter.note(due, self.home, "browse", Some("no page"));
        self.at = near;
    }
}
