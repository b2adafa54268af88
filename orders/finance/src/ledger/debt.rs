//! Pauses sellers who owe the shop more than their terms allow.

use sqlx::Row;
use storefront_service::{background_context, jobs::finish_item};
use storefront_types::{Money, SellerId};

use super::state::{Ledger, Outcome, in_time, seller_of};

/// Bookings of one round. Each seller among them needs the sum of all own bookings.
const BATCH_SIZE: i64 = 100;

impl Ledger {
    /// Looks at the sellers who had a refund or a charge since the last call.
    pub(super) async fn check_debts(&self) -> Outcome<()> {
        let next = sqlx::query(
            "select seller, array_agg(booking_id) as bookings from debt_check group by seller order by min(booking_id) limit $1",
        );
        for row in in_time(async { Ok(next.bind(BATCH_SIZE).fetch_all(&self.sql).await?) }).await? {
            let seller = seller_of(&row)?;
            if finish_item(&seller, self.check_debt(&seller).await).is_none() {
                continue;
            }
            let bookings: Vec<i64> = row.try_get("bookings")?;
            let done =
                sqlx::query("delete from debt_check where booking_id = any($1)").bind(bookings);
            in_time(async { Ok(done.execute(&self.sql).await?) }).await?;
        }
        Ok(())
    }

    async fn check_debt(&self, seller: &SellerId) -> Outcome<()> {
        let Some(limit) = self.terms(Some(seller)).await?.in_force.debt_limit else {
            return Ok(());
        };
        let balances = self.balances(std::slice::from_ref(seller)).await?;
        let balance = balances
            .iter()
            .find(|balance| balance.due.currency() == limit.currency());
        let debt = balance.map_or(0, |balance| -balance.open.amount() - balance.due.amount());
        if debt <= limit.amount() {
            return Ok(());
        }
        let language = self.seller(seller).await?.details.language;
        let reason = reason(&language, Money::new(debt, limit.currency()), limit);
        self.catalog
            .pause_seller(&background_context(), seller, &reason)
            .await?;
        tracing::info!(%seller, "a seller is paused because of a debt");
        Ok(())
    }
}

/// The seller reads this in a message.
fn reason(language: &str, debt: Money, limit: Money) -> String {
    let is_german = language.split('-').next() == Some("de");
    let formats = texts::Formats::of(if is_german { "de" } else { "en" });
    let debt = formats.money(debt);
    let limit = formats.money(limit);
    if is_german {
        format!(
            "Sie schulden dem Shop {debt}, vereinbart sind höchstens {limit}. Bitte gleichen Sie den Betrag aus."
        )
    } else {
        format!("You owe the shop {debt}, and the agreed limit is {limit}. Please pay this amount.")
    }
}
