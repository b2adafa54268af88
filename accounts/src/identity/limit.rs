//! Limits for codes, for all edges and regions together.

use std::time::Duration;

use storefront_service::ProblemResponse;
use storefront_service::database::Pool;
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;

use crate::{database::LOCAL_COMMIT, state::database_error};

/// Messages with a code to one address. The last one of an hour has a long code that works in every
/// browser, so strangers can neither flood a mailbox nor lock its owner out.
pub(super) const CODES_FOR_ADDRESS: i32 = 3;

const ALERTS_FOR_CLIENT: i32 = 50;

const HOUR_S: i64 = 3_600;

/// A number of events in each hour of the clock.
pub(super) struct Limit {
    subject: String,
    limit: i32,
    /// Says what the client can do when the limit is reached.
    advice: &'static str,
}

impl Limit {
    pub(super) fn codes_for_address(address: &str) -> Self {
        Self {
            subject: format!("codes {address}"),
            limit: CODES_FOR_ADDRESS,
            advice: "use the code of the last message",
        }
    }

    pub(super) fn codes_for_client(client: &str, limit: i32) -> Self {
        Self {
            subject: format!("codes for client {client}"),
            limit,
            advice: "too many codes were requested from this network; use the last one, or wait",
        }
    }

    pub(super) fn sms_for_client(client: &str, limit: i32) -> Self {
        Self {
            subject: format!("sms for client {client}"),
            limit,
            advice: "too many SMS were requested from this network; use an e-mail address, or wait",
        }
    }

    pub(super) fn sms_of_shop(limit: i32) -> Self {
        Self {
            subject: "sms of the shop".to_owned(),
            limit,
            advice: "the shop sends no more SMS in this hour; use an e-mail address, or wait",
        }
    }

    pub(super) fn alerts_for_client(client: &str) -> Self {
        Self {
            subject: format!("alerts for client {client}"),
            limit: ALERTS_FOR_CLIENT,
            advice: "too many messages were requested from this network; wait, and try again",
        }
    }

    /// Counts an event. Returns how many there were in this hour.
    pub(super) async fn count(&self, sql: &Pool) -> Result<i32, ProblemResponse> {
        let count = sqlx::query_scalar::<_, i32>(sqlx::AssertSqlSafe(format!(
            "insert into attempt (subject, hour, count) select $1, date_trunc('hour', now()), 1 where {LOCAL_COMMIT} on conflict (subject, hour) do update set count = attempt.count + 1 returning count"
        )));
        count
            .bind(&self.subject)
            .fetch_one(sql)
            .await
            .map_err(|error| database_error(&error))
    }

    /// Counts an event, and refuses it beyond the limit.
    pub(super) async fn take(&self, sql: &Pool) -> Result<(), ProblemResponse> {
        if self.count(sql).await? <= self.limit {
            Ok(())
        } else {
            Err(self.reached())
        }
    }

    /// Takes back an event that had no effect.
    pub(super) async fn give_back(&self, sql: &Pool) {
        let change = sqlx::query(
            "update attempt set count = count - 1 where subject = $1 and hour = date_trunc('hour', now())",
        );
        if let Err(error) = change.bind(&self.subject).execute(sql).await {
            tracing::info!(%error, "a limit counts an event without effect");
        }
    }

    fn reached(&self) -> ProblemResponse {
        let now = OffsetDateTime::now_utc().unix_timestamp();
        let left_s = HOUR_S - now.rem_euclid(HOUR_S);
        Problem::new(ProblemType::TooManyRequests)
            .detail(self.advice)
            .retry_after(Duration::from_secs(left_s.unsigned_abs()))
            .into()
    }
}
