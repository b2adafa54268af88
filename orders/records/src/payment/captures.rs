//! Schedules captures: which instance captures a payment, when it tries again, and when an operator
//! must decide.

use std::time::Duration;

use orders_api::{PaymentPhase, PaymentSummary};
use orders_db::{DatabaseError, within};
use storefront_types::{Money, OrderId, Page};
use time::OffsetDateTime;
use uuid::Uuid;

use super::store::PaymentStore;

/// Other instances do not touch a claimed payment for this time. A capture needs at most three
/// calls to the provider, of up to 5 s each.
const LEASE: Duration = Duration::from_secs(30);

/// Pause after the first failed attempt. It doubles with each failure, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_secs(30);
const LONGEST_PAUSE: Duration = Duration::from_secs(4 * 60 * 60);

/// Attempts before an operator must decide. The first nine pauses take 511 x 30 s = 4.3 hours, and
/// the other 41 take 4 hours each. Together, that is seven days, the usual lifetime of a card
/// authorisation.
pub(crate) const MAX_ATTEMPTS: i32 = 51;

/// A payment to capture. Only this instance works on it until the lease ends.
#[derive(Clone, Debug)]
pub struct Due {
    pub order: OrderId,
    pub reference: Option<String>,
    /// Number of attempts, including the current one.
    pub attempts: i32,
}

/// Returns the pause after this number of failed attempts.
fn pause(attempts: i32) -> Duration {
    let doubled = 1_u32 << (attempts - 1).clamp(0, 20);
    FIRST_PAUSE.saturating_mul(doubled).min(LONGEST_PAUSE)
}

/// The result of an operator's request to try a capture again.
#[derive(Clone, Debug)]
pub(crate) enum Retried {
    Due(PaymentSummary),
    /// The payment is already captured or voided.
    Settled(PaymentPhase),
    NotFound,
}

struct Row {
    order_id: Uuid,
    provider: String,
    reference: Option<String>,
    state: String,
    amount: i64,
    currency: String,
    attempts: i32,
    last_error: Option<String>,
    created_at: OffsetDateTime,
    due_at: Option<OffsetDateTime>,
}

fn summary(row: Row) -> Result<PaymentSummary, sqlx::Error> {
    let currency = row
        .currency
        .parse()
        .map_err(|error| sqlx::Error::Decode(Box::new(error)))?;
    let phase = PaymentPhase::parse(&row.state)
        .ok_or_else(|| sqlx::Error::Decode(format!("state {}", row.state).into()))?;
    Ok(PaymentSummary {
        order_id: OrderId::new(row.order_id),
        provider: row.provider,
        reference: row.reference,
        state: phase,
        amount: Money::new(row.amount, currency),
        attempts: row.attempts,
        last_error: row.last_error,
        recorded_at: row.created_at,
        due_at: row.due_at,
    })
}

impl PaymentStore {
    /// Claims due payments of a provider, oldest due time first. Concurrent claims return different
    /// payments.
    pub async fn claim(&self, provider: &str, limit: i64) -> Result<Vec<Due>, DatabaseError> {
        let rows = within(async {
            sqlx::query!(
                "update payment set attempts = attempts + 1, due_at = now() + make_interval(secs => $3)
                 where order_id in (select order_id from payment where provider = $1 and state = 'authorised' and due_at <= now()
                                    order by due_at limit $2 for update skip locked)
                 returning order_id, reference, attempts",
                provider,
                limit,
                LEASE.as_secs_f64()
            )
            .fetch_all(&self.sql)
            .await
        });
        let due = rows.await?.into_iter();
        Ok(due
            .map(|row| Due {
                order: OrderId::new(row.order_id),
                reference: row.reference,
                attempts: row.attempts,
            })
            .collect())
    }

    /// Leaves the first attempt to the next instance that claims payments.
    pub async fn make_due(&self, order: OrderId) -> Result<(), DatabaseError> {
        let due = sqlx::query(
            "update payment set due_at = now() where order_id = $1 and state = 'authorised' and attempts = 0",
        );
        within(due.bind(order.uuid()).execute(&self.sql))
            .await
            .map(drop)
    }

    /// Schedules the next attempt after a failure. Returns `false` if this was the last attempt.
    pub async fn put_off(&self, due: &Due, why: &str) -> Result<bool, DatabaseError> {
        if due.attempts >= MAX_ATTEMPTS {
            return Ok(!self.failed(due.order, why).await?);
        }
        within(async {
            sqlx::query!(
                "update payment set last_error = $2, due_at = now() + make_interval(secs => $3)
                 where order_id = $1 and state = 'authorised'",
                due.order.uuid(),
                why,
                pause(due.attempts).as_secs_f64()
            )
            .execute(&self.sql)
            .await
        })
        .await?;
        Ok(true)
    }

    /// Lists payments that wait for their capture or for an operator, oldest first.
    pub async fn list(
        &self,
        phase: PaymentPhase,
        after: Option<(OffsetDateTime, Uuid)>,
        limit: u32,
    ) -> Result<Page<PaymentSummary>, DatabaseError> {
        let (from, id) = after.unwrap_or((OffsetDateTime::UNIX_EPOCH, Uuid::nil()));
        let rows = within(async {
            sqlx::query_as!(
                Row,
                "select order_id, provider, reference, state, amount, currency, attempts, last_error, created_at, due_at from payment
                 where state = $1 and state in ('authorised', 'failed') and (created_at, order_id) > ($2, $3)
                 order by created_at, order_id limit $4",
                phase.as_str(),
                from,
                id,
                i64::from(limit) + 1
            )
            .fetch_all(&self.sql)
            .await
        });
        let items = rows
            .await?
            .into_iter()
            .map(summary)
            .collect::<Result<_, _>>()?;
        let cursor = |last: &PaymentSummary| {
            format!(
                "{}.{}",
                last.recorded_at.unix_timestamp_nanos(),
                last.order_id
            )
        };
        Ok(Page::first(items, limit, cursor))
    }

    /// Makes a payment due at once, and resets its number of attempts.
    pub(crate) async fn retry(&self, order: OrderId) -> Result<Retried, DatabaseError> {
        let row = within(async {
            sqlx::query_as!(
                Row,
                "update payment set state = 'authorised', attempts = 0, due_at = now(), updated_at = now()
                 where order_id = $1 and state in ('authorised', 'failed')
                 returning order_id, provider, reference, state, amount, currency, attempts, last_error, created_at, due_at",
                order.uuid()
            )
            .fetch_optional(&self.sql)
            .await
        });
        if let Some(row) = row.await? {
            return Ok(Retried::Due(summary(row)?));
        }
        let known = self.find(order).await?;
        Ok(known.map_or(Retried::NotFound, |known| {
            Retried::Settled(if known.is_voided {
                PaymentPhase::Voided
            } else {
                PaymentPhase::Captured
            })
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captures_are_tried_for_the_lifetime_of_an_authorisation() {
        let pauses: Vec<Duration> = (1..MAX_ATTEMPTS).map(pause).collect();
        assert_eq!(pauses[0], FIRST_PAUSE);
        assert_eq!(pauses[1], FIRST_PAUSE * 2);
        assert!(pauses.is_sorted() && pauses.iter().all(|pause| *pause <= LONGEST_PAUSE));
        let days = pauses.iter().sum::<Duration>().as_secs_f64() / 86_400.0;
        assert!((6.5..7.5).contains(&days), "{days} days");
    }
}
