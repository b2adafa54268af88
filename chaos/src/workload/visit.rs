//! One visit of a shopper, from the product's page to the order and what follows. The seed decides
//! the shopper's habits, and each module has one behaviour.

mod after_sale;
mod browse;
mod cart;
mod checkout;
mod confirmation;
mod fill;
mod form;
mod habits;
pub(super) mod payment_page;
mod purchase;
pub(super) mod sign_in;
mod visitor;

use std::time::Duration;

use guarantees::Units;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, sleep};

use self::{
    habits::{Afterwards, Arrival, Code, Habits},
    visitor::Visitor,
};
use super::{catalogue::Offer, shop::Shop};

/// Runs the visit of the shopper with this number.
pub(super) async fn visit(shop: &Shop, nth: u64, due: Instant, seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    random.set_stream(nth);
    let sale = shop.sale.as_ref().filter(|sale| sale.is_open());
    let habits = Habits::draw(nth, sale.is_some(), &mut random);
    let (wanted, other) = match sale {
        Some(sale) => (vec![(&sale.offer, 1)], &sale.offer),
        None => choose(&shop.offers, &mut random),
    };
    let mut visitor = Visitor::new(shop, nth, &habits);
    visitor.browse(wanted[0].0, due).await;
    sleep(habits.thinks[0]).await;
    let call = shop.meter.now();
    let mut filled = visitor.fill(&wanted, habits.arrival).await;
    sleep(habits.thinks[1]).await;
    let detours = Instant::now();
    if filled.is_ok() && habits.signs_in && !visitor.sign_in().await {
        filled = visitor.fill(&wanted, Arrival::Guest).await;
    }
    let handover = match filled {
        Ok(handover) => handover,
        Err(missing) => {
            shop.meter
                .note(due, visitor.home, "checkout", Some(missing));
            return visitor.cannot_confirm(call).await;
        }
    };
    take_detours(&mut visitor, &habits, other).await;
    // If filling the cart was slow, the checkout starts late. This delay counts.
    let intended = due + habits.thinks.iter().sum::<Duration>() + detours.elapsed();
    let order = visitor.buy(&habits, intended.min(Instant::now())).await;
    let id = order.as_ref().map(|(id, _)| *id);
    visitor.tell_assistant(habits.arrival, handover, id).await;
    let Some((order, lines)) = order else {
        return;
    };
    match habits.afterwards {
        Afterwards::Leaves => shop.fulfil(order, lines, false),
        Afterwards::AwaitsParcel => shop.fulfil(order, lines, true),
        Afterwards::Cancels => visitor.cancel(order).await,
        Afterwards::BuysMore(pause) => {
            visitor.wanted = Units::from([(other.sku.to_string(), 1)]);
            visitor.fill_again(pause).await;
            visitor.buy(&habits, Instant::now()).await;
        }
    }
}

/// What a shopper does between filling the cart and the checkout. None of it has to succeed.
async fn take_detours(visitor: &mut Visitor<'_>, habits: &Habits, other: &Offer) {
    let codes = &visitor.shop.codes;
    let code = match habits.code {
        Some(Code::Coupon(draw)) => codes.coupon(draw).map(|code| ("coupon", code)),
        Some(Code::GiftCard(draw)) => codes.gift_card(draw).map(|code| ("gift-card", code)),
        None => None,
    };
    if let Some((what, code)) = code {
        visitor.enter_code(what, &code).await;
    }
    if habits.travels {
        visitor.change_region().await;
    }
    if let Some(rethink) = &habits.rethink {
        visitor.rethink(rethink, other).await;
    }
}

/// One to three different products, and one more for later.
fn choose<'a>(offers: &'a [Offer], random: &mut ChaCha8Rng) -> (Vec<(&'a Offer, u32)>, &'a Offer) {
    let first = random.random_range(0..offers.len());
    let kinds = random.random_range(1..=3).min(offers.len());
    let offer = |nth: usize| &offers[(first + nth) % offers.len()];
    let wanted = (0..kinds).map(|nth| (offer(nth), random.random_range(1..=2)));
    (wanted.collect(), offer(kinds))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use storefront_types::Sku;
    use time::OffsetDateTime;

    use super::*;
    use crate::{
        history::{Checkout, Out, ShopLine, Writer, read_shop},
        workload::Meter,
    };

    #[tokio::test]
    async fn the_history_has_shoppers_who_cannot_fill_a_cart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("shop.jsonl");
        let (writer, written) = Writer::create(&path).unwrap();
        let shop = Shop {
            http: reqwest::Client::new(),
            // Nothing listens on this port.
            edges: vec![("127.0.0.1:1".to_owned(), "eu".to_owned())],
            offers: vec![Offer {
                handle: "cup".to_owned(),
                sku: Sku::parse("cup").unwrap(),
                admin_path: String::new(),
                is_scarce: false,
            }],
            sale: None,
            assistant: None,
            provider: None,
            mailbox: None,
            codes: Default::default(),
            to_ship: Default::default(),
            to_pick: Default::default(),
            writer,
            meter: Arc::new(Meter::new(Instant::now())),
            began_at: OffsetDateTime::now_utc(),
        };
        visit(&shop, 0, Instant::now(), 1).await;
        drop(shop);
        written.end().await.unwrap();
        assert!(matches!(
            read_shop(&path).unwrap().last(),
            Some(ShopLine::Checkout(Checkout {
                out: Out::Fail,
                ret: None,
                ..
            }))
        ));
    }
}
