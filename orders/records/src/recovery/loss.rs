//! The commits that PostgreSQL has lost, and for which the shop waits for an operator.

use std::fmt;

use sqlx::PgConnection;
use time::OffsetDateTime;

/// All losses since the last `orders resume`, as one interval.
#[derive(Clone, Copy, Debug, sqlx::FromRow)]
#[non_exhaustive]
pub struct Loss {
    lost_from: OffsetDateTime,
    lost_until: OffsetDateTime,
    /// The inventory went back too, so no store knows what happened after this time.
    pub unknown_from: Option<OffsetDateTime>,
}

impl Loss {
    /// An older loss is stored only as a list of orders.
    pub async fn unresumed(sql: &mut PgConnection) -> sqlx::Result<Option<Self>> {
        let find = sqlx::query_as(
            "select min(lost_from) as lost_from, max(lost_until) as lost_until, min(unknown_from) as unknown_from
             from (select lost_from, lost_until, unknown_from from database_loss where resumed_at is null
                   union all
                   select placed_at, placed_at, null from restored_order join shop_order on id = order_id) losses
             having count(*) > 0",
        );
        find.fetch_optional(sql).await
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [from, until] = [self.lost_from, self.lost_until].map(Utc);
        match self.unknown_from.map(Utc) {
            None => write!(
                f,
                "PostgreSQL has lost its commits from {from} to {until}. Invoice numbers wait for `orders resume`"
            ),
            Some(unknown) => write!(
                f,
                "PostgreSQL has lost its commits since {from}, and no store knows what happened from {unknown} to {until}. \
                 Sales, gift cards, invoice numbers and licence keys wait for `orders resume`"
            ),
        }
    }
}

/// A time from PostgreSQL, to the second.
pub(super) struct Utc(pub(super) OffsetDateTime);

impl fmt::Display for Utc {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (hour, minute, second) = self.0.to_hms();
        write!(f, "{}T{hour:02}:{minute:02}:{second:02}Z", self.0.date())
    }
}
