//! Deletes the data of erased people in the other services. PostgreSQL remembers each task until the
//! service has confirmed it.

use std::{collections::BTreeSet, time::Duration};

use http::StatusCode;
use notifications_api::{Addresses, NotificationsClient, Recipient};
use orders_api::{EraseRequest, PersonalDataRequest, paths};
use serde::Serialize;
use shopify::history::{self, HistoryErasure};
use sqlx::PgConnection;
use storefront_failover::Peers;
use storefront_service::database::{Pool, Transaction};
use storefront_service::{
    background_context,
    jobs::{Job, Progress, finish_item},
};
use storefront_types::ShopperId;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{session, spelling::other_spellings, state::OtherServices};

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Time limit for each instance of `orders`.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

const ORDERS: &str = "orders";
const NOTIFICATIONS: &str = "notifications";
const CATALOG: &str = "catalog";
/// The orders with one of the addresses.
const ORDERS_BY_CONTACT: &str = "orders-by-contact";

/// A service that still has data of an erased person.
#[derive(sqlx::FromRow)]
struct Task {
    account_id: Uuid,
    service: String,
    home: String,
    addresses: Vec<String>,
    requested_at: OffsetDateTime,
}

#[derive(Clone)]
pub(crate) struct Erasures {
    pub(crate) sql: Pool,
    pub(crate) notifications: NotificationsClient,
    pub(crate) others: OtherServices,
}

/// The contacts that stand for the owner of an account, in each spelling that no other account has.
#[derive(sqlx::FromRow)]
pub(crate) struct Owner {
    home: String,
    /// For orders and messages: the verified ones, and the one that staff have named.
    pub(crate) contacts: Vec<String>,
    /// For imported orders: also a phone number that is all that the former shop knew.
    pub(crate) imported_contacts: Vec<String>,
}

/// `None` if there is no such account.
pub(crate) async fn owner(
    sql: &mut PgConnection,
    id: ShopperId,
    named: &[String],
) -> Result<Option<Owner>, sqlx::Error> {
    let read = sqlx::query_as::<_, Owner>(
        "select home, array(select address from own_contact where account_id = account.id and (is_verified or address = any($2))) as contacts,
                array(select address from own_contact where account_id = account.id) as imported_contacts
         from account where id = $1",
    );
    let read = read.bind(id.uuid()).bind(named);
    let Some(mut owner) = read.fetch_optional(&mut *sql).await? else {
        return Ok(None);
    };
    let others = unclaimed(sql, &other_spellings(&owner.contacts)).await?;
    owner.contacts.extend_from_slice(&others);
    owner.imported_contacts.extend(others);
    Ok(Some(owner))
}

/// Returns those of the contacts that no account has.
pub(crate) async fn unclaimed(
    sql: &mut PgConnection,
    contacts: &[String],
) -> Result<Vec<String>, sqlx::Error> {
    let read = sqlx::query_scalar::<_, String>(
        "select typed from unnest($1::text[]) as typed where not exists (select from contact where address = typed)",
    );
    read.bind(contacts).fetch_all(sql).await
}

/// Deletes an account, and adds the tasks for it and its [`Owner`].
pub(crate) async fn erase_account(
    sql: &mut Transaction,
    id: ShopperId,
    named: &[String],
) -> Result<(), sqlx::Error> {
    let Some(Owner {
        home,
        contacts,
        imported_contacts,
    }) = owner(sql, id, named).await?
    else {
        return Ok(());
    };
    remember(sql, &imported_contacts).await?;
    session::end_all(sql, id).await?;
    plan(sql, id, &home, &imported_contacts, &[ORDERS, CATALOG]).await?;
    plan(
        sql,
        id,
        &home,
        &contacts,
        &[ORDERS_BY_CONTACT, NOTIFICATIONS],
    )
    .await?;
    let delete = sqlx::query("delete from account where id = $1");
    delete.bind(id.uuid()).execute(&mut **sql).await.map(drop)
}

/// Adds the tasks for a person without an account.
pub(crate) async fn erase_guest(
    sql: &mut Transaction,
    id: ShopperId,
    contacts: &[String],
) -> Result<(), sqlx::Error> {
    remember(sql, contacts).await?;
    // An import may have given the phone number to somebody else's account.
    let unverified = sqlx::query(
        "delete from contact where address = any($1) and address not in (select address from own_contact where address = any($1))",
    );
    unverified.bind(contacts).execute(&mut **sql).await?;
    plan(sql, id, "", contacts, &[ORDERS_BY_CONTACT, NOTIFICATIONS]).await
}

/// Keeps imports from restoring these contacts in any spelling. Takes the locks that imports and
/// sign-ins take.
async fn remember(sql: &mut PgConnection, contacts: &[String]) -> Result<(), sqlx::Error> {
    let mut all = BTreeSet::from_iter(other_spellings(contacts));
    all.extend(contacts.iter().cloned());
    let sorted = Vec::from_iter(all);
    for statement in [
        "select pg_advisory_xact_lock(hashtextextended(address, 0)) from unnest($1::text[]) address",
        "insert into erased_contact select contact_hash(address) from unnest($1::text[]) address on conflict do nothing",
    ] {
        sqlx::query(statement)
            .bind(&sorted)
            .execute(&mut *sql)
            .await?;
    }
    let consents = sqlx::query("delete from consent_change where address = any($1)");
    consents.bind(contacts).execute(sql).await.map(drop)
}

/// Returns those of the contacts that were ever erased.
pub(crate) async fn erased_among(
    sql: &mut PgConnection,
    contacts: &[&str],
) -> Result<BTreeSet<String>, sqlx::Error> {
    let read = sqlx::query_scalar::<_, String>(
        "select address from unnest($1::text[]) as address where exists (select from erased_contact where hash = contact_hash(address))",
    );
    let erased = read.bind(contacts).fetch_all(sql).await?;
    Ok(BTreeSet::from_iter(erased))
}

async fn plan(
    sql: &mut PgConnection,
    id: ShopperId,
    home: &str,
    addresses: &[String],
    services: &[&str],
) -> Result<(), sqlx::Error> {
    let plan = sqlx::query(
        "insert into erasure as before (account_id, service, home, addresses, next_at, due_at)
         select $1, service, $2, $3, case when service = $5 then 'infinity' else now() end, now() from unnest($4::text[]) as service
         on conflict (account_id, service) do update
         set addresses = array(select distinct unnest(before.addresses || excluded.addresses)), requested_at = now(), due_at = now()",
    );
    plan.bind(id.uuid())
        .bind(home)
        .bind(addresses)
        .bind(services)
        .bind(ORDERS_BY_CONTACT)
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
            "update erasure set due_at = now() + interval '1 minute', next_at = greatest(next_at, now() + interval '1 minute')
             where (account_id, service) = (select account_id, service from erasure where coalesce(due_at, next_at) <= now()
                                            order by coalesce(due_at, next_at) limit 1 for update skip locked)
             returning account_id, service, home, addresses, requested_at",
        );
        next.fetch_optional(&self.sql).await
    }

    async fn finish(&self, task: &Task) -> anyhow::Result<()> {
        let done = match task.service.as_str() {
            ORDERS | ORDERS_BY_CONTACT => self.erase_orders(task).await,
            CATALOG => self.erase(&self.others.catalogs, task).await,
            _ => self.erase_messages(task).await.map(|()| true),
        };
        let note = match done {
            Ok(true) => "delete from erasure where account_id = $1 and service = $2 and requested_at = $3",
            // Open orders need their contact until they are closed.
            Ok(false) => {
                "update erasure set due_at = now() + interval '1 hour', next_at = greatest(next_at, now() + interval '1 hour')
                 where account_id = $1 and service = $2 and requested_at = $3"
            }
            Err(error) => anyhow::bail!(error),
        };
        sqlx::query(note)
            .bind(task.account_id)
            .bind(&task.service)
            .bind(task.requested_at)
            .execute(&self.sql)
            .await?;
        Ok(())
    }

    /// Imported orders come last: by then, `orders` keeps imports from restoring the contacts.
    async fn erase_orders(&self, task: &Task) -> Result<bool, String> {
        let orders = &self.others.orders;
        let is_done = if task.service == ORDERS_BY_CONTACT {
            let shopper = ShopperId::new(task.account_id);
            let until = Some(task.requested_at);
            let person = PersonalDataRequest::new(shopper, task.addresses.clone(), until);
            ask(orders, paths::PERSONAL_DATA_ERASURES, &person).await?
        } else {
            self.erase(orders, task).await?
        };
        let imported = HistoryErasure {
            contacts: task.addresses.clone(),
        };
        ask(orders, history::ERASURE_PATH, &imported).await?;
        Ok(is_done)
    }

    async fn erase(&self, service: &Peers, task: &Task) -> Result<bool, String> {
        let home = task.home.parse().map_err(|error| format!("{error}"))?;
        let request = EraseRequest {
            shopper_id: ShopperId::new(task.account_id),
            home,
        };
        ask(service, paths::ERASURES, &request).await
    }

    async fn erase_messages(&self, task: &Task) -> Result<(), String> {
        self.notifications
            .erase(&background_context(), &addresses(&task.addresses))
            .await
            .map_err(|error| error.to_string())
    }
}

/// Returns false if the person has open orders.
async fn ask(service: &Peers, path: &str, request: &impl Serialize) -> Result<bool, String> {
    let response = service.post(&background_context(), path, request).await;
    match response.map_err(|error| error.to_string())?.status() {
        StatusCode::NO_CONTENT => Ok(true),
        StatusCode::ACCEPTED => Ok(false),
        status => Err(format!("{path} returned {status}")),
    }
}
