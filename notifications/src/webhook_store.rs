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
    pub(crate) event_id: String,
    pub(crate) body: String,
    pub(crate) url: String,
    pub(crate) secret: Vec<u8>,
    pub(crate) old_secret: Option<Vec<u8>>,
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

/// Returns the webhooks with events that have been due for `overdue`.
pub(crate) async fn due(sql: &Pool, overdue: Duration) -> Result<Vec<Uuid>, sqlx::Error> {
    let due = "select id from webhook where not is_paused and exists (
                   select from webhook_delivery where webhook_id = webhook.id and done_at is null
                       and next_at <= now() - make_interval(secs => $1))";
    sqlx::query_scalar(due)
        .bind(overdue.as_secs_f64())
        .fetch_all(sql)
        .await
}

/// Takes up to 8 events of a webhook that are due. If this process crashes, another one sends them
/// after a minute.
pub(crate) async fn claim(sql: &Pool, webhook: Uuid) -> Result<Vec<Claimed>, sqlx::Error> {
    let claim = sqlx::query_as(
        "with due as (select number from webhook_delivery where webhook_id = $1 and done_at is null and next_at <= now()
                      order by next_at limit 8 for update skip locked)
         update webhook_delivery as delivery set attempts = attempts + 1, next_at = now() + interval '1 minute'
         from due, webhook where delivery.number = due.number and webhook.id = $1 and not is_paused
         returning delivery.number, event_id, body, url, secret,
                   case when secret_changed_at > now() - interval '1 day' then old_secret end as old_secret",
    );
    claim.bind(webhook).fetch_all(sql).await
}

/// Logs an attempt, and plans the next one. After the tenth failure, it gives the event up. If the
/// receiver has accepted no other event in the meantime, or after a response with 410, it pauses the
/// webhook instead.
pub(crate) async fn record(
    sql: &Pool,
    event: i64,
    status: Option<i32>,
    response: &str,
    s: f64,
) -> Result<(), sqlx::Error> {
    let record = sqlx::query(
        "with event as (
             update webhook_delivery as event set
                 done_at = case when $2 between 200 and 299 then now()
                                when attempts > 9 and $2 is distinct from 410 and created_at < (
                                    select at from webhook_attempt where webhook_id = event.webhook_id and status between 200 and 299
                                    order by number desc limit 1) then now() end,
                 -- A random part keeps events that failed together from coming back together.
                 next_at = now() + (0.8 + 0.4 * random()) * coalesce(
                     (array['5 s', '5 min', '30 min', '2 h', '5 h', '10 h', '14 h', '20 h', '24 h'])[attempts], '0')::interval
             where number = $1 returning *),
         paused as (
             update webhook set is_paused = true, pause_reason = case when $2 = 410 then $5 else $6 end
             from event where webhook.id = webhook_id and not is_paused and done_at is null and ($2 = 410 or attempts > 9))
         insert into webhook_attempt (webhook_id, event_id, kind, status, response, duration_ms)
         select webhook_id, event_id, kind, $2, $3, $4 * 1000 from event",
    );
    record
        .bind(event)
        .bind(status)
        .bind(response)
        .bind(s)
        .bind(messages::webhook_gone().text)
        .bind(messages::webhook_failing().text)
        .execute(sql)
        .await
        .map(drop)
}
