//! Reads what waits in each queue of the shop, and in the load generator.

use std::{rc::Rc, time::Duration};

use deploy::Supervisor;
use indicatif::ProgressBar;
use sqlx::{Connection, PgConnection};
use tokio::time::{Instant, sleep};

use super::{
    lag::{Backlog, Sample},
    traffic::Traffic,
};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// Interval between two lines about the progress, if no terminal shows it.
const LOG_INTERVAL: Duration = Duration::from_secs(15);

/// The last event that `notifications` has stored.
const POSITION: &str =
    "select coalesce(max(transaction_id), 0), coalesce(max(row_id), 0) from stream_position";

/// `events` is the whole way to `notifications`: the outbox, and then the stream in Redis.
const IN_ORDERS: &str = "
    with effect as (
        select kind, (select at from order_transition where (order_id, version) = (due.order_id, due.version)) as at
        from order_effect as due where done_at is null)
    select queue, items, coalesce(extract(epoch from now() - oldest), 0)::float8 from (
        select 1, 'captures', count(*), min(created_at) from payment where state = 'authorised'
        union all select 2, 'invoices', count(*), min(taxed_at) from document_due
        union all select 3, 'refunds', count(*), min(at) from effect where kind = 'refund'
        union all select 4, 'restocks', count(*), min(at) from effect where kind = 'restock'
        union all select 5, 'outbox', count(*), min(created_at) from outbox
            where (transaction_id, id) > (select transaction_id, row_id from outbox_sink order by 1, 2 limit 1)
        union all select 6, 'events', count(*), min(created_at) from (
            select created_at from outbox where (transaction_id, id) > ($1, $2)
            union all select created_at from outbox_delivered where (transaction_id, id) > ($1, $2)) as unread
    ) as backlog (nth, queue, items, oldest) order by nth";

const IN_NOTIFICATIONS: &str = "
    select queue, items, coalesce(extract(epoch from now() - oldest), 0)::float8 from (
        select 'e-mails', count(*), min(created_at) from message where done_at is null
        union all select 'webhooks', count(*), min(created_at) from webhook_delivery where done_at is null
    ) as backlog (queue, items, oldest) order by queue";

/// A connection whose statements do not count as those of an order.
pub(super) async fn connect(supervisor: &Supervisor, name: &str) -> anyhow::Result<PgConnection> {
    Ok(PgConnection::connect(&supervisor.superuser_url(name)?).await?)
}

pub(super) struct Queues {
    orders: PgConnection,
    notifications: PgConnection,
    traffic: Rc<Traffic>,
    progress: ProgressBar,
    began: Instant,
    logged_at: Instant,
}

impl Queues {
    pub(super) async fn open(
        supervisor: &Supervisor,
        traffic: Rc<Traffic>,
        progress: ProgressBar,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            orders: connect(supervisor, "orders").await?,
            notifications: connect(supervisor, "notifications").await?,
            traffic,
            progress,
            began: Instant::now(),
            logged_at: Instant::now(),
        })
    }

    /// Takes samples for `time`, or until they are enough.
    pub(super) async fn watch(
        &mut self,
        time: Duration,
        are_enough: impl Fn(&[Sample]) -> bool,
    ) -> anyhow::Result<Vec<Sample>> {
        let end = Instant::now() + time;
        let mut samples = Vec::new();
        while Instant::now() < end && !are_enough(&samples) {
            sleep(SAMPLE_INTERVAL.min(end - Instant::now())).await;
            let sample = self.sample().await?;
            self.show(&sample);
            samples.push(sample);
        }
        Ok(samples)
    }

    /// Reads each queue before those that it feeds, so no item can slip through unseen.
    async fn sample(&mut self) -> sqlx::Result<Sample> {
        type Rows = Vec<(String, i64, f64)>;
        let at = Instant::now();
        let mut backlogs = self.traffic.backlogs();
        let position = sqlx::query_as(POSITION).fetch_one(&mut self.notifications);
        let (transaction, row): (i64, i64) = position.await?;
        // A plan that was made for empty tables would scan them.
        let query = |sql: &'static str| sqlx::query_as(sql).persistent(false);
        let in_orders = query(IN_ORDERS).bind(transaction).bind(row);
        let first: Rows = in_orders.fetch_all(&mut self.orders).await?;
        let in_notifications = query(IN_NOTIFICATIONS);
        let second: Rows = in_notifications.fetch_all(&mut self.notifications).await?;
        let rows = first.into_iter().chain(second);
        backlogs.extend(rows.map(|(queue, items, lag)| Backlog { queue, items, lag }));
        Ok(Sample { at, backlogs })
    }

    fn show(&mut self, sample: &Sample) {
        let seconds = self.began.elapsed().as_secs();
        let bought = self.traffic.done().bought;
        let line = format!("orders: {bought} after {seconds} s. Waiting: {sample}");
        if self.progress.is_hidden() && self.logged_at.elapsed() >= LOG_INTERVAL {
            self.logged_at = Instant::now();
            eprintln!("{line}");
        }
        self.progress.set_message(line);
    }
}
