//! The bank accounts of the sellers and of the shop.
//!
//! A thief with a seller's sign-in would enter another IBAN. So a new one counts only three days
//! after the seller got a message about it, and the seller's money waits until then. The thief
//! could also change the e-mail address, so the one from the time of the last IBAN gets a copy.

use orders_api::{BankAccountNotice, messages};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sqlx::{Connection, Row};
use storefront_service::audit;
use storefront_types::SellerId;
use texts::clean;
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{
    sepa,
    state::{Ledger, LedgerError, Outcome, in_time, invalid, key_of, seller_of},
};

const WAIT_DAYS: i32 = 3;

const MAX_HOLDER: usize = 200;

/// Messages of one request. Each needs a request to the catalog.
const MAX_NOTICES: i64 = 20;

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewBankAccount {
    /// With or without spaces.
    iban: String,
    /// The name that the bank has for the account. Banks compare it with the IBAN.
    #[schema(min_length = 1, max_length = 200)]
    holder: String,
}

#[derive(Clone, Debug, Serialize, ToSchema, sqlx::FromRow)]
pub(crate) struct BankAccount {
    pub(super) iban: String,
    pub(super) holder: String,
    /// Payouts go to this account from this time. `null` until the seller got the message about it.
    #[serde(with = "time::serde::rfc3339::option")]
    #[schema(value_type = Option<String>, format = DateTime)]
    counts_at: Option<OffsetDateTime>,
    /// That time has come.
    is_valid: bool,
}

impl Ledger {
    /// Without a seller, returns the account from which the shop pays.
    pub(crate) async fn bank_account(
        &self,
        seller: Option<&SellerId>,
    ) -> Outcome<Option<BankAccount>> {
        let read = sqlx::query_as(
            "select iban, holder, counts_at, coalesce(counts_at <= now(), false) as is_valid from bank_account where seller = $1",
        );
        in_time(async { Ok(read.bind(key_of(seller)).fetch_optional(&self.sql).await?) }).await
    }

    /// The same IBAN again keeps its time. That of the shop counts at once.
    pub(crate) async fn set_bank_account(
        &self,
        seller: Option<&SellerId>,
        new: &NewBankAccount,
    ) -> Outcome<()> {
        let iban = sepa::iban(&new.iban).map_err(|error| invalid("iban", error.message()))?;
        let holder = clean::line(&new.holder);
        if clean::length(&holder) > MAX_HOLDER {
            return Err(invalid("holder", messages::too_long(MAX_HOLDER)));
        }
        if sepa::name(&holder).is_empty() {
            return Err(invalid("holder", messages::account_holder_required()));
        }
        let email = match seller {
            Some(seller) => self.seller(seller).await?.details.email,
            None => String::new(),
        };
        if seller.is_some() && email.is_empty() {
            return Err(LedgerError::NotNow(messages::seller_email_required()));
        }
        let before = self.bank_account(seller).await?;
        let before = before.map(|before| json!({"iban": before.iban, "holder": before.holder}));
        in_time(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let save = sqlx::query(
                "insert into bank_account as old (seller, iban, holder, change_id, counts_at, email)
                 values ($1, $2, $3, $4, case when $1 = '' then now() end, $5)
                 on conflict (seller) do update set iban = excluded.iban, holder = excluded.holder,
                     email = case when old.iban = excluded.iban then old.email else excluded.email end,
                     former_email = case when old.counts_at <= now() or old.former_email = '' then old.email else old.former_email end,
                     change_id = case when old.iban = excluded.iban then old.change_id else excluded.change_id end,
                     counts_at = case when old.iban = excluded.iban then old.counts_at else excluded.counts_at end",
            );
            let save = save.bind(key_of(seller)).bind(&iban).bind(&holder);
            save.bind(Uuid::now_v7()).bind(&email).execute(&mut *transaction).await?;
            let object = ("bank_account", seller.map_or("*", SellerId::as_str));
            let after = json!({"iban": iban, "holder": holder});
            let before = before.as_ref().map(|before| (0, before));
            audit::record_change(&mut transaction, object, before, Some((0, &after))).await?;
            Ok(transaction.commit().await?)
        })
        .await
    }

    /// Returns new IBANs whose sellers have got no message yet.
    pub(crate) async fn bank_account_notices(&self) -> Outcome<Vec<BankAccountNotice>> {
        let untold = sqlx::query(
            "select seller, change_id, former_email, right(iban, 4) as ending from bank_account where counts_at is null order by change_id limit $1",
        );
        let rows = in_time(async { Ok(untold.bind(MAX_NOTICES).fetch_all(&self.sql).await?) });
        let mut notices = Vec::new();
        for row in rows.await? {
            let seller = seller_of(&row)?;
            let details = match self.seller(&seller).await {
                Err(LedgerError::NotFound) => continue,
                found => found?.details,
            };
            let notice = BankAccountNotice {
                id: row.try_get("change_id")?,
                name: details.name,
                email: details.email,
                language: details.language,
                ending: row.try_get("ending")?,
                days: WAIT_DAYS.unsigned_abs(),
            };
            let former: String = row.try_get("former_email")?;
            if !former.is_empty() && former != notice.email {
                // The copy comes first, because the notice itself takes both off the list.
                notices.push(BankAccountNotice {
                    id: Uuid::from_u128(notice.id.as_u128() ^ 1),
                    email: former,
                    ..notice.clone()
                });
            }
            notices.push(notice);
        }
        Ok(notices)
    }

    /// Begins the wait for a new IBAN, because its message is on the way.
    pub(crate) async fn bank_account_notified(&self, notice: Uuid) -> Outcome<()> {
        let begin = sqlx::query(
            "update bank_account set counts_at = now() + make_interval(days => $2) where change_id = $1 and counts_at is null",
        );
        let begin = begin.bind(notice).bind(WAIT_DAYS);
        in_time(async { Ok(begin.execute(&self.sql).await.map(drop)?) }).await
    }
}
