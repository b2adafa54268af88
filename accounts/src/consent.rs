//! `wants_news` reads and writes the newsletter's list, which `notifications` keeps.
//!
//! A change waits in `consent_change` until the list has it. `account.wants_news` is the list's last
//! known answer, for the time in which `notifications` is down.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use accounts_api::Profile;
use anyhow::{Context, ensure};
use bytes::Bytes;
use notifications_api::{ConsentChange, ConsentSource, MAX_CONSENTS, paths};
use serde::Serialize;
use serde_json::json;
use sqlx::PgConnection;
use storefront_failover::Peers;
use storefront_service::{
    background_context,
    database::Pool,
    jobs::{Job, note_work},
};
use storefront_types::CallContext;
use time::OffsetDateTime;
use tokio::sync::Notify;
use uuid::Uuid;

/// For each instance of `notifications`. A sign-in waits for it.
const TIMEOUT: Duration = Duration::from_secs(1);

/// For the changes of other instances. Those of this one wake the job.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Queues the consents of a customer file: e-mail addresses with yes or no. Of duplicates, the last
/// one counts. Call [`Consents::wake`] after the commit.
pub(crate) async fn queue_imported(
    sql: &mut PgConnection,
    consents: &[(&str, bool)],
) -> Result<(), sqlx::Error> {
    let last = BTreeMap::from_iter(consents.iter().copied());
    let (addresses, answers): (Vec<&str>, Vec<bool>) = last.into_iter().unzip();
    let queue = sqlx::query(
        "insert into consent_change (address, source, is_given)
         select address, 'import', is_given from unnest($1::text[], $2::boolean[]) as imported (address, is_given)
         where address like '%@%' and not exists (select from erased_contact where hash = contact_hash(address))
         on conflict (address, source) do update set is_given = excluded.is_given, at = excluded.at",
    );
    queue
        .bind(addresses)
        .bind(answers)
        .execute(sql)
        .await
        .map(drop)
}

#[derive(sqlx::FromRow)]
struct Queued {
    address: String,
    source: String,
    is_given: bool,
    at: OffsetDateTime,
    /// `None` if no account has the address any more.
    language: Option<String>,
}

impl Queued {
    /// `None` for the yes of an address that was removed or erased since.
    fn change(&self) -> Option<ConsentChange> {
        if self.is_given && self.language.is_none() {
            return None;
        }
        Some(ConsentChange::new(
            self.address.clone(),
            self.language.clone().unwrap_or_default(),
            ConsentSource::parse(&self.source)?,
            self.is_given,
            self.at,
        ))
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Consents {
    sql: Pool,
    notifications: Peers,
    queued: Arc<Notify>,
}

impl Consents {
    pub(crate) fn new(sql: Pool, notifications: &[String]) -> Self {
        Self {
            sql,
            notifications: Peers::new(notifications, TIMEOUT),
            queued: Arc::default(),
        }
    }

    pub(crate) fn wake(&self) {
        self.queued.notify_one();
    }

    /// Sets `wants_news` to what the list says. Without an answer, the last known one stays.
    pub(crate) async fn refresh(&self, context: &CallContext, profiles: &mut [Profile]) {
        let emails = Vec::from_iter(profiles.iter().filter_map(|one| one.email.clone()));
        if emails.is_empty() {
            return;
        }
        match self.exchange(context, emails).await {
            Ok(answers) => {
                for profile in profiles {
                    if let Some(answer) = answers.get(&profile.id.uuid()) {
                        profile.wants_news = *answer;
                    }
                }
            }
            Err(error) => {
                tracing::info!(%error, "a profile has the last known consent");
                self.wake();
            }
        }
    }

    /// Never returns.
    pub(crate) async fn run(self, job: Job) {
        loop {
            match job.note(self.pass().await) {
                Some(true) => {}
                Some(false) => job.pause_until(POLL_INTERVAL, self.queued.notified()).await,
                None => job.pause(RETRY_INTERVAL).await,
            }
        }
    }

    /// Returns whether there was work.
    async fn pass(&self) -> anyhow::Result<bool> {
        let next = sqlx::query_scalar::<_, String>("select address from consent_change limit $1");
        let emails = next.bind(MAX_CONSENTS as i64).fetch_all(&self.sql).await?;
        if emails.is_empty() {
            return Ok(false);
        }
        note_work();
        self.exchange(&background_context(), emails).await?;
        Ok(true)
    }

    /// Delivers the changes of these addresses and of their accounts. Returns for each account whether
    /// the list then has one of its addresses.
    async fn exchange(
        &self,
        context: &CallContext,
        mut emails: Vec<String>,
    ) -> anyhow::Result<BTreeMap<Uuid, bool>> {
        let read = sqlx::query_as::<_, (String, Uuid, bool)>(
            "select address, id, wants_news from contact join account on id = account_id
             where id in (select account_id from contact where address = any($1)) and address like '%@%'",
        );
        let known = read.bind(&emails).fetch_all(&self.sql).await?;
        let addresses = Vec::from_iter(known.iter().map(|(address, ..)| address.clone()));
        emails.extend_from_slice(&addresses);
        self.deliver(context, &emails).await?;

        let mut subscribed = BTreeSet::new();
        for batch in addresses.chunks(MAX_CONSENTS) {
            let body = self.post(context, paths::SUBSCRIBED, &batch).await?;
            subscribed.extend(serde_json::from_slice::<Vec<String>>(&body)?);
        }
        let mut answers: BTreeMap<Uuid, bool> = BTreeMap::new();
        for (address, account, _) in &known {
            *answers.entry(*account).or_default() |= subscribed.contains(address);
        }
        let outdated = known.iter().filter(|(_, id, copy)| answers[id] != *copy);
        let (ids, copies): (Vec<Uuid>, Vec<bool>) =
            outdated.map(|(_, id, copy)| (*id, !*copy)).unzip();
        if !ids.is_empty() {
            // An import may hold some of the rows, and lock them in another order.
            let copy = sqlx::query(
                "update account set wants_news = answer, news_copied_at = clock_timestamp()
                 from unnest($1::uuid[], $2::boolean[]) as listed (account_id, answer)
                 where id = account_id and id in (select id from account where id = any($1) for no key update skip locked)",
            );
            copy.bind(ids).bind(copies).execute(&self.sql).await?;
        }
        Ok(answers)
    }

    async fn deliver(&self, context: &CallContext, emails: &[String]) -> anyhow::Result<()> {
        let read = sqlx::query_as::<_, Queued>(
            "select address, source, is_given, at, language
             from consent_change left join contact using (address) left join account on id = account_id
             where address = any($1) order by at",
        );
        let queued = read.bind(emails).fetch_all(&self.sql).await?;
        for batch in queued.chunks(MAX_CONSENTS) {
            let changes = Vec::from_iter(batch.iter().filter_map(Queued::change));
            self.post(context, paths::CONSENTS, &changes).await?;
            // A newer change has another time, and stays.
            let done = sqlx::query(
                "delete from consent_change where (address, source) in (
                     select address, source from consent_change
                     where (address, source, at) in (select * from unnest($1::text[], $2::text[], $3::timestamptz[]))
                     for update skip locked)",
            );
            let addresses = Vec::from_iter(batch.iter().map(|one| one.address.as_str()));
            let sources = Vec::from_iter(batch.iter().map(|one| one.source.as_str()));
            let times = Vec::from_iter(batch.iter().map(|one| one.at));
            let done = done.bind(addresses).bind(sources).bind(times);
            done.execute(&self.sql).await?;
        }
        Ok(())
    }

    async fn post(
        &self,
        context: &CallContext,
        path: &str,
        items: &impl Serialize,
    ) -> anyhow::Result<Bytes> {
        let body = json!({"items": items});
        let response = self.notifications.post(context, path, &body).await;
        let response = response.context("`notifications` does not answer")?;
        let status = response.status();
        ensure!(status.is_success(), "`notifications` returned {status}");
        Ok(response.into_body())
    }
}
