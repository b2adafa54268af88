//! The events that webhooks get, in PostgreSQL. Several instances share them.

use std::time::Duration;

use notifications_api::messages;
use sqlx::{FromRow, PgConnection};
use storefront_service::database::Pool;
use storefront_service::events::Event;
use uuid::Uuid;

/// Webhooks can get an event again for 30 days. An event takes about 1 KiB, so PostgreSQL needs at
/// most 5 GB for them.
pub(crate) const DELETE_EXPIRED: [&str; 2] = [
    "delete from webhook_attempt where at < now() - interval '30 days'
         and number in (select number from webhook_attempt order by number limit 10000)",
    "delete from webhook_delivery where number in (select number from webhook_delivery order by number limit 10000)
         and (next_at < now() - interval '30 days' or number < (select max(number) - 5000000 from webhook_delivery))",
];

/// An event that this process sends until its lease ends.
#[derive(FromRow)]
pub(crate) struct Claimed {
    pub(crate) number: i64,
    pub(crate) webhook_id: Uuid,
    pub(crate) event_id: String,
    pub(crate) body: String,
    pub(crate) url: String,
    pub(crate) secret: Vec<u8>,
    pub(crate) old_secret: Option<Vec<u8>>,
}

/// One request.
pub(crate) struct Attempt {
    /// Its [`Claimed::number`].
    pub(crate) event: i64,
    /// `None` if the receiver did not respond.
    pub(crate) status: Option<i32>,
    pub(crate) response: String,
    pub(crate) duration: Duration,
}

/// Stores each event once for each webhook that wants it.
pub(crate) async fn add(sql: &mut PgConnection, events: &[Event]) -> Result<(), sqlx::Error> {
    let texts = |text: fn(&Event) -> &str| events.iter().map(text).collect::<Vec<_>>();
    let add = sqlx::query(
        "insert into webhook_delivery (webhook_id, event_id, kind, body)
         select webhook.id, event.id, event.kind, event.body
         from unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[]) as event (id, kind, body, time)
         join webhook on (events = '{}' or event.kind = any(events)) and created_at <= event.time
         where event.time > now() - interval '30 days' order by event.id, webhook.id on conflict do nothing",
    );
    let add = add
        .bind(texts(|event| &event.id))
        .bind(texts(|event| &event.kind))
        .bind(texts(|event| &event.envelope));
    add.bind(events.iter().map(|event| event.time).collect::<Vec<_>>())
        .execute(sql)
        .await
        .map(drop)
}

/// Takes events that have been due for `overdue`: up to `slots` of each of `webhooks`, and
/// `other_slots` of every other one. If this process crashes, another one sends them after a minute.
///
/// An event waits for an earlier one of its order that is due within that minute. So it keeps its
/// place through a first failure, and one that the receiver always refuses holds back no other.
pub(crate) async fn claim(
    sql: &Pool,
    (webhooks, slots): (Vec<Uuid>, Vec<i64>),
    other_slots: i64,
    overdue: Duration,
) -> Result<Vec<Claimed>, sqlx::Error> {
    let claim = sqlx::query_as(
        "with claimed as (
             update webhook_delivery set attempts = attempts + 1, next_at = now() + interval '1 minute'
             where number = any(array(
                 select due.number from webhook left join unnest($1::uuid[], $2::bigint[]) as free (id, slots) using (id), lateral (
                     select number from webhook_delivery event
                     where webhook_id = webhook.id and done_at is null and next_at <= now() - make_interval(secs => $4)
                         and (select not coalesce(bool_or(
                                  earlier.webhook_id = event.webhook_id and earlier.next_at <= clock_timestamp() + interval '1 minute'
                                  and event_number(earlier.event_id) < event_number(event.event_id)), false)
                              from webhook_delivery earlier
                              where split_part(earlier.event_id, ':', 1) = split_part(event.event_id, ':', 1) and num_nulls(earlier.done_at) = 1)
                     order by next_at limit coalesce(free.slots, $3) for update skip locked) due
                 where not is_paused and webhook.created_at > (select closed_until('webhooks'))))
             returning number, webhook_id, event_id, body)
         select number, webhook_id, event_id, body, url, secret,
                case when secret_changed_at > now() - interval '1 day' then old_secret end as old_secret
         from claimed join webhook on webhook.id = webhook_id",
    );
    let claim = claim.bind(webhooks).bind(slots).bind(other_slots);
    claim.bind(overdue.as_secs_f64()).fetch_all(sql).await
}

/// Logs attempts, and plans the next ones. After the tenth failure, it gives an event up. If the
/// receiver has accepted no other event in the meantime, or after a response with 410, it pauses the
/// webhook instead.
pub(crate) async fn record(sql: &Pool, attempts: &[Attempt]) -> Result<(), sqlx::Error> {
    fn column<'a, T>(attempts: &'a [Attempt], of: fn(&'a Attempt) -> T) -> Vec<T> {
        attempts.iter().map(of).collect()
    }
    let record = sqlx::query(
        "with event as (
             update webhook_delivery as event set
                 done_at = case when tried.status between 200 and 299 then now()
                                when attempts > 9 and tried.status is distinct from 410 and created_at < (
                                    select at from webhook_attempt where webhook_id = event.webhook_id and status between 200 and 299
                                    order by number desc limit 1) then now() end,
                 -- A random part keeps events that failed together from coming back together.
                 next_at = now() + (0.8 + 0.4 * random()) * coalesce(
                     (array['5 s', '5 min', '30 min', '2 h', '5 h', '10 h', '14 h', '20 h', '24 h'])[attempts], '0')::interval
             from unnest($1::bigint[], $2::integer[], $3::text[], $4::float8[]) as tried (number, status, response, seconds)
             where event.number = any($1) and event.number = tried.number
             returning webhook_id, event_id, kind, attempts, next_at, done_at, tried.status, tried.response, tried.seconds),
         -- Events that wait for a retry move back with it. Otherwise, each claim would pass them all.
         followers as (
             update webhook_delivery set next_at = greatest(next_at, behind.retry_at)
             from (select later.number, failed.next_at as retry_at from event failed, lateral (
                       select number from webhook_delivery
                       where split_part(event_id, ':', 1) = split_part(failed.event_id, ':', 1) and webhook_id = failed.webhook_id
                           and event_number(event_id) > event_number(failed.event_id) and number <> all($1) and num_nulls(done_at) = 1
                       for update skip locked) later
                   where failed.done_at is null and failed.attempts = 1) behind
             where webhook_delivery.number = behind.number),
         paused as (
             update webhook set is_paused = true, pause_reason = case when status = 410 then $5 else $6 end
             from event where webhook.id = webhook_id and not is_paused and done_at is null and (status = 410 or attempts > 9))
         insert into webhook_attempt (webhook_id, event_id, kind, status, response, duration_ms)
         select webhook_id, event_id, kind, status, response, seconds * 1000 from event",
    );
    record
        .bind(column(attempts, |attempt| attempt.event))
        .bind(column(attempts, |attempt| attempt.status))
        .bind(column(attempts, |attempt| attempt.response.as_str()))
        .bind(column(attempts, |attempt| attempt.duration.as_secs_f64()))
        .bind(messages::webhook_gone().text)
        .bind(messages::webhook_failing().text)
        .execute(sql)
        .await
        .map(drop)
}
