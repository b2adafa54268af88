//! Collects the facts of a run for the checks of `guarantees`.

use std::collections::BTreeSet;

use guarantees::{
    Violation, cart,
    confirmed::{self, Order, Terms},
    limits::{self, GiftCard},
    money::{self, AtProvider, Ordered},
    one_order,
};
use orders_payments::PaymentState;
use orders_records::AcceptedOrder;
use storefront_types::OrderId;

use crate::{
    merchant::{COUPON, COUPON_USES, GIFT_CARD, GIFT_CARD_VALUE},
    shop::Shop,
    shopper::Shopper,
};

fn order((id, order): (&OrderId, &AcceptedOrder)) -> Order {
    let units = order.units().into_iter();
    let cost = order.priced.cost();
    Order {
        id: id.to_string(),
        key: order.key.as_ref().map(|key| key.as_str().to_owned()),
        terms: Terms {
            lines: units
                .map(|(sku, units)| (sku.to_string(), units.into()))
                .collect(),
            address: order.address.line1.clone(),
            contact: format!("{:?}", order.contact),
            shipping: Some(cost.shipping_method),
            total: cost.total.amount(),
        },
    }
}

pub(crate) fn judge(shop: &Shop, shoppers: &[Shopper]) -> Vec<Violation> {
    let stored = &shop.tables.lock().unwrap().orders;
    let orders: Vec<Order> = stored.iter().map(order).collect();
    let confirmations = shoppers
        .iter()
        .flat_map(|shopper| shopper.confirmations.clone());
    let confirmations: Vec<_> = confirmations.collect();
    let mut found = confirmed::check(&confirmations, &orders);
    // An order must also be the one that its shopper meant to pay.
    let paid = shoppers.iter().flat_map(|shopper| &shopper.paid);
    let paid = paid.filter_map(|(id, key)| {
        let key = Some(key.clone());
        // After two days, the id of a voided payment can become an order that needs none.
        let stored = stored
            .get_key_value(id)
            .filter(|(_, order)| order.payment.is_some());
        let stored = order(stored?);
        (stored.key != key).then_some(Order { key, ..stored })
    });
    found.extend(confirmed::check(&confirmations, &paid.collect::<Vec<_>>()));
    found.extend(one_order::check(&confirmations, &orders));
    found.extend(
        shoppers
            .iter()
            .filter_map(|shopper| cart::check(&shopper.name, &shopper.steps)),
    );

    let accounts = shop.accounts.lock().unwrap();
    let ids: BTreeSet<&OrderId> = stored.keys().chain(accounts.keys()).collect();
    for id in ids.into_iter().filter(|_| shop.takes_payments) {
        let ordered = stored.get(id).map(|order| Ordered {
            captured: order.priced.to_pay().amount(),
            ..Ordered::default()
        });
        // Money that is still authorised is not the shopper's either.
        let taken = [PaymentState::Authorised, PaymentState::Captured];
        let payment = accounts
            .get(id)
            .filter(|found| taken.contains(&found.state));
        let provider = AtProvider {
            captured: payment.map_or(0, |found| found.amount.amount()),
            refunded: 0,
        };
        found.extend(money::check(&id.to_string(), ordered, provider));
    }

    let costs: Vec<_> = stored.values().map(|order| order.priced.cost()).collect();
    let uses = costs.iter().filter(|cost| !cost.discounts.is_empty());
    found.extend(limits::check_coupon(
        COUPON,
        COUPON_USES.into(),
        uses.count() as u64,
    ));
    let paid = costs.iter().flat_map(|cost| &cost.gift_cards);
    let card = GiftCard {
        value: GIFT_CARD_VALUE.into(),
        spent: paid.map(|card| card.amount.amount()).sum(),
        refunded: 0,
    };
    found.extend(limits::check_gift_card(GIFT_CARD, card));
    found
}
