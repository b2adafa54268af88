//! Gift cards: each sold one exists, none pays more than its value, and the inventory got that value once.

use std::{collections::BTreeMap, ops::Bound};

use anyhow::Context;
use guarantees::{
    Violation,
    limits::{GiftCard, check_gift_card},
};
use sqlx::{AssertSqlSafe, FromRow, PgConnection};
use storefront_types::GIFT_CARD_PREFIX;
use uuid::Uuid;

use super::{
    history::History,
    ids,
    record::{Record, Supply},
    report::{Guarantee, SaleReport},
    uses::{self, USES},
};
use crate::{Inventory, SkuTotals};

/// Cards of one statement.
const BATCH_SIZE: usize = 1_000;

/// Refunds of second sales under the id of an order. No index finds them.
const OF_SECOND_SALES: &str = "
    select coalesce(sum((body ->> 'quantity')::bigint), 0)::bigint from order_effect
    where version = 0 and kind = 'restock' and body ->> 'sku' = $1";

/// While the key is in plaintext, a card may not know its sale.
const STORED_IDS: &str = "
    select (select key from link_key),
        array(select (select id from gift_card where issued_for = sale) from unnest($1::text[]) with ordinality as sold (sale, nth) order by nth)";

#[derive(Debug, PartialEq, Eq, FromRow)]
struct Card {
    id: String,
    sku: String,
    amount: i64,
    currency: String,
    /// The inventory must have got its value by now.
    is_due: bool,
    /// What its buyer got back. It is 0 in older rows.
    refunded: i64,
    taken: i64,
    given_back: i64,
    arrived: i64,
    /// What it paid for archived orders. They may have given any part of it back.
    archived: i64,
}

async fn read(sql: &mut PgConnection, ids: &[String], grace_s: f64) -> sqlx::Result<Vec<Card>> {
    let cards = format!(
        "select id, counted.sku, amount, currency::text, is_active or created_at < now() - make_interval(secs => $2) as is_due, uses.*,
             gift_card.refunded,
             coalesce((select units from archived_units where sku = counted.sku), 0) as archived
         from gift_card, lateral (select '{GIFT_CARD_PREFIX}' || id as sku, null::timestamptz as since) counted, {USES}
         where id = any($1)"
    );
    let cards = sqlx::query_as(AssertSqlSafe(cards)).bind(ids).bind(grace_s);
    cards.fetch_all(sql).await
}

impl Card {
    fn check(&self, refunded: i64) -> Option<Violation> {
        let card = GiftCard {
            value: self.amount,
            spent: self.taken - self.given_back,
            refunded: refunded.max(self.refunded),
        };
        check_gift_card(&self.sku, card)
    }

    /// The shop withholds the balance of a blocked or refunded card with adjustments.
    fn check_credit(&self, received: u64, adjusted: i64, unlisted: i64) -> Option<Violation> {
        let least = if self.is_due { self.amount } else { 0 } + self.arrived;
        let most = self.amount + self.given_back + self.archived + unlisted;
        let what = if !(least..=most).contains(&received.cast_signed()) {
            format!(
                "its value is {} and refunds gave it {}, but the inventory received {received}",
                self.amount, self.given_back
            )
        } else if adjusted > -self.refunded {
            format!(
                "its buyer got {} back, but the inventory adjusted its balance by {adjusted}",
                self.refunded
            )
        } else {
            return None;
        };
        Some(Violation::new("wrong_gift_card_balance", &self.sku, what))
    }
}

/// A card whose code a buyer has got.
pub(super) struct Sold<'a> {
    order: Uuid,
    sku: &'a str,
    nth: i64,
    price: i64,
    currency: &'a str,
    is_refunded: bool,
}

pub(super) fn sold<'a>(record: &'a Record, history: &History) -> Vec<Sold<'a>> {
    let mut sold = Vec::new();
    for (line, state) in history.lines(record) {
        if line.supply == Supply::GiftCard && line.unit_price > 0 {
            sold.extend((0..state.provided.min(line.quantity)).map(|nth| Sold {
                order: record.order.id,
                sku: &line.sku,
                nth,
                price: line.unit_price,
                currency: &record.quote.currency,
                // The shop takes cards back from the end.
                is_refunded: nth >= line.quantity - state.refunded,
            }));
        }
    }
    sold
}

pub(super) async fn check_sold(
    sql: &mut PgConnection,
    sold: &[Sold<'_>],
    report: &mut SaleReport,
) -> sqlx::Result<()> {
    for sold in sold.chunks(BATCH_SIZE) {
        let sale = |one: &Sold<'_>| format!("order {} {} {}", one.order, one.sku, one.nth);
        let sales = Vec::from_iter(sold.iter().map(sale));
        let stored = sqlx::query_as::<_, (Option<Vec<u8>>, Vec<Option<String>>)>(STORED_IDS);
        let (plain_key, stored) = stored.bind(&sales).fetch_one(&mut *sql).await?;
        let id = |(id, sale): (Option<String>, &String)| {
            id.or_else(|| ids::sold_card(sale, plain_key.as_ref()?))
                .unwrap_or_default()
        };
        let ids = Vec::from_iter(stored.into_iter().zip(&sales).map(id));
        let cards = read(sql, &ids, 0.0).await?;
        for (one, id) in sold.iter().zip(&ids) {
            let Sold {
                order,
                price,
                currency,
                ..
            } = *one;
            let card = cards.iter().find(|card| card.id == *id);
            let found = match card.filter(|card| card.amount == price && card.currency == currency)
            {
                Some(card) => card.check(if one.is_refunded { price } else { 0 }),
                None => {
                    let what = format!(
                        "it bought gift card {id} of {price} {currency}, but no such card exists"
                    );
                    Some(Violation::new("gift_card_not_issued", order, what))
                }
            };
            report.add(Guarantee::Limits, found);
        }
    }
    Ok(())
}

pub(super) async fn check_balances(
    sql: &mut PgConnection,
    (inventory, stock): (Inventory<'_>, &BTreeMap<String, SkuTotals>),
    grace_s: f64,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let mut after = String::new();
    loop {
        let ids = sqlx::query_scalar("select id from gift_card where id > $1 order by id limit $2");
        let ids = ids
            .bind(&after)
            .bind(BATCH_SIZE as i64)
            .fetch_all(&mut *sql);
        let ids: Vec<String> = ids.await.context("cannot read the gift cards")?;
        let Some(last) = ids.last() else {
            return check_unknown(sql, stock, report).await;
        };
        after.clone_from(last);
        for card in read(sql, &ids, grace_s).await? {
            report.add(Guarantee::Limits, card.check(0));
            let seen = stock.get(&card.sku).copied().unwrap_or_default();
            if card.check_credit(seen.received, seen.adjusted, 0).is_some() {
                let found = reread(sql, inventory, &card, grace_s).await?;
                report.add(Guarantee::Limits, found);
            }
        }
    }
}

/// The stores are comparable if PostgreSQL says the same before and after the inventory is read.
async fn reread(
    sql: &mut PgConnection,
    inventory: Inventory<'_>,
    card: &Card,
    grace_s: f64,
) -> anyhow::Result<Option<Violation>> {
    let totals = uses::stock(inventory, &card.sku).await?.totals;
    let later = read(sql, std::slice::from_ref(&card.id), grace_s).await?;
    if later.first() != Some(card) {
        return Ok(None);
    }
    let check = |unlisted| card.check_credit(totals.received, totals.adjusted, unlisted);
    if check(0).is_none() {
        return Ok(None);
    }
    let unlisted = sqlx::query_scalar(OF_SECOND_SALES).bind(&card.sku);
    Ok(check(unlisted.fetch_one(sql).await?))
}

/// PostgreSQL has a card before the inventory gets its value.
async fn check_unknown(
    sql: &mut PgConnection,
    stock: &BTreeMap<String, SkuTotals>,
    report: &mut SaleReport,
) -> anyhow::Result<()> {
    let skus = stock.range::<str, _>((Bound::Included(GIFT_CARD_PREFIX), Bound::Unbounded));
    let ids: Vec<&str> = skus
        .map_while(|(sku, _)| sku.strip_prefix(GIFT_CARD_PREFIX))
        .collect();
    for ids in ids.chunks(BATCH_SIZE) {
        let unknown = sqlx::query_scalar::<_, String>(
            "select id from unnest($1::text[]) counted (id) where not exists (select from gift_card where id = counted.id)",
        );
        for id in unknown.bind(ids).fetch_all(&mut *sql).await? {
            let what = "the inventory has its balance, but PostgreSQL has no such card";
            let found =
                Violation::new("unknown_gift_card", format!("{GIFT_CARD_PREFIX}{id}"), what);
            report.add(Guarantee::Limits, [found]);
        }
    }
    Ok(())
}
