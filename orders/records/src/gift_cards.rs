//! Gift cards. A card's balance is stock in the inventory, so two orders never spend the same
//! money.

mod balance;
mod sold;

use hmac::{Hmac, KeyInit, Mac};
use orders_db::{Connections, DatabaseError, Keys, within};
use orders_pricing::Id;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest, Sha256};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use storefront_service::audit::record_change;
use storefront_types::{Currency, DEFAULT_PAGE_LIMIT, GIFT_CARD_PREFIX, Money, OrderId};
use texts::code::fold;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

pub use balance::{Balances, withheld};
pub use sold::{issue_sold, name_sales, sold_codes, used};
pub(crate) use sold::{sale, sold_ids};

/// Letters and digits that people do not mix up. [`symbol`] understands those that are missing.
const SYMBOLS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// 100 bits. Nobody can guess them, also not from the id.
const CODE_SYMBOLS: usize = 20;

/// A test card pays only for test orders, and no other card does. Its code and its id begin like this.
pub(crate) const TEST_CODE: &str = "TEST";
const TEST_ID: &str = "test-";

/// No code has the letters O, I and L, so they stand for the digits that look like them.
fn symbol(typed: char) -> char {
    match typed {
        'O' => '0',
        'I' | 'L' => '1',
        _ => typed,
    }
}

/// The id of the card with this code. Ids appear in logs and change feeds, so they must not reveal
/// the code.
pub fn id_of(code: &str) -> Id {
    let plain: String = fold(code)
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .map(symbol)
        .collect();
    let is_test = plain.len() > CODE_SYMBOLS && plain.starts_with(TEST_CODE);
    let prefix = if is_test { TEST_ID } else { "" };
    let hash = hex::encode(&Sha256::digest(plain)[..16]);
    // 32 hexadecimal digits are a valid id, so this parser never fails.
    Id::try_from(format!("{prefix}{hash}"))
        .unwrap_or_else(|_| unreachable!("hexadecimal digits are a valid id"))
}

/// Derives the code from the request, so that a repeated request gets the same one. No database has
/// it.
pub(crate) fn code_of(request: &str, secret: &[u8]) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(secret)
        .unwrap_or_else(|_| unreachable!("a key can have any length"));
    let hash = mac
        .chain_update(b"gift card")
        .chain_update(request)
        .finalize()
        .into_bytes();
    let symbols: Vec<u8> = hash
        .iter()
        .take(CODE_SYMBOLS)
        .map(|byte| SYMBOLS[usize::from(byte % 32)])
        .collect();
    symbols
        .chunks(5)
        .map(String::from_utf8_lossy)
        .collect::<Vec<_>>()
        .join("-")
}

/// The code of an issued card. `None` if none of the keys has made it.
pub(crate) fn code_of_card(
    id: &str,
    keys: &Keys,
    code: impl Fn(&[u8]) -> String,
) -> Option<String> {
    keys.all().map(code).find(|code| id_of(code).as_str() == id)
}

/// The id of the command that gives a card its first balance. It begins with the currency, so the
/// inventory knows all of a card that PostgreSQL has lost.
fn first_command(card: &str, currency: Currency) -> Uuid {
    let hash = Sha256::digest(card);
    let mut id = [0; 16];
    for (byte, value) in id.iter_mut().zip(currency.as_str().bytes().chain(hash)) {
        *byte = value;
    }
    Uuid::new_v8(id)
}

/// `None` for any other command than the [first](first_command), and for that of an older card.
pub(crate) fn currency_in(command: Uuid, card: &str) -> Option<Currency> {
    let currency = str::from_utf8(&command.as_bytes()[..3])
        .ok()?
        .parse()
        .ok()?;
    (first_command(card, currency) == command).then_some(currency)
}

/// Returns the card with this code, unless it is blocked.
pub async fn find(sql: &Connections, code: &str) -> Result<Option<EnteredCard>, DatabaseError> {
    let id = id_of(code);
    let card = list(sql, Some(&id), None)
        .await?
        .pop()
        .filter(|card| !card.is_blocked);
    Ok(card.and_then(|card| {
        Some(EnteredCard {
            id,
            currency: card.currency.parse().ok()?,
        })
    }))
}

/// A card as staff see it.
#[derive(Debug, Serialize, ToSchema, sqlx::FromRow)]
pub struct Card {
    pub id: String,
    pub currency: String,
    /// The first balance in minor units.
    amount: i64,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub created_at: OffsetDateTime,
    is_blocked: bool,
    /// The part of the first balance whose price went back to the buyer.
    #[serde(skip)]
    pub refunded: i64,
}

/// Returns a page of cards without test cards, the newest first, or a single card.
pub async fn list(
    sql: &Connections,
    id: Option<&Id>,
    before: Option<(OffsetDateTime, Uuid)>,
) -> Result<Vec<Card>, DatabaseError> {
    list_up_to(sql, id, before, DEFAULT_PAGE_LIMIT).await
}

/// Like [`list`], for another number of cards.
pub async fn list_up_to(
    sql: &Connections,
    id: Option<&Id>,
    before: Option<(OffsetDateTime, Uuid)>,
    limit: u32,
) -> Result<Vec<Card>, DatabaseError> {
    let which = if id.is_some() {
        "id = $1"
    } else {
        "$1::text is null and id not like 'test-%'"
    };
    let (at, last) =
        before.unwrap_or((OffsetDateTime::now_utc() + time::Duration::DAY, Uuid::max()));
    let cards = format!(
        "select id, currency, amount, created_at, refunded,
             exists (select from setting where kind = 'blocked_card' and setting.id = gift_card.id) as is_blocked
         from gift_card where {which} and (created_at, id) < ($2, $3) order by created_at desc, id desc limit $4"
    );
    let cards = sqlx::query_as(AssertSqlSafe(cards))
        .bind(id.map(Id::as_str))
        .bind(at)
        .bind(last.simple().to_string());
    within(cards.bind(i64::from(limit)).fetch_all(sql)).await
}

/// Blocks a card, or allows it again. The inventory follows with [`Balances::reconcile`].
pub async fn set_blocked(
    sql: &Connections,
    id: &Id,
    is_blocked: bool,
) -> Result<(), DatabaseError> {
    change_block(sql, id, is_blocked, Block::Lasting).await
}

/// Blocks a sold card or store credit while its order lacks money, or ends that block. A lasting one stays.
pub async fn set_suspended(
    sql: &Connections,
    id: &Id,
    order: OrderId,
    is_suspended: bool,
) -> Result<(), DatabaseError> {
    change_block(sql, id, is_suspended, Block::UntilPaid(order)).await
}

#[derive(Clone, Copy)]
enum Block {
    Lasting,
    UntilPaid(OrderId),
}

async fn change_block(
    sql: &Connections,
    id: &Id,
    is_blocked: bool,
    block: Block,
) -> Result<(), DatabaseError> {
    let change = match (block, is_blocked) {
        (Block::Lasting, true) => sqlx::query(
            "with ended as (update gift_card set suspended_by = null where id = $1 and suspended_by is not null)
             insert into setting (kind, id, value) values ('blocked_card', $1, jsonb_build_object('id', $1::text)) on conflict do nothing",
        )
        .bind(id.as_str()),
        (Block::Lasting, false) => sqlx::query(
            "with ended as (update gift_card set suspended_by = null where id = $1 and suspended_by is not null)
             delete from setting where kind = 'blocked_card' and id = $1",
        )
        .bind(id.as_str()),
        (Block::UntilPaid(order), true) => sqlx::query(
            "with blocked as (insert into setting (kind, id, value) values ('blocked_card', $1, jsonb_build_object('id', $1::text))
                              on conflict do nothing returning id)
             update gift_card set suspended_by = $2 where id = (select id from blocked)",
        )
        .bind(id.as_str())
        .bind(order.uuid()),
        (Block::UntilPaid(_), false) => sqlx::query(
            "with ended as (update gift_card set suspended_by = null where id = $1 and suspended_by is not null returning id)
             delete from setting where kind = 'blocked_card' and id = (select id from ended)",
        )
        .bind(id.as_str()),
    };
    within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        if change.execute(&mut *transaction).await?.rows_affected() > 0 {
            let [before, after] =
                [!is_blocked, is_blocked].map(|is_blocked| json!({"is_blocked": is_blocked}));
            record_change(
                &mut transaction,
                ("giftcard", id.as_str()),
                Some((0, &before)),
                Some((0, &after)),
            )
            .await?;
        }
        transaction.commit().await
    })
    .await
}

/// Has the standing of each order checked that one of these cards has paid for.
pub(crate) async fn queue_spenders(sql: &mut PgConnection, cards: &[&str]) -> sqlx::Result<()> {
    if cards.is_empty() {
        return Ok(());
    }
    let skus = Vec::from_iter(cards.iter().map(|id| format!("{GIFT_CARD_PREFIX}{id}")));
    let due = sqlx::query(
        "insert into standing_due (order_id) select order_id from order_item where sku = any($1)",
    );
    due.bind(skus).execute(sql).await.map(drop)
}

/// Issues a card, and returns its id and its code, unless its key is lost. `None`: the same request has
/// issued a card with another balance before. The recovery gives the balance to the inventory within seconds.
pub async fn issue(
    sql: &Connections,
    request: &str,
    balance: Money,
    is_test: bool,
) -> Result<Option<(Id, Option<String>)>, DatabaseError> {
    let keys = within(sql.keys()).await?;
    let marked = |text: String| match is_test {
        true => format!("{TEST_CODE}-{text}"),
        false => text,
    };
    let code = |key: &[u8]| marked(code_of(request, key));
    let issued_for = marked(request.to_owned());
    let new = id_of(&code(keys.current()?));
    let possible = Vec::from_iter(keys.all().map(|key| id_of(&code(key)).as_str().to_owned()));
    let currency = balance.currency();
    let issued = within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        // A card that came back from the inventory does not know its request.
        let name = sqlx::query(
            "update gift_card set issued_for = $1 where id = any($2) and issued_for is null",
        );
        name.bind(&issued_for)
            .bind(possible)
            .execute(&mut *transaction)
            .await?;
        let issue = sqlx::query(
            "insert into gift_card (id, currency, amount, command, issued_for) values ($1, $2, $3, $4, $5) on conflict do nothing",
        );
        let issue = issue
            .bind(new.as_str())
            .bind(currency.as_str())
            .bind(balance.amount());
        let issue = issue
            .bind(first_command(new.as_str(), currency))
            .bind(&issued_for);
        if issue.execute(&mut *transaction).await?.rows_affected() > 0 {
            record_change(
                &mut transaction,
                ("giftcard", new.as_str()),
                None,
                Some((0, &json!({"balance": balance}))),
            )
            .await?;
        }
        let card = sqlx::query_scalar::<_, String>(
            "select id from gift_card where issued_for = $1 and currency = $2 and amount = $3",
        );
        let card = card
            .bind(&issued_for)
            .bind(currency.as_str())
            .bind(balance.amount());
        let card = card.fetch_optional(&mut *transaction).await?;
        transaction.commit().await.map(|()| card)
    });
    Ok(issued.await?.and_then(|id| {
        let code = code_of_card(&id, &keys, code);
        Some((Id::try_from(id).ok()?, code))
    }))
}

/// Notes that no payment funds a card, so that its checkouts do not ask the provider.
pub async fn note_from_staff(sql: &Connections, id: &Id) -> Result<(), DatabaseError> {
    let note = sqlx::query("update gift_card set is_from_staff = true where id = $1");
    within(note.bind(id.as_str()).execute(sql)).await.map(drop)
}

/// A gift card that the shopper entered. Its balance is in the inventory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnteredCard {
    pub id: Id,
    pub currency: Currency,
}

impl EnteredCard {
    pub fn is_test(&self) -> bool {
        self.id.as_str().starts_with(TEST_ID)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_can_be_typed_in_any_way() {
        let code = code_of("staff:1 a", b"secret");
        assert_eq!(code.len(), CODE_SYMBOLS + 3);
        assert!(code != code_of("staff:1 b", b"secret") && code != code_of("staff:1 a", b"other"));
        for (written, typed) in [
            ("20010-ABCDE-FGHJK-MNPQR", " 20010 abcde fghjk mnpqr "),
            ("20010-ABCDE-FGHJK-MNPQR", "2OOiO-ABCDE-FGHJK-MNPQR"),
            (
                "20010-ABCDE-FGHJK-MNPQR",
                "200l0\u{2013}ABCDE\u{2013}FGHJK\u{2013}MNPQR",
            ),
            (
                "20010-ABCDE-FGHJK-MNPQR",
                "\u{200b}20010ABCDEFGHJKMNPQR\u{a0}",
            ),
            (
                "20010-ABCDE-FGHJK-MNPQR",
                "\u{ff12}0010\u{30fc}\u{ff21}BCDE-FGHJK-MNPQR",
            ),
        ] {
            assert_eq!(id_of(written), id_of(typed), "{typed:?}");
        }
    }

    #[test]
    fn a_real_code_that_begins_like_a_test_code_stays_real() {
        let is_test = |code| id_of(code).as_str().starts_with(TEST_ID);
        assert!(!is_test("TEST0-ABCDE-FGHJK-MNPQR"));
        assert!(is_test("test 20010 abcde fghjk mnpqr"));
    }

    /// Stored orders and the inventory have this id.
    #[test]
    fn the_id_of_a_card_never_changes() {
        let plain = "20010ABCDEFGHJKMNPQR";
        let hash = hex::encode(&Sha256::digest(plain)[..16]);
        assert_eq!(id_of("20010-ABCDE-FGHJK-MNPQR").as_str(), hash);
    }
}
