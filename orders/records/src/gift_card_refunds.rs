//! Refunds the price of a sold card only as far as the inventory has withheld its balance.
//!
//! 1. The transaction of the refund finds too little withheld, and returns a [`Claim`].
//! 2. The shop stores the claim, and the inventory withholds what it can.
//! 3. The transaction runs again, and books the refund on the card if enough is withheld.
//! 4. The claim ends, or expires after a crash. The card gets back what was not refunded.

use std::{collections::HashMap, time::Duration};

use catalog_api::Supply;
use futures_util::{StreamExt, TryStreamExt, stream};
use orders_db::{Connections, DatabaseError, within};
use sqlx::PgConnection;
use storefront_types::{Money, Sku};

use crate::{
    aggregate::OrderAggregate,
    command::Change,
    gift_cards::{Balances, issue, sale, sold_ids},
    state::LineState,
};

/// After a crash, a card lacks its balance for this time. A refund that takes longer is refused.
const CLAIM_LASTS: Duration = Duration::from_secs(15);

/// Each card takes some round trips to both stores, which may be on other continents.
const CLAIM_LASTS_PER_CARD: Duration = Duration::from_millis(500);

/// Cards at a time.
const PARALLEL: usize = 4;

/// A card that an order has bought.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SoldCard {
    sku: Sku,
    /// See [`sale`].
    sale: String,
    balance: Money,
}

/// What a change asks of the cards of its order.
enum Owed {
    /// Each of these cards ends.
    Whole(Vec<SoldCard>),
    /// The cards of each line together lose this much of their value.
    Amount {
        cards: Vec<SoldCard>,
        amounts: HashMap<Sku, i64>,
    },
}

/// The balances that a refund needs.
#[derive(Clone, Debug)]
pub struct Claim {
    /// A line whose cards lack them.
    pub(crate) sku: Sku,
    /// Each card, and how much of it may be refunded afterwards.
    cards: Vec<(SoldCard, i64)>,
}

/// The shop takes cards back from the end of their line.
fn unrefunded(line: &LineState) -> u32 {
    line.ordered - line.refunded
}

fn cards_of(
    order: &OrderAggregate,
    which: impl Fn(usize, &LineState) -> std::ops::Range<u32>,
) -> Vec<SoldCard> {
    let quote = &order.priced.quote;
    let mut cards = Vec::new();
    for (at, (line, state)) in quote.lines.iter().zip(&order.state.lines).enumerate() {
        if line.supply == Supply::GiftCard && line.unit_price > 0 {
            cards.extend(which(at, state).map(|nth| SoldCard {
                sku: line.sku.clone(),
                sale: sale(order.id, line.sku.as_str(), nth),
                balance: Money::new(line.unit_price, quote.currency),
            }));
        }
    }
    cards
}

fn owed(order: &OrderAggregate, change: &Change) -> Option<Owed> {
    if !order.priced.has_digital_goods() {
        return None;
    }
    if let Change::Refunded { lines, .. } = change
        && lines.is_empty()
    {
        let rows = change.breakdown()?.rows.iter().filter(|row| row.amount > 0);
        let amounts: HashMap<Sku, i64> = rows
            .filter_map(|row| Some((row.sku.clone()?, row.amount)))
            .collect();
        let cards = cards_of(order, |_, line| {
            0..u32::from(amounts.contains_key(&line.sku)) * unrefunded(line)
        });
        return (!cards.is_empty()).then_some(Owed::Amount { cards, amounts });
    }
    let mut after = order.state.clone();
    after.apply(change, order.placed_at);
    // Nobody gets the code of a card that is refunded before it leaves.
    let cards = cards_of(order, |at, line| {
        unrefunded(&after.lines[at])..unrefunded(line).min(line.shipped)
    });
    (!cards.is_empty()).then_some(Owed::Whole(cards))
}

/// A card that is not issued yet has an id that no row has.
async fn ids_of(sql: &mut PgConnection, sales: &[String]) -> sqlx::Result<Vec<String>> {
    let ids = sold_ids(sql, sales).await?.into_iter();
    Ok(ids.map(Option::unwrap_or_default).collect())
}

/// Books on the order's cards what `change` refunds of them. Writes nothing if it returns a claim.
pub(crate) async fn book_refund(
    sql: &mut PgConnection,
    order: &OrderAggregate,
    change: &Change,
) -> Result<Result<(), Claim>, sqlx::Error> {
    let Some(owed) = owed(order, change) else {
        return Ok(Ok(()));
    };
    let (Owed::Whole(cards) | Owed::Amount { cards, .. }) = &owed;
    let sales = Vec::from_iter(cards.iter().map(|card| card.sale.clone()));
    let ids = ids_of(sql, &sales).await?;
    let rows = sqlx::query_as::<_, (String, i64, i64)>(
        "select id, refunded, withheld from gift_card where id = any($1) order by id for update",
    );
    let rows = rows.bind(&ids).fetch_all(&mut *sql).await?.into_iter();
    let known: HashMap<String, (i64, i64)> = rows
        .map(|(id, refunded, withheld)| (id, (refunded, withheld)))
        .collect();
    let state = |id: &String| known.get(id).copied().unwrap_or_default();
    // For each line: what its cards are worth, or else what they lose.
    let mut due: HashMap<&Sku, i64> = HashMap::new();
    for (card, id) in cards.iter().zip(&ids) {
        *due.entry(&card.sku).or_default() += card.balance.amount() - state(id).0;
    }
    if let Owed::Amount { amounts, .. } = &owed {
        for (sku, due) in &mut due {
            *due = amounts[*sku].min(*due);
        }
    }
    let mut missing = due.clone();
    let mut booked = vec![0; cards.len()];
    let mut claimed = Vec::new();
    for (at, (card, id)) in cards.iter().zip(&ids).enumerate().rev() {
        let (refunded, withheld) = state(id);
        let most = card.balance.amount().min(refunded + due[&card.sku]);
        let missing = missing.entry(&card.sku).or_default();
        booked[at] = (withheld.min(most) - refunded).clamp(0, *missing);
        *missing -= booked[at];
        claimed.push((card.clone(), most));
    }
    if let Some(card) = cards.iter().find(|card| missing[&card.sku] > 0) {
        let sku = card.sku.clone();
        return Ok(Err(Claim {
            sku,
            cards: claimed,
        }));
    }
    let book = sqlx::query(
        "update gift_card set refunded = refunded + booked.amount
         from unnest($1::text[], $2::bigint[]) as booked (id, amount) where gift_card.id = booked.id",
    );
    book.bind(&ids).bind(booked).execute(sql).await?;
    Ok(Ok(()))
}

impl Claim {
    /// `false` if another change of the order came between the two claims.
    pub(crate) fn asks_the_same(&self, other: &Self) -> bool {
        self.cards == other.cards
    }

    async fn ids(&self, sql: &Connections) -> Result<Vec<String>, DatabaseError> {
        let sales = Vec::from_iter(self.cards.iter().map(|(card, _)| card.sale.clone()));
        within(async { ids_of(&mut *sql.acquire().await?, &sales).await }).await
    }

    /// Lets the inventory withhold as much of the claim as the cards have.
    pub(crate) async fn withhold(&self, balances: Balances<'_>) -> anyhow::Result<()> {
        let mut ids = self.ids(balances.sql).await?;
        let known = sqlx::query_scalar::<_, String>("select id from gift_card where id = any($1)");
        let known = within(known.bind(&ids).fetch_all(balances.sql)).await?;
        // Staff can refund an amount a moment before the cards leave. The claim has the last card first.
        for ((card, _), id) in self.cards.iter().zip(&mut ids).rev() {
            if !known.contains(id)
                && let Some((issued, _)) =
                    issue(balances.sql, &card.sale, card.balance, false).await?
            {
                *id = issued.as_str().to_owned();
            }
        }
        let amounts: Vec<i64> = self.cards.iter().map(|(.., amount)| *amount).collect();
        let lasts = CLAIM_LASTS + CLAIM_LASTS_PER_CARD * u32::try_from(ids.len())?;
        let claim = sqlx::query(
            "update gift_card set claimed = claim.amount, claimed_until = now() + make_interval(secs => $3)
             from unnest($1::text[], $2::bigint[]) as claim (id, amount) where gift_card.id = claim.id",
        );
        let claim = claim.bind(&ids).bind(amounts).bind(lasts.as_secs_f64());
        within(claim.execute(balances.sql)).await?;
        reconcile(balances, ids).await
    }

    /// Gives the cards back what was withheld and not refunded.
    pub(crate) async fn end(&self, balances: Balances<'_>) -> anyhow::Result<()> {
        let end = sqlx::query(
            "update gift_card set claimed = 0, claimed_until = null, due_at = now() where id = any($1)",
        );
        let ids = self.ids(balances.sql).await?;
        within(end.bind(&ids).execute(balances.sql)).await?;
        reconcile(balances, ids).await
    }
}

async fn reconcile(balances: Balances<'_>, ids: Vec<String>) -> anyhow::Result<()> {
    stream::iter(ids)
        .map(Ok)
        .try_for_each_concurrent(PARALLEL, |id| async move { balances.reconcile(&id).await })
        .await
}
