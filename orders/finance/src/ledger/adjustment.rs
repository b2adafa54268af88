//! Bookings that the owner makes by hand.

use orders_api::messages;
use orders_pricing::MAX_AMOUNT;
use orders_records::BookingKind;
use serde::Deserialize;
use sqlx::{Connection, PgConnection};
use storefront_types::{Money, OrderId, SellerId};
use utoipa::ToSchema;
use uuid::Uuid;

use super::{
    payout::{self, NewPayout, PayoutMethod},
    state::{Ledger, LedgerError, Outcome, in_time, invalid},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AdjustmentKind {
    /// The seller bears a loss of the shop, such as a payment that the shopper's bank took back.
    Charge,
    /// The seller has paid a debt to the shop.
    DebtPayment,
    /// The owner has paid the seller in another way, or a restore has lost the payout.
    Payout,
}

#[derive(Clone, Debug)]
pub(crate) struct Adjustment {
    pub(crate) seller: SellerId,
    pub(crate) kind: AdjustmentKind,
    pub(crate) amount: Money,
    /// The order that a charge is about.
    pub(crate) order: Option<OrderId>,
    /// The seller's statement shows it.
    pub(crate) reason: String,
    pub(crate) key: String,
}

impl Adjustment {
    /// The booking's kind, and what it adds to the seller's money.
    fn effect(&self) -> (BookingKind, i64) {
        let amount = self.amount.amount();
        match self.kind {
            AdjustmentKind::Charge => (BookingKind::Charged, -amount),
            AdjustmentKind::DebtPayment => (BookingKind::DebtPaid, amount),
            AdjustmentKind::Payout => (BookingKind::Payout, -amount),
        }
    }

    /// `Some(true)`: the same request was booked before. `Some(false)`: its key belongs to another.
    async fn is_repeated(&self, sql: &mut PgConnection) -> sqlx::Result<Option<bool>> {
        let (kind, due) = self.effect();
        sqlx::query_scalar(
            "select kind = $3 and due = $4 and currency = $5 and order_id is not distinct from $6
             from booking where seller = $1 and command_key = $2",
        )
        .bind(self.seller.as_str())
        .bind(&self.key)
        .bind(kind.as_str())
        .bind(due)
        .bind(self.amount.currency().to_string())
        .bind(self.order.map(|order| order.uuid()))
        .fetch_optional(sql)
        .await
    }

    async fn check(&self, sql: &mut PgConnection) -> Outcome<()> {
        let currency = self.amount.currency();
        let due = sqlx::query_scalar::<_, i64>(
            "select due from seller_balance where seller = $1 and currency = $2",
        );
        let due = due.bind(self.seller.as_str()).bind(currency.to_string());
        let due = due.fetch_optional(&mut *sql).await?;
        let due = due.ok_or_else(|| invalid("amount", messages::no_sales_in_currency()))?;
        if self.kind == AdjustmentKind::DebtPayment && self.amount.amount() > -due {
            let debt = Money::new((-due).max(0), currency);
            return Err(invalid("amount", messages::exceeds_debt(debt)));
        }
        let Some(order) = self.order else {
            return Ok(());
        };
        // A charge gives the amount to the account `shop`.
        let left = sqlx::query_scalar::<_, Option<i64>>(
            "select (-sum(payment) - sum(shop))::bigint from booking where order_id = $1 and seller = $2 and currency = $3",
        );
        let left = left
            .bind(order.uuid())
            .bind(self.seller.as_str())
            .bind(currency.to_string());
        let left = left.fetch_one(sql).await?;
        let left = left.ok_or_else(|| invalid("order", messages::no_proceeds_from_order()))?;
        if self.amount.amount() > left {
            let left = Money::new(left.max(0), currency);
            return Err(invalid("amount", messages::charge_too_high(left)));
        }
        Ok(())
    }

    async fn write(&self, sql: &mut PgConnection) -> sqlx::Result<()> {
        if self.kind == AdjustmentKind::Payout {
            let payout = NewPayout {
                id: Uuid::now_v7(),
                seller: &self.seller,
                amount: self.amount,
                way: PayoutMethod::ByHand,
                destination: "",
                bank_file: None,
                reason: Some(&self.reason),
                key: Some(&self.key),
            };
            return payout.write(sql).await;
        }
        let (kind, due) = self.effect();
        sqlx::query(
            "insert into booking (kind, seller, currency, due, shop, paid_out, order_id, reason, actor, command_key)
             values ($1, $2, $3, $4::bigint, case when $1 = 'charged' then -$4 else 0 end, case when $1 = 'charged' then 0 else -$4 end, $5, $6, $7, $8)",
        )
        .bind(kind.as_str())
        .bind(self.seller.as_str())
        .bind(self.amount.currency().to_string())
        .bind(due)
        .bind(self.order.map(|order| order.uuid()))
        .bind(&self.reason)
        .bind(payout::actor())
        .bind(&self.key)
        .execute(sql)
        .await
        .map(drop)
    }
}

impl Ledger {
    /// Books once for each key. It also works after a restore, to enter what was lost.
    pub(crate) async fn adjust(&self, adjustment: &Adjustment) -> Outcome<()> {
        if !(1..=MAX_AMOUNT).contains(&adjustment.amount.amount()) {
            return Err(invalid("amount", messages::invalid_adjustment_amount()));
        }
        if adjustment.order.is_some() && adjustment.kind != AdjustmentKind::Charge {
            return Err(invalid("order", messages::unexpected_order()));
        }
        in_time(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            payout::lock(&mut transaction).await?;
            match adjustment.is_repeated(&mut transaction).await? {
                Some(true) => return Ok(()),
                Some(false) => return Err(LedgerError::KeyReused),
                None => {}
            }
            adjustment.check(&mut transaction).await?;
            adjustment.write(&mut transaction).await?;
            Ok(transaction.commit().await?)
        })
        .await
    }
}
