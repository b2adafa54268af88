//! Keeps a slow mail server from delaying the SMS about orders.
//!
//! Events contain no contact, so a message about an order waits among the e-mails until its order is
//! read. While these hardly move, this job reads ahead.

use std::time::Duration;

use orders_api::{MAX_ORDERS_TO_TELL, OrdersToTellRequest};
use storefront_service::jobs::{Job, Progress};
use storefront_types::OrderId;
use time::OffsetDateTime;
use tokio::sync::Mutex;
use uuid::Uuid;

use crate::{delivery::Delivery, recipient::Target};

const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The due time and the id of the last message that was read.
type Cursor = (OffsetDateTime, Uuid);

/// Never returns.
pub(crate) async fn read_ahead(delivery: &Delivery, job: Job) {
    let cursor = Mutex::new((OffsetDateTime::UNIX_EPOCH, Uuid::nil()));
    let pass = || async { read_next(delivery, &mut *cursor.lock().await).await };
    job.every(POLL_INTERVAL, pass).await;
}

async fn read_next(delivery: &Delivery, cursor: &mut Cursor) -> anyhow::Result<Progress> {
    // The ids of messages to sellers have a third part, and a withdrawal can name another contact. At
    // 20 messages a second or more, the e-mails move.
    let waiting = sqlx::query_as::<_, (OffsetDateTime, Uuid, Option<String>)>(
        "select next_at, id, data ->> 'order_id' from message
         where done_at is null and message_party(channel, recipient) = 'contact' and recipient is null
             and next_at >= $1 and (next_at, id) > ($1, $2) and next_at < now() - interval '2 s'
             and split_part(event_id, ':', 3) = '' and not data ? 'withdrawal'
             and not exists (select from message where done_at > now() - interval '5 s' and channel = 'contact' offset 100)
         order by next_at, id limit $3",
    );
    let waiting = waiting.bind(cursor.0).bind(cursor.1);
    let waiting = waiting.bind(MAX_ORDERS_TO_TELL as i64);
    let waiting = waiting.fetch_all(&delivery.queue.sql).await?;
    let Some(&(due_at, last, _)) = waiting.last() else {
        return Ok(Progress::Done);
    };
    let order_of = |text: &Option<String>| text.as_ref()?.parse::<OrderId>().ok();
    let request = OrdersToTellRequest {
        ids: waiting.iter().filter_map(|row| order_of(&row.2)).collect(),
        ..OrdersToTellRequest::default()
    };
    // Without an answer, the messages wait for their turn, as they would without this job.
    let read = delivery.orders.orders(&request).await.unwrap_or_default();
    let phone_of = |id: OrderId| {
        let order = read.orders.iter().find(|one| one.detail.order.id == id)?;
        match Target::of_contact(order.detail.contact.as_ref()?)? {
            Target::Phone(number) => Some(number),
            Target::Email(_) => None,
        }
    };
    let (ids, phones): (Vec<Uuid>, Vec<String>) = (waiting.iter())
        .filter_map(|(_, id, order)| Some((*id, phone_of(order_of(order)?)?)))
        .unzip();
    if !ids.is_empty() {
        let update = sqlx::query(
            "update message set recipient = found.phone from unnest($1::uuid[], $2::text[]) as found (id, phone)
             where message.id = any(array(select id from message where id = any($1) and recipient is null for update skip locked))
                 and message.id = found.id",
        );
        let update = update.bind(ids).bind(phones);
        update.execute(&delivery.queue.sql).await?;
        delivery.queue.bell.notify_waiters();
    }
    *cursor = (due_at, last);
    Ok(Progress::More)
}
