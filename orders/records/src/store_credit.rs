//! Store credit: the gift cards that refunds issue.
//!
//! The transaction of a refund writes its card, and the job `gift-cards` gives the balance to the
//! inventory. The code derives from the order and the card's number in it. A version would not do: a
//! refund that staff repeat after a restore has another one.

use orders_api::StoreCredit;
use orders_db::{Connections, Keys, within};
use orders_pricing::Id;
use serde::Deserialize;
use serde_json::json;
use sha2::{Digest, Sha256};
use sqlx::PgConnection;
use storefront_service::audit::record_change;
use storefront_types::{Money, OrderId};
use time::OffsetDateTime;
use uuid::{Uuid, Version};

use crate::{
    gift_cards::{TEST_CODE, code_of, code_of_card, id_of},
    state::MAX_TRANSITIONS,
};

const LOST_NOTE: &str = "The database lost a refund of this order in a restore or a failover. The customer has its store credit. Say whether it was goodwill, or call it an advance and repeat the refund: the shop counts that gift card, and pays nothing twice.";

/// A row of `gift_card`.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct CreditCard {
    pub(crate) id: Id,
    pub(crate) amount: i64,
    pub(crate) number: i32,
    /// `None`: PostgreSQL has lost the refund, and staff have not repeated all of it.
    pub(crate) version: Option<i32>,
    pub(crate) is_active: bool,
}

/// The order whose refunds issue cards.
#[derive(Clone, Copy)]
pub(crate) struct Origin {
    pub(crate) order: OrderId,
    /// A test order gets test cards.
    pub(crate) is_test: bool,
}

impl Origin {
    fn code(self, number: i32, secret: &[u8]) -> String {
        let code = code_of(&format!("credit {} {number}", self.order), secret);
        match self.is_test {
            true => format!("{TEST_CODE}-{code}"),
            false => code,
        }
    }

    fn code_of_card(self, id: &str, number: i32, keys: &Keys) -> Option<String> {
        code_of_card(id, keys, |key| self.code(number, key))
    }

    /// With `keys`, it has the code.
    pub(crate) fn shown(
        self,
        card: &CreditCard,
        amount: Money,
        keys: Option<&Keys>,
    ) -> StoreCredit {
        let mut credit = StoreCredit::new(card.id.as_str().to_owned(), amount);
        credit.code = keys.and_then(|keys| self.code_of_card(card.id.as_str(), card.number, keys));
        credit
    }

    /// Writes the card of a refund that is about to become `version`. The order must be locked.
    pub(crate) async fn issue(
        self,
        sql: &mut PgConnection,
        keys: &Keys,
        (number, version): (i32, i32),
        balance: Money,
    ) -> sqlx::Result<CreditCard> {
        let id = id_of(&self.code(number, keys.current()?));
        let currency = balance.currency();
        let insert = sqlx::query(
            "insert into gift_card (id, currency, amount, command, credit_order, credit_number, credit_version)
             values ($1, $2, $3, $4, $5, $6, $7)",
        );
        let insert = insert
            .bind(id.as_str())
            .bind(currency.as_str())
            .bind(balance.amount())
            .bind(masked(self.order.uuid(), id.as_str()))
            .bind(self.order.uuid())
            .bind(number)
            .bind(version);
        insert.execute(&mut *sql).await?;
        let content = json!({"balance": balance});
        record_change(sql, ("giftcard", id.as_str()), None, Some((0, &content))).await?;
        Ok(CreditCard {
            id,
            amount: balance.amount(),
            number,
            version: Some(version),
            is_active: false,
        })
    }
}

/// Gives `version` to the restored cards that refunds have counted in full, the oldest first, and returns
/// their ids. `uncounted` is the credit that still lacks its refund.
fn count_restored(cards: &mut [CreditCard], version: i32, mut uncounted: i64) -> Vec<String> {
    let mut counted = Vec::new();
    for card in cards.iter_mut().rev().filter(|card| card.version.is_none()) {
        if uncounted > 0 {
            uncounted -= card.amount;
        } else {
            card.version = Some(version);
            counted.push(card.id.as_str().to_owned());
        }
    }
    counted
}

/// Makes restored cards those of the refund that repeats theirs, and is about to become `version`.
/// Otherwise, each later refund of the order would name them too. The order must be locked.
pub(crate) async fn adopt(
    sql: &mut PgConnection,
    cards: &mut [CreditCard],
    version: i32,
    uncounted: i64,
) -> sqlx::Result<()> {
    let counted = count_restored(cards, version, uncounted);
    let update = sqlx::query("update gift_card set credit_version = $2 where id = any($1::text[])");
    let update = update.bind(counted).bind(version);
    update.execute(sql).await.map(drop)
}

/// Turns the id of an order into that of the command which gives its card the first balance, and back.
/// So the inventory knows the order of a card that PostgreSQL has lost. Both ids have version 8.
fn masked(id: Uuid, card: &str) -> Uuid {
    let mask = Sha256::digest(card);
    Uuid::new_v8(std::array::from_fn(|at| id.as_bytes()[at] ^ mask[at]))
}

/// Writes a card again if `command` gave it its first balance as store credit. Safe to repeat.
pub(crate) async fn restore(
    sql: &Connections,
    card: &str,
    (command, at): (Uuid, OffsetDateTime),
    amount: i64,
) -> anyhow::Result<()> {
    if command.get_version() != Some(Version::Custom) {
        return Ok(());
    }
    let order = masked(command, card);
    let find = sqlx::query_as::<_, (String, bool)>(
        "select currency::text, is_test from shop_order
         where id = $1 and not exists (select from gift_card where id = $2)",
    );
    let find = find.bind(order).bind(card).fetch_optional(sql);
    let Some((currency, is_test)) = within(find).await? else {
        return Ok(());
    };
    let origin = Origin {
        order: OrderId::new(order),
        is_test,
    };
    let keys = within(sql.keys()).await?;
    // Without the key, the card would silently stay lost.
    keys.current()?;
    let is_card = |number: &i32| origin.code_of_card(card, *number, &keys).is_some();
    let Some(number) = (0..MAX_TRANSITIONS).find(is_card) else {
        return Ok(());
    };
    let insert = sqlx::query(
        "with restored as (
             insert into gift_card (id, currency, amount, created_at, command, is_active, credit_order, credit_number)
             values ($1, $2, $3, $4, $5, true, $6, $7) on conflict do nothing returning id
         )
         insert into order_note (order_id, number, command_key, actor, text)
         select $6, coalesce((select max(number) from order_note where order_id = $6), 0) + 1, 'restored ' || id, 'shop', $8::text
         from restored on conflict do nothing",
    );
    let insert = insert
        .bind(card)
        .bind(currency)
        .bind(amount)
        .bind(at)
        .bind(command)
        .bind(order)
        .bind(number)
        .bind(LOST_NOTE);
    within(insert.execute(sql)).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_command_of_a_card_names_its_order() {
        let order = Uuid::new_v8([7; 16]);
        let command = masked(order, "first");
        assert_ne!(command, order);
        assert_ne!(command, masked(order, "second"));
        assert_eq!(masked(command, "first"), order);
    }

    #[test]
    fn a_restored_card_belongs_to_the_refund_that_counts_its_end() {
        let mut cards = [0, 1].map(|number| CreditCard {
            id: id_of(&format!("CARD{number}")),
            amount: 2_000,
            number,
            version: None,
            is_active: true,
        });
        for (version, uncounted, expected) in [
            (5, 3_000, [None, None]),
            (6, 2_000, [Some(6), None]),
            (7, 0, [Some(6), Some(7)]),
        ] {
            count_restored(&mut cards, version, uncounted);
            assert_eq!(cards.each_ref().map(|card| card.version), expected);
        }
    }

    #[test]
    fn a_test_order_gets_no_real_money() {
        let order = OrderId::new(Uuid::new_v8([7; 16]));
        for is_test in [false, true] {
            let id = id_of(&Origin { order, is_test }.code(0, b"secret"));
            assert_eq!(id.as_str().starts_with("test-"), is_test);
        }
    }
}
