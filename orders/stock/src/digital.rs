//! Digital goods: files, texts from a list such as licence keys, and codes of gift cards.
//!
//! They leave when the order is paid. Each step is safe to repeat: a key belongs to one order, and the
//! code of a gift card follows from the order.

mod file;
mod key;
mod link;
mod provide;
mod take_back;

use catalog_api::Supply;
use orders_api::DigitalGood;
use orders_db::{Connections, DatabaseError};
use orders_records::{OrderAggregate, OrderLinks, Outgoing, ProviderEvents, gift_cards};
use storefront_types::{Money, Sku};

pub(crate) use file::{CHUNK_BYTES, MAX_FILE_BYTES, NewChunk, NotStored, StoredFile};
pub use key::KEY_RECEIPT_SUFFIX;
pub(crate) use key::KeyCount;
pub(crate) use provide::Provider;

/// Cheap to clone.
#[derive(Clone)]
pub struct Digital {
    pub sql: Connections,
    pub links: OrderLinks,
    pub events: ProviderEvents,
}

/// The units of a line that the shopper has, and has paid for.
struct Owned<'a> {
    sku: &'a Sku,
    supply: Supply,
    units: u32,
    unit_price: Money,
}

fn owned(order: &OrderAggregate) -> impl Iterator<Item = Owned<'_>> {
    let quote = &order.priced.quote;
    let may_leave = order.state.may_leave(Outgoing::DigitalGoods).is_ok();
    let lines = quote.lines.iter().zip(&order.state.lines);
    lines
        .filter(move |(line, _)| may_leave && line.supply.is_digital())
        .map(|(line, state)| Owned {
            sku: &line.sku,
            supply: line.supply,
            units: order.state.kept(state),
            unit_price: Money::new(line.unit_price, quote.currency),
        })
        .filter(|owned| owned.units > 0)
}

/// Returns whether the shopper may still use a digital good of an order.
pub(crate) fn is_owned(order: &OrderAggregate, sku: &Sku) -> bool {
    owned(order).any(|owned| owned.sku == sku)
}

impl Digital {
    /// What the shopper of an order can use now. Needs PostgreSQL only for orders with digital goods.
    pub async fn goods(&self, order: &OrderAggregate) -> Result<Vec<DigitalGood>, DatabaseError> {
        let mut goods = Vec::new();
        for owned in owned(order) {
            let mut good = DigitalGood {
                sku: owned.sku.clone(),
                download: None,
                codes: Vec::new(),
                balance: None,
            };
            match owned.supply {
                Supply::Download => good.download = self.download(order, owned.sku).await?,
                Supply::LicenceKey => {
                    good.codes = key::of_order(&self.sql, order.id, owned.sku).await?;
                }
                Supply::GiftCard => {
                    good.codes =
                        gift_cards::sold_codes(&self.sql, order.id, owned.sku, owned.units).await?;
                    good.balance = Some(owned.unit_price);
                }
                Supply::Counted | Supply::OnOrder => {}
            }
            goods.push(good);
        }
        Ok(goods)
    }
}
