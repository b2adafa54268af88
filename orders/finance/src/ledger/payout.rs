//! Payouts in PostgreSQL. A payout and its booking are written together, and so are its failure and
//! the booking that gives the money back.

use orders_api::messages;
use serde::{Deserialize, Serialize};
use sqlx::{Connection, PgConnection, Row, postgres::PgRow};
use storefront_service::Staff;
use storefront_types::{Money, Page, SellerId, enum_names};
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use super::state::{Ledger, LedgerError, Outcome, in_time, invalid, money_of, named, seller_of};

const IS_HELD: &str =
    "select checked_table is distinct from 'payout'::regclass::oid::bigint from payout_guard";
const LOCK: &str = "select checked_table is distinct from 'payout'::regclass::oid::bigint from payout_guard for update";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = PayoutWay)]
pub(super) enum PayoutMethod {
    /// The owner gives a file with transfers in euros to the bank.
    BankFile,
    /// The shop transfers the money to the seller's account at Stripe, once a day.
    Stripe,
    /// The money stays until the owner pays it in another way, and records that.
    ByHand,
}

enum_names!(
    PayoutMethod,
    BankFile = "bank_file",
    Stripe = "stripe",
    ByHand = "by_hand"
);

/// A payout only moves on to a later state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PayoutState {
    Planned,
    /// The bank or Stripe may have the order.
    Sent,
    Paid,
    /// The money is in the seller's balance again.
    Failed,
}

enum_names!(
    PayoutState,
    Planned = "planned",
    Sent = "sent",
    Paid = "paid",
    Failed = "failed"
);

#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct Payout {
    pub(super) id: Uuid,
    pub(super) seller: SellerId,
    pub(super) amount: Money,
    /// The part that came back.
    pub(super) returned: Money,
    pub(super) way: PayoutMethod,
    pub(super) state: PayoutState,
    /// An IBAN, or the id of an account at Stripe.
    pub(super) destination: String,
    /// The id of Stripe's transfer.
    pub(super) reference: Option<String>,
    /// Why it failed, or why the last attempt had no result.
    pub(super) reason: Option<String>,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    created_at: OffsetDateTime,
}

impl Payout {
    pub(super) fn read(row: &PgRow) -> sqlx::Result<Self> {
        Ok(Self {
            id: row.try_get("id")?,
            seller: seller_of(row)?,
            amount: money_of(row, "amount")?,
            returned: money_of(row, "returned")?,
            way: named(row, "way", PayoutMethod::parse)?,
            state: named(row, "state", PayoutState::parse)?,
            destination: row.try_get("destination")?,
            reference: row.try_get("reference")?,
            reason: row.try_get("reason")?,
            created_at: row.try_get("created_at")?,
        })
    }
}

pub(super) struct NewPayout<'a> {
    pub(super) id: Uuid,
    pub(super) seller: &'a SellerId,
    pub(super) amount: Money,
    pub(super) way: PayoutMethod,
    pub(super) destination: &'a str,
    pub(super) bank_file: Option<Uuid>,
    pub(super) reason: Option<&'a str>,
    pub(super) key: Option<&'a str>,
}

/// The colleague whose request this task handles.
pub(super) fn actor() -> Option<String> {
    Staff::current().map(|staff| staff.to_string())
}

/// Waits for others who make payouts. Later statements of the transaction see their bookings, so no
/// money goes out twice. Returns whether payouts have stopped because of a restore.
pub(super) async fn lock(sql: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar(LOCK).fetch_one(sql).await
}

/// Like [`lock`], but fails while payouts have stopped.
pub(super) async fn lock_running(sql: &mut PgConnection) -> Outcome<()> {
    if lock(sql).await? {
        return Err(LedgerError::NotNow(messages::payouts_stopped()));
    }
    Ok(())
}

impl NewPayout<'_> {
    /// Needs the [`lock`].
    pub(super) async fn write(&self, sql: &mut PgConnection) -> sqlx::Result<()> {
        let write = sqlx::query(
            "with made as (
                 insert into payout (id, seller, currency, amount, way, state, destination, bank_file)
                 values ($1, $2, $3, $4, $5, case $5 when 'by_hand' then 'paid' else 'planned' end, $6, $7) returning *)
             insert into booking (kind, seller, currency, due, paid_out, payout_id, reason, actor, command_key)
             select 'payout', seller, currency, -amount, amount, id, $8, $9, $10 from made",
        );
        write
            .bind(self.id)
            .bind(self.seller.as_str())
            .bind(self.amount.currency().to_string())
            .bind(self.amount.amount())
            .bind(self.way.as_str())
            .bind(self.destination)
            .bind(self.bank_file)
            .bind(self.reason)
            .bind(actor())
            .bind(self.key)
            .execute(sql)
            .await
            .map(drop)
    }
}

pub(super) async fn locked(sql: &mut PgConnection, id: Uuid) -> Outcome<Payout> {
    let read = sqlx::query("select * from payout where id = $1 for update");
    let row = read.bind(id).fetch_optional(sql).await?;
    Ok(Payout::read(&row.ok_or(LedgerError::NotFound)?)?)
}

/// Notes that `returned` has come back of a locked payout so far, and books what is new of it.
pub(super) async fn give_back(
    sql: &mut PgConnection,
    payout: &Payout,
    returned: i64,
    reason: Option<&str>,
) -> sqlx::Result<()> {
    let more = returned.min(payout.amount.amount()) - payout.returned.amount();
    if more <= 0 {
        return Ok(());
    }
    let write = sqlx::query(
        "with changed as (
             update payout set returned = returned + $2, reason = $3, state = case when returned + $2 = amount then 'failed' else state end
             where id = $1 returning *)
         insert into booking (kind, seller, currency, due, paid_out, payout_id, reason, actor)
         select 'payout_returned', seller, currency, $2, -$2, id, reason, $4 from changed",
    );
    let write = write.bind(payout.id).bind(more).bind(reason).bind(actor());
    write.execute(sql).await.map(drop)
}

/// Moves a locked payout on. An earlier or the same state changes nothing.
pub(super) async fn advance(
    sql: &mut PgConnection,
    payout: &Payout,
    state: PayoutState,
    reason: Option<&str>,
) -> sqlx::Result<()> {
    if state == PayoutState::Failed {
        return give_back(sql, payout, payout.amount.amount(), reason).await;
    }
    if state > payout.state {
        let change = sqlx::query("update payout set state = $2, reason = null where id = $1");
        change
            .bind(payout.id)
            .bind(state.as_str())
            .execute(sql)
            .await?;
    }
    Ok(())
}

impl Ledger {
    /// The newest first.
    pub(crate) async fn payouts(
        &self,
        seller: Option<&SellerId>,
        before: Option<Uuid>,
        limit: u32,
    ) -> Outcome<Page<Payout>> {
        let list = match seller {
            Some(_) => {
                "select * from payout where seller = $1 and id < $2 order by id desc limit $3"
            }
            None => {
                "select * from payout where $1::text is null and id < $2 order by id desc limit $3"
            }
        };
        let list = sqlx::query(list).bind(seller.map(SellerId::as_str));
        let list = list
            .bind(before.unwrap_or(Uuid::max()))
            .bind(i64::from(limit) + 1);
        let rows = in_time(async { Ok(list.fetch_all(&self.sql).await?) }).await?;
        let payouts = rows.iter().map(Payout::read).collect::<sqlx::Result<_>>()?;
        Ok(Page::first(payouts, limit, |last| last.id.to_string()))
    }

    /// Records what the bank did with a payout.
    pub(crate) async fn set_payout_state(
        &self,
        id: Uuid,
        state: PayoutState,
        reason: Option<&str>,
    ) -> Outcome<Payout> {
        in_time(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let payout = locked(&mut transaction, id).await?;
            if payout.way == PayoutMethod::Stripe {
                return Err(LedgerError::NotNow(messages::payout_managed_by_stripe()));
            }
            if state < payout.state {
                return Err(invalid("state", messages::payout_state_regression()));
            }
            advance(&mut transaction, &payout, state, reason).await?;
            let payout = locked(&mut transaction, id).await?;
            transaction.commit().await?;
            Ok(payout)
        })
        .await
    }

    /// Returns whether payouts have stopped because of a restore.
    pub(crate) async fn are_payouts_held(&self) -> Outcome<bool> {
        in_time(async { Ok(sqlx::query_scalar(IS_HELD).fetch_one(&self.sql).await?) }).await
    }

    /// The owner has compared the payouts with the bank and Stripe.
    pub(crate) async fn resume_payouts(&self) -> Outcome<()> {
        let resume =
            sqlx::query("update payout_guard set checked_table = 'payout'::regclass::oid::bigint");
        in_time(async { Ok(resume.execute(&self.sql).await.map(drop)?) }).await
    }
}
