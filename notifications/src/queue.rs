//! Messages in PostgreSQL. Several instances share them.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, Row, types::Json};
use storefront_service::database::Pool;
use storefront_service::events::{Events, Place, Position};
use storefront_types::enum_names;
use time::OffsetDateTime;
use tokio::sync::Notify;
use uuid::Uuid;

use crate::{kind, recipient::Target, webhook_store};

/// Messages that may wait. Each takes less than 1 KiB, so PostgreSQL needs at most 2 GB for them.
const MAX_WAITING: i64 = 2_000_000;

/// No relay sends an event again after 7 days. The first condition lets PostgreSQL use an index.
const DELETE_EXPIRED: [&str; 3] = [
    "delete from message where done_at < now() - interval '7 days' and (kind <> 'message' or done_at < now() - interval '1 year')",
    "delete from stock_alert where created_at < now() - interval '180 days'",
    "delete from newsletter where asked_at < now() - interval '30 days' and (confirmed_at is null or ended_at < now() - interval '30 days')",
];

/// The `data` of a message with a code.
#[derive(Serialize, Deserialize)]
pub(crate) struct CodeData {
    pub(crate) code: String,
    pub(crate) minutes: u16,
}

/// A message that a service requested.
pub(crate) struct Request<'a> {
    pub(crate) kind: &'static str,
    pub(crate) to: &'a Target,
    pub(crate) language: &'a str,
    pub(crate) data: serde_json::Value,
    pub(crate) valid: Duration,
}

/// A message about an order.
pub(crate) struct EventMessage {
    pub(crate) event_id: String,
    /// The name of a [`crate::kind::Kind`], or of what a seller learns.
    pub(crate) kind: &'static str,
    /// False if the event says that the order has no e-mail address or phone number.
    pub(crate) may_have_contact: bool,
    pub(crate) may_have_browsers: bool,
    pub(crate) data: serde_json::Value,
    pub(crate) expires_at: OffsetDateTime,
}

/// A message that this process delivers until its lease ends.
#[derive(Debug)]
pub(crate) struct Claimed {
    pub(crate) id: Uuid,
    pub(crate) kind: String,
    pub(crate) party: Party,
    pub(crate) recipient: Option<String>,
    pub(crate) language: String,
    pub(crate) data: serde_json::Value,
    pub(crate) attempts: i32,
    pub(crate) is_expired: bool,
    /// A colleague has just asked for it.
    pub(crate) is_requested: bool,
}

/// Messages that share their slots. Codes name their recipient, so they never wait behind the
/// messages of a sale. The names are those of `message_party` in SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Party {
    Email,
    Sms,
    /// The contact of an order, unless it is known to be a phone number.
    Contact,
    ContactSms,
    /// The browsers of an order.
    Push,
}

enum_names!(
    Party,
    Email = "email",
    Sms = "sms",
    Contact = "contact",
    ContactSms = "contact-sms",
    Push = "push"
);

impl Party {
    pub(crate) fn needs_order(self) -> bool {
        matches!(self, Self::Contact | Self::ContactSms | Self::Push)
    }
}

/// What became of a claimed message.
pub(crate) enum Ending {
    Done(&'static str),
    Retry {
        pause: Duration,
        error: String,
    },
    /// It goes to this phone number, and is due again at once for [`Party::ContactSms`].
    IsSms(String),
}

/// Counts an attempt to deliver a message.
pub(crate) fn count_delivery(kind: String, outcome: impl Into<metrics::SharedString>) {
    let outcome = outcome.into();
    metrics::counter!("notifications_deliveries_total", "kind" => kind, "outcome" => outcome)
        .increment(1);
}

/// Stores messages with one statement, and returns the kind and the outcome of the new ones. A
/// message without a recipient has its outcome at once: staff see it, and no worker reads its order.
async fn insert_messages(
    sql: &mut PgConnection,
    language: &str,
    messages: &[EventMessage],
) -> Result<Vec<(String, Option<String>)>, sqlx::Error> {
    fn column<'a, T>(messages: &'a [EventMessage], of: fn(&'a EventMessage) -> T) -> Vec<T> {
        messages.iter().map(of).collect()
    }
    // Other regions store the same messages. With one order of the rows, they cannot deadlock.
    let insert = sqlx::query_as(
        "insert into message (event_id, kind, channel, language, data, expires_at, outcome, done_at)
         select event_id, kind, channel, $1, data, expires_at, outcome, case when outcome is not null then now() end
         from unnest($2::text[], $3::text[], $4::jsonb[], $5::timestamptz[], $6::bool[], $7::bool[])
                  as event (event_id, kind, data, expires_at, may_have_contact, may_have_browsers),
              lateral (values ('contact', case when not may_have_contact then 'no-contact' end), ('push', null)) as way (channel, outcome)
         where channel = 'contact' or may_have_browsers
         order by event_id, kind, channel
         on conflict (event_id, kind, channel) do nothing
         returning kind, outcome",
    );
    insert
        .bind(language)
        .bind(column(messages, |message| message.event_id.as_str()))
        .bind(column(messages, |message| message.kind))
        .bind(column(messages, |message| Json(&message.data)))
        .bind(column(messages, |message| message.expires_at))
        .bind(column(messages, |message| message.may_have_contact))
        .bind(column(messages, |message| message.may_have_browsers))
        .fetch_all(sql)
        .await
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Queue {
    pub(crate) sql: Pool,
    /// Wakes the workers of this process.
    pub(crate) bell: Arc<Notify>,
    waiting: Arc<AtomicI64>,
}

impl Queue {
    pub(crate) fn new(sql: Pool) -> Self {
        Self {
            sql,
            bell: Arc::default(),
            waiting: Arc::default(),
        }
    }

    /// Returns true if too many messages wait. The count is up to 30 s old.
    pub(crate) fn is_full(&self) -> bool {
        self.waiting.load(Ordering::Relaxed) >= MAX_WAITING
    }

    pub(crate) async fn add(&self, request: Request<'_>) -> Result<(), sqlx::Error> {
        self.add_once(Uuid::new_v4(), request).await
    }

    /// Adds nothing if a message with this id, kind and channel exists. So all instances can add the
    /// same one.
    pub(crate) async fn add_once(&self, id: Uuid, request: Request<'_>) -> Result<(), sqlx::Error> {
        // A code does not wait for a standby, which may be far away. After a failover, the shopper asks again.
        let insert = sqlx::query(
            "insert into message (event_id, kind, channel, recipient, language, data, expires_at)
             select $1, $2, $3, $4, $5, $6, now() + make_interval(secs => $7)
             where case when $8 then set_config('synchronous_commit', 'local', true) is not null else true end
             on conflict (event_id, kind, channel) do nothing",
        );
        let insert = insert
            .bind(id.to_string())
            .bind(request.kind)
            .bind(request.to.channel())
            .bind(request.to.as_str())
            .bind(request.language);
        let added = insert
            .bind(Json(request.data))
            .bind(request.valid.as_secs_f64())
            .bind(request.kind == kind::CODE)
            .execute(&self.sql)
            .await?;
        if added.rows_affected() > 0 {
            self.bell.notify_waiters();
        }
        Ok(())
    }

    /// Adds nothing if PostgreSQL has the message.
    pub(crate) async fn add_for_order(
        &self,
        language: &str,
        message: EventMessage,
    ) -> Result<(), sqlx::Error> {
        let mut sql = self.sql.acquire().await?;
        insert_messages(&mut sql, language, &[message]).await?;
        self.bell.notify_waiters();
        Ok(())
    }

    /// Returns where to continue in the stream of a region.
    pub(crate) async fn position(&self, region: &str) -> Result<Position, sqlx::Error> {
        let row = sqlx::query(
            "select millis, number, transaction_id, row_id from stream_position where region = $1",
        )
        .bind(region);
        let row = row.fetch_optional(&self.sql).await?;
        row.map_or(Ok(Position::default()), |row| {
            Ok(Position {
                millis: row.try_get("millis")?,
                number: row.try_get("number")?,
                place: Place {
                    transaction_id: row.try_get("transaction_id")?,
                    row_id: row.try_get("row_id")?,
                },
            })
        })
    }

    /// Stores events for webhooks, the messages that events lead to, and the new position. Messages
    /// that PostgreSQL already has stay as they are.
    pub(crate) async fn add_events(
        &self,
        region: &str,
        events: &Events,
        language: &str,
        messages: &[EventMessage],
    ) -> Result<(), sqlx::Error> {
        let mut transaction = self.sql.begin().await?;
        let added = insert_messages(&mut transaction, language, messages).await?;
        webhook_store::add(&mut transaction, &events.events).await?;
        // Another instance of the region may be ahead.
        let advance = sqlx::query(
            "insert into stream_position as known (region, millis, number, transaction_id, row_id) values ($1, $2, $3, $4, $5)
             on conflict (region) do update set millis = $2, number = $3, transaction_id = $4, row_id = $5
             where (known.millis, known.number) <= ($2, $3)",
        );
        advance
            .bind(region)
            .bind(events.last.millis)
            .bind(events.last.number)
            .bind(events.last.place.transaction_id)
            .bind(events.last.place.row_id)
            .execute(&mut *transaction)
            .await?;
        transaction.commit().await?;
        for (kind, outcome) in added {
            match outcome {
                Some(outcome) => count_delivery(kind, outcome),
                None => self.bell.notify_waiters(),
            }
        }
        Ok(())
    }

    /// Takes up to `limit(party)` due messages of each party, the oldest first. Those about orders must
    /// have been due for `overdue`. If this process crashes, another one takes them after `lease`.
    ///
    /// A message waits for an earlier one to the same recipient of its order, unless that has failed so
    /// often that its next attempt is further away than a lease.
    ///
    /// The transaction ends before the delivery begins: a long one would hold back the events of
    /// `orders`.
    pub(crate) async fn claim(
        &self,
        limit: impl Fn(Party) -> i64,
        overdue: Duration,
        lease: Duration,
    ) -> Result<Vec<Claimed>, sqlx::Error> {
        let claim = sqlx::query(
            "with claimed as (
                 update message set attempts = attempts + 1, next_at = now() + make_interval(secs => $1)
                 where id = any(array(
                     select due.id from unnest($2::text[], $3::bigint[], $4::float8[]) as party (name, slots, overdue), lateral (
                         select id from message
                         where done_at is null and message_party(channel, recipient) = party.name
                             and next_at <= now() - make_interval(secs => party.overdue)
                             and (select not coalesce(bool_or(
                                      earlier.done_at is null and earlier.next_at <= clock_timestamp() + make_interval(secs => $1)
                                      and earlier.channel = message.channel
                                      and split_part(earlier.event_id, ':', 3) = split_part(message.event_id, ':', 3)
                                      and event_number(earlier.event_id) < event_number(message.event_id)), false)
                                  from message earlier where split_part(earlier.event_id, ':', 1) = split_part(message.event_id, ':', 1))
                         order by next_at limit party.slots for update skip locked) due))
                 returning *)
             select id, kind, message_party(channel, recipient) as party, recipient, language, data, attempts,
                    expires_at <= now() as is_expired, is_requested
             from claimed order by created_at, expires_at",
        );
        let parties = Party::ALL.iter().copied();
        let overdue_s = |party: Party| match party.needs_order() {
            true => overdue.as_secs_f64(),
            false => 0.0,
        };
        let rows = claim
            .bind(lease.as_secs_f64())
            .bind(Vec::from_iter(parties.clone().map(|party| party.as_str())))
            .bind(Vec::from_iter(parties.clone().map(limit)))
            .bind(Vec::from_iter(parties.map(overdue_s)))
            .fetch_all(&self.sql)
            .await?;
        let claimed = |row: sqlx::postgres::PgRow| {
            Ok(Claimed {
                id: row.try_get("id")?,
                kind: row.try_get("kind")?,
                party: Party::parse(row.try_get("party")?).unwrap_or(Party::Contact),
                recipient: row.try_get("recipient")?,
                language: row.try_get("language")?,
                data: row.try_get::<Json<_>, _>("data")?.0,
                attempts: row.try_get("attempts")?,
                is_expired: row.try_get("is_expired")?,
                is_requested: row.try_get("is_requested")?,
            })
        };
        rows.into_iter().map(claimed).collect()
    }

    /// Stores what became of messages, with one statement. Private ones are deleted when they are
    /// done.
    pub(crate) async fn finish(&self, endings: &[(Claimed, Ending)]) -> Result<(), sqlx::Error> {
        let mut deleted = Vec::new();
        let mut ids = Vec::new();
        let mut outcomes = Vec::new();
        let mut pauses = Vec::new();
        let mut errors = Vec::new();
        let mut phones = Vec::new();
        for (message, ending) in endings {
            let (outcome, pause, error) = match ending {
                Ending::Done(_) if kind::private().any(|kind| kind == message.kind) => {
                    deleted.push(message.id);
                    continue;
                }
                Ending::Done(outcome) => (Some(*outcome), Duration::ZERO, None),
                // PostgreSQL stores no such character, and would refuse the whole batch.
                Ending::Retry { pause, error } => (None, *pause, Some(error.replace('\0', ""))),
                Ending::IsSms(_) => (None, Duration::ZERO, None),
            };
            ids.push(message.id);
            outcomes.push(outcome);
            pauses.push(pause.as_secs_f64());
            errors.push(error);
            phones.push(match ending {
                Ending::IsSms(number) => Some(number.as_str()),
                Ending::Done(_) | Ending::Retry { .. } => None,
            });
        }
        // With `done_at is null`, a plan from the time of an empty queue would read the whole backlog.
        let finish = sqlx::query(
            "with deleted as (delete from message where id = any($1)),
             -- Messages that wait for a retry move back with it. Otherwise, each claim would pass them all.
             followers as (
                 update message set next_at = greatest(next_at, now() + make_interval(secs => behind.pause))
                 from (select later.id, tried.pause
                       from unnest($2::uuid[], $4::float8[], $5::text[]) as tried (id, pause, error),
                           lateral (select event_id, channel from message where id = tried.id limit 1) failed,
                           lateral (select id from message
                                    where split_part(event_id, ':', 1) = split_part(failed.event_id, ':', 1)
                                        and split_part(event_id, ':', 3) = split_part(failed.event_id, ':', 3)
                                        and event_number(event_id) > event_number(failed.event_id)
                                        and channel = failed.channel and id <> all($2) and num_nulls(done_at) = 1
                                    for update skip locked) later
                       where tried.error is not null and tried.pause < 60) behind
                 where message.id = behind.id)
             update message set
                 outcome = ended.outcome,
                 recipient = coalesce(ended.phone, recipient),
                 done_at = case when ended.outcome is not null then now() end,
                 next_at = now() + make_interval(secs => ended.pause),
                 last_error = case when ended.outcome is null then coalesce(ended.error, last_error) end,
                 attempts = attempts - (ended.outcome is null and ended.error is null)::int
             from unnest($2::uuid[], $3::text[], $4::float8[], $5::text[], $6::text[]) as ended (id, outcome, pause, error, phone)
             where message.id = any($2) and message.id = ended.id and num_nulls(done_at) = 1",
        );
        finish
            .bind(deleted)
            .bind(ids)
            .bind(outcomes)
            .bind(pauses)
            .bind(errors)
            .bind(phones)
            .execute(&self.sql)
            .await
            .map(drop)
    }

    /// Returns what PostgreSQL has about these addresses, by table.
    pub(crate) async fn customer_data(
        &self,
        addresses: &[Target],
    ) -> Result<serde_json::Value, sqlx::Error> {
        let read = sqlx::query_scalar(
            "select jsonb_build_object(
                 'messages', (select jsonb_agg(jsonb_build_object('to', recipient, 'kind', kind, 'text', data ->> 'text', 'at', created_at,
                                                                  'outcome', outcome) order by created_at)
                              from message where recipient = any($1::text[]) and kind <> 'code'),
                 'stock_alerts', (select jsonb_agg(to_jsonb(alert)) from stock_alert alert where recipient = any($1)),
                 'newsletter', (select jsonb_agg(to_jsonb(subscriber) - 'client') from newsletter subscriber where address = any($1)),
                 'unsubscribed_at', (select max(at) from newsletter_opt_out, unnest($1::text[]) as address where hash = address_hash(address)),
                 'blocked', (select jsonb_agg(to_jsonb(blocked)) from blocked_address blocked where address = any($1)))",
        );
        let addresses: Vec<&str> = addresses.iter().map(Target::as_str).collect();
        read.bind(addresses).fetch_one(&self.sql).await
    }

    pub(crate) async fn erase(&self, addresses: &[Target]) -> Result<(), sqlx::Error> {
        let addresses: Vec<&str> = addresses.iter().map(Target::as_str).collect();
        for table in [
            "select note_opt_out(address, now()) from unnest($1::text[]) as address",
            "delete from stock_alert where recipient = any($1)",
            "delete from newsletter where address = any($1)",
            "delete from message where recipient = any($1)",
        ] {
            sqlx::query(table)
                .bind(&addresses)
                .execute(&self.sql)
                .await?;
        }
        Ok(())
    }

    /// Deletes old messages, and counts those that wait.
    pub(crate) async fn tidy(&self) -> Result<(), sqlx::Error> {
        for delete in DELETE_EXPIRED
            .into_iter()
            .chain(webhook_store::DELETE_EXPIRED)
        {
            sqlx::query(delete).execute(&self.sql).await?;
        }
        let count = sqlx::query(
            "select count(*) as waiting, coalesce(extract(epoch from now() - min(created_at)), 0)::float8 as age
             from message where done_at is null",
        );
        let row = count.fetch_one(&self.sql).await?;
        let waiting: i64 = row.try_get("waiting")?;
        let age: f64 = row.try_get("age")?;
        self.waiting.store(waiting, Ordering::Relaxed);
        metrics::gauge!("notifications_waiting").set(waiting as f64);
        metrics::gauge!("notifications_oldest_waiting_seconds").set(age);
        Ok(())
    }
}
