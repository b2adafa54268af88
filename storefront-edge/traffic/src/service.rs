//! Instances of a service that can replace each other.
//!
//! Most requests need several round trips to PostgreSQL. They go to the instance beside it, so that
//! they cross the distance between regions only once.

use std::time::Duration;

use accounts_api::paths as account_paths;
use bytes::Bytes;
use http::{HeaderMap, Method};
use storefront_tls::keep_resolved;
use storefront_types::{CallContext, Problem, ProblemType};

use crate::upstream::{Answer, Repeat, Upstream, UpstreamError};

/// Longest wait for a response, before another instance gets the request.
const TIMEOUT: Duration = Duration::from_secs(4);

/// No other instance may repeat a change, so an early end helps nobody. The first sign-in is a
/// dozen statements, and each takes up to 0.5 s on another continent than PostgreSQL's.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(10);

pub struct Service {
    upstream: Upstream,
    /// `host:port`, the region's own first.
    addresses: Vec<String>,
    /// The same addresses, with the first guess of those beside the primary first.
    by_database: Vec<String>,
    /// Tells the shopper what to do while no instance responds.
    advice: &'static str,
}

/// Passkeys belong to a domain, and each region can have its own.
const WITH_PASSKEY: [&str; 4] = [
    account_paths::PASSKEY_START,
    account_paths::PASSKEY_FINISH,
    account_paths::ADD_PASSKEY_START,
    account_paths::ADD_PASSKEY_FINISH,
];

/// A provider leads the browser back to the domain. An instance that reports its own also finishes
/// the sign-ins that others began.
fn needs_domain(path: &str) -> bool {
    WITH_PASSKEY.contains(&path) || path.starts_with(account_paths::PROVIDERS)
}

/// These requests need at most one query.
fn stays_in_region(path: &str) -> bool {
    let simple = [
        account_paths::PUSH_KEY,
        account_paths::ENDED_SESSIONS,
        account_paths::PROVIDERS,
        catalog_api::paths::PRODUCTS,
        catalog_api::paths::GOODS,
        notifications_api::paths::CHANNELS,
    ];
    simple.contains(&path)
}

impl Service {
    pub fn new(upstream: Upstream, addresses: Vec<String>, advice: &'static str) -> Self {
        keep_resolved(&addresses);
        Self {
            upstream,
            by_database: addresses.clone(),
            addresses,
            advice,
        }
    }

    /// Returns whether all instances have failed their last requests or probes.
    pub fn is_down(&self) -> bool {
        let looks_bad = |address: &String| self.upstream.health(address).looks_bad();
        !self.addresses.is_empty() && self.addresses.iter().all(looks_bad)
    }

    /// Takes the addresses of any services that run in the region of PostgreSQL.
    pub fn with_database_at(mut self, addresses: &[String]) -> Self {
        self.by_database
            .sort_by_key(|address| !addresses.contains(address));
        self
    }

    fn addresses_for(&self, target: &str) -> Vec<&str> {
        let path = target.split_once('?').map_or(target, |(path, _)| path);
        if stays_in_region(path) || (needs_domain(path) && !self.has_one_domain()) {
            return self.addresses.iter().map(String::as_str).collect();
        }
        let guess = self.by_database.iter().map(String::as_str);
        self.upstream.beside_primary(guess.collect())
    }

    /// Returns whether this request goes to another region.
    pub fn is_remote(&self, target: &str) -> bool {
        let first = self.addresses_for(target).into_iter().next();
        first.is_some_and(|address| self.upstream.is_remote(&self.upstream.health(address)))
    }

    /// What the region's own instance reports.
    pub fn shop_port(&self) -> Option<u16> {
        self.upstream
            .health(self.addresses.first()?)
            .report()?
            .shop_port
    }

    fn has_one_domain(&self) -> bool {
        let domain = |address: &String| {
            self.upstream
                .health(address)
                .report()?
                .passkey_domain
                .clone()
        };
        let mut domains = self.addresses.iter().map(domain);
        let own = domains.next().flatten();
        own.is_some() && domains.all(|other| other == own)
    }

    /// Sends a request to the first instance that answers.
    pub async fn ask(
        &self,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        let timeout = match target.0.is_safe() {
            true => TIMEOUT,
            false => CHANGE_TIMEOUT,
        };
        self.ask_within(timeout, context, target, headers, body)
            .await
    }

    pub async fn ask_within(
        &self,
        timeout: Duration,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        let addresses = self.addresses_for(target.1);
        // All instances use the same database, so another one would send the same error.
        let only_reads = target.0.is_safe()
            || [catalog_api::paths::GOODS, account_paths::IMPORTED_ORDERS].contains(&target.1);
        let repeat = if only_reads {
            Repeat::IfUnanswered
        } else {
            Repeat::IfUnsent
        };
        let ask = |instance| {
            self.upstream.call(
                context,
                instance,
                target.clone(),
                headers,
                body.clone(),
                timeout,
            )
        };
        let answer = self.upstream.first_answer(&addresses, repeat, ask).await;
        answer.map_err(|error| match error {
            UpstreamError::NoAnswer { .. } if repeat == Repeat::IfUnsent => {
                tracing::warn!(%error, "the outcome of a change is unknown");
                Problem::new(ProblemType::UpstreamTimeout)
                    .detail("Look at the result before you repeat the request.")
            }
            _ => Problem::new(ProblemType::Unavailable).detail(self.advice),
        })
    }
}
