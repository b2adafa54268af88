//! What an order costs, or what a refund gives back, row by row.

use orders_api::{Cost, Deduction, NO_SHIPPING, Order, RefundBreakdown, RefundItem};
use serde::Serialize;
use storefront_types::{Currency, Money};
use texts::country::TaxStyle;

use crate::texts::Texts;

const DISCOUNT: &str = "discount";
const DELIVERY: &str = "delivery";
const TOTAL: &str = "total";
const CREDIT: &str = "credit";
const INCLUDED_VAT: &str = "tax-included";
const INCLUDED_TAX: &str = "credit-tax";

#[derive(Clone, Debug)]
enum Name {
    /// A product, with its units and those of them on backorder.
    Goods(String, u32, u32),
    /// The key of a text.
    Part(&'static str),
    /// The key of a text, and the merchant's names of the discounts or methods in this row.
    Named(&'static str, String),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Receipt(Vec<(Name, Money)>);

/// A row in the language of the message.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    name: String,
    amount: String,
    is_total: bool,
}

/// A row has the names only if they explain all of its amount.
fn name_of(key: &'static str, cost: &Cost) -> Name {
    let names: Option<Vec<&str>> = match key {
        DISCOUNT => {
            let discounts = cost.discounts.iter();
            discounts.map(|discount| discount.name.as_deref()).collect()
        }
        DELIVERY if cost.parts.len() <= 1 => {
            cost.shipping_method_name.as_deref().map(|name| vec![name])
        }
        _ => None,
    };
    names.map_or(Name::Part(key), |names| Name::Named(key, names.join(", ")))
}

impl Receipt {
    pub(crate) fn of(order: &Order) -> Self {
        let cost = &order.cost;
        let money = |amount| Money::new(amount, cost.total.currency());
        let sum = |all: &[Deduction]| all.iter().map(|one| one.amount.amount()).sum::<i64>();
        let goods = order.lines.iter().map(|line| {
            let amount = line.unit_price.amount() * i64::from(line.quantity);
            (
                Name::Goods(line.title.clone(), line.quantity, line.backordered),
                money(amount),
            )
        });
        let (added_tax, included_tax) = match cost.tax_included {
            true => (0, cost.tax.amount()),
            false => (cost.tax.amount(), 0),
        };
        let cards = sum(&cost.gift_cards);
        // The total and a free delivery are worth a row, even if they cost nothing.
        let always = |amount| Some(money(amount));
        let if_any = |amount| (amount != 0).then(|| money(amount));
        let is_shipped = cost.shipping_method != NO_SHIPPING;
        let fee = cost.fee.as_ref().map_or(0, |fee| fee.amount.amount());
        let rest = cost.total.amount() - cards;
        let parts = [
            (DISCOUNT, if_any(-sum(&cost.discounts))),
            (
                DELIVERY,
                always(cost.shipping.amount()).filter(|_| is_shipped),
            ),
            ("fee", if_any(fee)),
            ("tax", if_any(added_tax)),
            (TOTAL, always(cost.total.amount())),
            (INCLUDED_VAT, if_any(included_tax)),
            ("gift-cards", if_any(-cards)),
            ("after-gift-cards", always(rest).filter(|_| cards != 0)),
        ];
        let parts = parts
            .into_iter()
            .filter_map(|(key, amount)| Some((name_of(key, cost), amount?)));
        Self(goods.chain(parts).collect())
    }

    pub(crate) fn of_refund(order: &Order, refund: &RefundBreakdown) -> Self {
        let money = |amount| Money::new(amount, order.cost.total.currency());
        let items = refund.items().into_iter().map(|(row, _)| {
            let mut lines = order.lines.iter();
            let name = match lines.find(|line| row.sku.as_ref() == Some(&line.sku)) {
                Some(line) if row.quantity == 0 => Name::Named("reduction", line.title.clone()),
                Some(line) => Name::Goods(line.title.clone(), row.quantity, 0),
                None if row.item == RefundItem::Fee => Name::Part("fee"),
                None => Name::Part(DELIVERY),
            };
            (name, money(row.amount))
        });
        let sums = [
            (CREDIT, refund.total()),
            (INCLUDED_TAX, refund.tax()),
            ("retained", refund.retained()),
        ];
        let sums = sums.into_iter().filter(|(_, amount)| *amount != 0);
        let sums = sums.map(|(key, amount)| (Name::Part(key), money(amount)));
        Self(items.chain(sums).collect())
    }

    /// For the preview of a message.
    pub(crate) fn sample(currency: Currency) -> Self {
        let money = |amount| Money::new(amount, currency);
        Self(vec![
            (Name::Goods("Desk Lamp".to_owned(), 2, 0), money(3_998)),
            (Name::Part(DELIVERY), money(0)),
            (Name::Part(TOTAL), money(3_998)),
            (Name::Part(INCLUDED_VAT), money(638)),
        ])
    }

    pub(crate) fn rows(&self, texts: &Texts) -> Vec<Row> {
        let has_vat = texts.country.is_none_or(|home| home.tax == TaxStyle::Vat);
        let row = |(name, amount): &(Name, Money)| Row {
            name: match name {
                Name::Goods(title, units, 0) => format!("{units} × {title}"),
                Name::Goods(title, units, later) => {
                    format!(
                        "{units} × {title} ({later} {})",
                        texts.get("backordered", &[])
                    )
                }
                Name::Part(INCLUDED_VAT) if !has_vat => texts.get(INCLUDED_TAX, &[]),
                Name::Part(key) => texts.get(key, &[]),
                Name::Named(key, names) => format!("{} ({names})", texts.get(key, &[])),
            },
            amount: texts.money(*amount),
            is_total: matches!(name, Name::Part(TOTAL | CREDIT)),
        };
        self.0.iter().map(row).collect()
    }
}
