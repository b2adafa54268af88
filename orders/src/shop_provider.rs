//! Tells each instance whether the shop has a payment provider, so that one without it sells nothing.
//!
//! PostgreSQL has the answer. An instance that starts with a provider records it there, and only an
//! operator's command removes it. So neither a forgotten setting nor the order of starts turns it off.

mod command;
mod record;
mod signs;

use std::time::Duration;

use orders_db::{Connections, DatabaseError};
use orders_payments::{Payments, ShopProvider};
use redis::aio::ConnectionManager;
use storefront_service::{
    Readiness,
    jobs::{Job, Jobs},
};

pub(crate) use self::command::{PaymentProviderArgs, run_command};
use self::signs::Signs;

/// The name of the job, and of its condition in `/readyz`.
const NAME: &str = "payment-provider";

/// All instances know of a new provider after this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The instance is not ready meanwhile.
const MIGRATION_POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone)]
pub(crate) struct Follower {
    sql: Connections,
    payments: Payments,
    signs: Signs,
    /// PostgreSQL has heard of this instance's provider. A later removal stays.
    has_announced: bool,
    has_asked_all_peers: bool,
}

impl Follower {
    pub(crate) fn new(
        sql: Connections,
        payments: Payments,
        redis: ConnectionManager,
        peers: &[String],
    ) -> Self {
        payments.set_shop_provider(&ShopProvider::Unknown);
        Self {
            sql,
            payments,
            signs: Signs::new(redis, peers),
            has_announced: false,
            has_asked_all_peers: false,
        }
    }

    pub(crate) fn start(&self, jobs: &mut Jobs, readiness: &Readiness) {
        readiness.set(NAME, Err("starting".to_owned()));
        jobs.start(
            NAME,
            "this instance may lack the shop's payment provider",
            &(self.clone(), readiness.clone()),
            |(follower, readiness), job| follower.run(readiness, job),
        );
    }

    async fn run(mut self, readiness: Readiness, job: Job) {
        loop {
            let unmet = readiness.unmet();
            let is_migrating = unmet.iter().any(|(name, _)| *name == "database");
            let read = self.read().await;
            let provider = match &read {
                Ok(provider) => provider.clone(),
                Err(error) if error.is_missing_table() && is_migrating => {
                    job.pause(MIGRATION_POLL_INTERVAL).await;
                    continue;
                }
                Err(_) => self.without_database().await,
            };
            self.payments.set_shop_provider(&provider);
            self.signs.keep_copy(&provider).await;
            readiness.set(NAME, Ok(()));
            match self.payments.missing_setting() {
                Some(reason) => job.failed(reason),
                None => drop(job.note(read)),
            }
            job.pause(POLL_INTERVAL).await;
        }
    }

    /// What the instance is configured with, or else what it has learnt.
    fn known(&self) -> ShopProvider {
        match self.payments.are_taken() {
            true => ShopProvider::Named(self.payments.name().to_owned()),
            false => self.payments.shop_provider().borrow().clone(),
        }
    }

    async fn read(&mut self) -> Result<ShopProvider, DatabaseError> {
        if self.payments.are_taken() && !self.has_announced {
            record::switch_on(&self.sql, self.payments.name()).await?;
            self.has_announced = true;
        }
        if let Some(recorded) = record::read(&self.sql).await? {
            return Ok(recorded);
        }
        // The shop has never had a provider, or has not recorded it yet, or PostgreSQL has lost the row.
        let mut provider = self.known();
        if !matches!(provider, ShopProvider::Named(_)) {
            provider = record::of_last_sales(&self.sql).await?;
        }
        if provider == ShopProvider::None && !self.has_asked_all_peers {
            provider = self.signs.of_peers().await;
            self.has_asked_all_peers = provider != ShopProvider::Unknown;
        }
        let ShopProvider::Named(name) = &provider else {
            return Ok(ShopProvider::None);
        };
        record::add_if_missing(&self.sql, name).await?;
        Ok(provider)
    }

    /// Any sign of a provider counts, and only PostgreSQL can overrule it.
    async fn without_database(&self) -> ShopProvider {
        let known = self.known();
        if matches!(known, ShopProvider::Named(_)) {
            return known;
        }
        match tokio::join!(self.signs.copy(), self.signs.of_peers()) {
            (named @ ShopProvider::Named(_), _) | (_, named @ ShopProvider::Named(_)) => named,
            (ShopProvider::None, _) => ShopProvider::None,
            // Redis has no copy.
            (_, ShopProvider::None) if known == ShopProvider::Unknown => {
                self.signs.of_references().await
            }
            _ => known,
        }
    }
}
