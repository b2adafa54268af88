//! Deletes the data of erased accounts in the other services. PostgreSQL remembers each task until
//! the service has confirmed it.

use std::time::Duration;

use http::StatusCode;
use notifications_api::{Addresses, NotificationsClient, Recipient};
use orders_api::{EraseRequest, paths};
use shopify::history::{self, HistoryErasure};
use sqlx::PgConnection;
use storefront_service::database::Pool;
use storefront_service::{
    background_context,
    jobs::{Job, Progress, finish_item},
};
use storefront_tls::Peers;
use storefront_types::ShopperId;
use uuid::Uuid;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Time limit for each instance of `orders`.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

const ORDERS: &str = "orders";
const NOTIFICATIONS: &str = "notifications";
const CATALOG: &str = "catalog";

/// A service that still has data of an erased account.
#[derive(sqlx::FromRow)]
struct Task {
    account_id: Uuid,
    service: String,
    home: String,
    addresses: Vec<String>,
}

/// The other services that store data about customers.
#[derive(Clone)]
pub(crate) struct OtherServices {
    pub(crate) orders: Peers,
    pub(crate) catalogs: Peers,
    pub(crate) notifications: Peers,
}

#[derive(Clone)]
pub(crate) struct Erasures {
    pub(crate) sql: Pool,
    pub(crate) notifications: NotificationsClient,
    pub(crate) others: OtherServices,
}

/// Adds the tasks. Call this in the transaction that deletes the account, before it deletes the
/// account.
pub(crate) async fn plan(sql: &mut PgConnection, account: ShopperId) -> Result<(), sqlx::Error> {
    let plan = sqlx::query(
        "insert into erasure (account_id, service, home, addresses)
         select id, service, home, array(select address from contact where account_id = account.id)
         from account, unnest($2::text[]) as service where id = $1",
    );
    plan.bind(account.uuid())
        .bind([ORDERS, NOTIFICATIONS, CATALOG])
        .execute(sql)
        .await
        .map(drop)
}

pub(crate) fn addresses(contacts: &[String]) -> Addresses {
    let recipient = |address: &String| match address.contains('@') {
        true => Recipient::Email(address.clone()),
        false => Recipient::PhoneNumber(address.clone()),
    };
    Addresses {
        items: contacts.iter().map(recipient).collect(),
    }
}

impl Erasures {
    /// Never returns.
    pub(crate) async fn run(self, job: Job) {
        job.every(POLL_INTERVAL, || self.pass()).await;
    }

    async fn pass(&self) -> Result<Progress, sqlx::Error> {
        let Some(task) = self.next().await? else {
            return Ok(Progress::Done);
        };
        finish_item(&task.service, self.finish(&task).await);
        Ok(Progress::More)
    }

    /// Takes a task for a minute. If this process crashes, another one repeats the task.
    async fn next(&self) -> Result<Option<Task>, sqlx::Error> {
        let next = sqlx::query_as(
            "update erasure set next_at = now() + interval '1 minute' where (account_id, service) =
                 (select account_id, service from erasure where next_at <= now() order by next_at limit 1 for update skip locked)
             returning account_id, service, home, addresses",
        );
        next.fetch_optional(&self.sql).await
    }

    async fn finish(&self, task: &Task) -> anyhow::Result<()> {
        let done = match task.service.as_str() {
            ORDERS => self.erase_orders(task).await,
            CATALOG => self.erase(&self.others.catalogs, task).await,
            _ => self.erase_messages(task).await.map(|()| true),
        };
        let note = match done {
            Ok(true) => "delete from erasure where account_id = $1 and service = $2",
            // Open orders need their contact until they are closed.
            Ok(false) => {
                "update erasure set next_at = now() + interval '1 day' where account_id = $1 and service = $2"
            }
            Err(error) => anyhow::bail!(error),
        };
        sqlx::query(note)
            .bind(task.account_id)
            .bind(&task.service)
            .execute(&self.sql)
            .await?;
        Ok(())
    }

    /// Imported orders belong to contacts, and all others to the account.
    async fn erase_orders(&self, task: &Task) -> Result<bool, String> {
        let orders = &self.others.orders;
        let request = HistoryErasure {
            contacts: task.addresses.clone(),
        };
        let response = orders
            .post(&background_context(), history::ERASURE_PATH, &request)
            .await;
        match response.map_err(|error| error.to_string())?.status() {
            StatusCode::NO_CONTENT => self.erase(orders, task).await,
            status => Err(format!("`{ORDERS}` returned {status} for imported orders")),
        }
    }

    /// Returns false if the shopper has open orders.
    async fn erase(&self, service: &Peers, task: &Task) -> Result<bool, String> {
        let home = task.home.parse().map_err(|error| format!("{error}"))?;
        let request = EraseRequest {
            shopper_id: ShopperId::new(task.account_id),
            home,
        };
        let response = service
            .post(&background_context(), paths::ERASURES, &request)
            .await;
        match response.map_err(|error| error.to_string())?.status() {
            StatusCode::NO_CONTENT => Ok(true),
            StatusCode::ACCEPTED => Ok(false),
            status => Err(format!("`{}` returned {status}", task.service)),
        }
    }

    async fn erase_messages(&self, task: &Task) -> Result<(), String> {
        self.notifications
            .erase(&background_context(), &addresses(&task.addresses))
            .await
            .map_err(|error| error.to_string())
    }
}
