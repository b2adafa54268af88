//! The store credit and the exchanges of an order.

use orders_api::{HistoryEntry, Refund, RefundState, StoreCredit};
use orders_db::Connections;
use orders_pricing::Id;
use serde::Deserialize;
use sqlx::PgConnection;
use storefront_types::Money;

use super::OrderAggregate;
use crate::{
    command::{Change, Replacement},
    gift_cards::EnteredCard,
    link::OrderLinks,
    store_credit::{CreditCard, Origin, adopt},
};

impl OrderAggregate {
    fn origin(&self) -> Origin {
        Origin {
            order: self.id,
            is_test: self.priced.is_test(),
        }
    }

    fn balance_of(&self, card: &CreditCard) -> Money {
        Money::new(card.amount, self.priced.quote.currency)
    }

    /// The cards of one refund. It may repeat one that PostgreSQL has lost.
    pub(super) fn cards_of(&self, version: i32) -> impl Iterator<Item = &CreditCard> {
        let cards = self.credit_cards.iter();
        cards.filter(move |card| card.version.is_none_or(|own| own == version))
    }

    pub fn has_store_credit(&self) -> bool {
        !self.credit_cards.is_empty()
    }

    /// The ids of the cards.
    pub fn credit_ids(&self) -> impl Iterator<Item = &Id> {
        self.credit_cards.iter().map(|card| &card.id)
    }

    /// The oldest first. With `links`, they have their codes.
    pub fn store_credit(&self, links: Option<&OrderLinks>) -> Vec<StoreCredit> {
        self.shown_cards(self.credit_cards.iter(), links)
    }

    /// The cards of the refund that became `version`, with their codes.
    pub fn store_credit_of(&self, version: i32, links: &OrderLinks) -> Vec<StoreCredit> {
        self.shown_cards(self.cards_of(version), Some(links))
    }

    fn shown_cards<'a>(
        &self,
        cards: impl Iterator<Item = &'a CreditCard>,
        links: Option<&OrderLinks>,
    ) -> Vec<StoreCredit> {
        let origin = self.origin();
        let keys = links.and_then(OrderLinks::keys);
        let shown = cards.map(|card| origin.shown(card, self.balance_of(card), keys.as_deref()));
        shown.collect()
    }

    /// The same cards, to pay with.
    pub fn cards_to_pay_with(&self, version: i32) -> Vec<EnteredCard> {
        let entered = self.cards_of(version).map(|card| EnteredCard {
            id: card.id.clone(),
            currency: self.priced.quote.currency,
        });
        entered.collect()
    }

    /// The replacement of each exchange, with the version of its refund. The oldest first.
    pub fn exchanges(&self) -> Vec<(i32, Replacement)> {
        let exchange = |entry: &HistoryEntry| {
            let replacement = Replacement::deserialize(entry.change.get("replacement")?);
            Some((entry.version, replacement.ok()?))
        };
        self.history.iter().filter_map(exchange).collect()
    }

    pub(super) fn credit_refunds(&self) -> impl Iterator<Item = Refund> {
        self.credit_cards.iter().map(|card| Refund {
            amount: self.balance_of(card),
            state: match card.is_active {
                true => RefundState::Done,
                false => RefundState::Pending,
            },
            gift_card: Some(card.id.as_str().to_owned()),
        })
    }

    /// Writes the card that the next change needs, if any. The order must be locked.
    pub(crate) async fn issue_credit(
        &mut self,
        sql: &mut PgConnection,
        pool: &Connections,
        change: &Change,
    ) -> sqlx::Result<()> {
        let version = self.state.version + 1;
        let credit = change.breakdown().map_or(0, |one| one.to_store_credit);
        let lost = self.state.account.unrecorded_credit();
        if credit > 0 && lost > 0 {
            adopt(sql, &mut self.credit_cards, version, lost - credit).await?;
        }
        let amount = self.state.credit_to_issue(change);
        if amount > 0 {
            let number = self.credit_cards.last().map_or(0, |last| last.number + 1);
            let place = (number, version);
            let balance = Money::new(amount, self.priced.quote.currency);
            let keys = pool.keys().await?;
            let card = self.origin().issue(sql, &keys, place, balance).await?;
            self.credit_cards.push(card);
        }
        Ok(())
    }
}
