//! An order has the total and the lines of the price that its shopper accepted.

use guarantees::Violation;
use storefront_types::GIFT_CARD_PREFIX;

use super::record::Record;

pub(super) fn check(record: &Record) -> impl Iterator<Item = Violation> {
    [total(record), sums(record), lines(record)]
        .into_iter()
        .flatten()
}

fn total(record: &Record) -> Option<Violation> {
    let Record { order, quote, .. } = record;
    (order.total_amount != quote.total || order.currency != quote.currency).then(|| {
        let what = format!(
            "its total is {} {}, but its price is {} {}",
            order.total_amount, order.currency, quote.total, quote.currency
        );
        record.violation("wrong_total", what)
    })
}

fn sums(record: &Record) -> Option<Violation> {
    let quote = &record.quote;
    let wrong = |what| Some(record.violation("wrong_price", what));
    let fee = quote.pay_later.as_ref().map_or(0, |fee| fee.total);
    let goods: i64 = quote.lines.iter().map(|line| line.total).sum();
    let sum = goods + quote.shipping.total + fee;
    let total = quote.total;
    if sum != total {
        return wrong(format!(
            "goods, shipping and fee add up to {sum}, but the price is {total}"
        ));
    }
    let parts = quote.parts.iter().map(|part| part.total).sum::<i64>() + fee;
    if !quote.parts.is_empty() && parts != total {
        return wrong(format!(
            "sub-orders and fee add up to {parts}, but the price is {total}"
        ));
    }
    let cards: i64 = quote.gift_cards.iter().map(|card| card.amount).sum();
    let redeemed = record.redeemed.iter();
    let taken = redeemed.filter(|(sku, _)| sku.starts_with(GIFT_CARD_PREFIX));
    let taken: i64 = taken.map(|(_, amount)| amount).sum();
    if cards + quote.to_pay != total || taken != cards {
        return wrong(format!(
            "of a price of {total}, {} are to pay, {cards} are left to gift cards, and {taken} came from them",
            quote.to_pay
        ));
    }
    None
}

fn lines(record: &Record) -> Option<Violation> {
    let goods = record.quote.lines.iter();
    let goods = goods.map(|line| (line.sku.as_str(), line.quantity, line.unit_price));
    // Their positions count down from -1.
    let redeemed = record.redeemed.iter().rev();
    let redeemed = redeemed.map(|(sku, units)| (sku.as_str(), *units, 0));
    let priced: Vec<_> = redeemed.chain(goods).collect();
    let items = record.items.iter();
    let items = items.map(|item| (item.sku.as_str(), item.quantity, item.unit_amount));
    let items: Vec<_> = items.collect();
    let list = |lines: &[(&str, i64, i64)]| {
        let lines = lines.iter();
        let lines = lines.map(|(sku, units, price)| format!("{units} x {sku} at {price}"));
        lines.collect::<Vec<_>>().join(", ")
    };
    (items != priced).then(|| {
        let what = format!(
            "it has {}, but its price has {}",
            list(&items),
            list(&priced)
        );
        record.violation("wrong_lines", what)
    })
}
