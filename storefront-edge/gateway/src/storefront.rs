//! The services behind the edge, and requests to `orders` in the shopper's home region.

use std::{
    pin::pin,
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, Method};
use orders_api::{ASKED_AT_HEADER, paths};
use storefront_edge_server::PublicCertificate;
use storefront_edge_traffic::{
    attempt_limiter::AttemptLimiter,
    region_address::RegionAddress,
    service::Service,
    upstream::{Answer, Repeat, Target, Upstream, UpstreamError},
    waiting_room::WaitingRoom,
};
use storefront_types::{CallContext, Problem, ProblemType, Region};
use tokio_util::task::TaskTracker;

use crate::{
    accounts::Accounts, assistants::Assistants, front_end::FrontEnds, origin::Catalog,
    session::Sessions, stock::LiveStock, visits::Visits,
};

/// Longest wait for carts, accounts and history.
const ORDERS_TIMEOUT: Duration = Duration::from_secs(4);

/// A quote hook may take 5 s.
const QUOTE_TIMEOUT: Duration = Duration::from_secs(6);

pub struct Storefront {
    pub region: Region,
    pub upstream: Upstream,
    pub catalog: Catalog,
    pub orders: Vec<RegionAddress>,
    pub database_region: Option<Region>,
    pub sessions: Arc<Sessions>,
    pub accounts: Arc<Accounts>,
    pub assistants: Arc<Assistants>,
    pub front_ends: Arc<FrontEnds>,
    pub attempt_limiter: Arc<AttemptLimiter>,
    pub notifications: Service,
    /// The catalogs, for requests that the cache must not see: reviews and recommendations for one
    /// shopper.
    pub personal_catalog: Service,
    /// Running checkouts. They continue when their clients disconnect.
    pub work: TaskTracker,
    pub waiting_room: Arc<WaitingRoom>,
    pub stock: Arc<LiveStock>,
    pub visits: Visits,
    /// `None` if this edge serves no HTTPS.
    pub certificate: Option<PublicCertificate>,
}

impl Storefront {
    /// Like [`Catalog::fetch`], for a response whose stock the edge shows.
    pub async fn fetch_goods(&self, context: &CallContext, path: &str) -> Result<Answer, Problem> {
        let mut answer = self.catalog.fetch(context, path, &HeaderMap::new()).await?;
        if let Some(body) = self.stock.without_inherited(&answer, Instant::now()) {
            answer.body = body;
        }
        Ok(answer)
    }

    /// Instances of `orders`, with the region of the shopper's cart first, unless it cannot sell.
    pub(crate) fn orders_for(&self, headers: &HeaderMap) -> Vec<&str> {
        let session = self.sessions.of(headers);
        let home = session.as_ref().map_or(&self.region, |claims| &claims.home);
        let nearest = self
            .upstream
            .nearest_to_cart(home.as_str(), self.orders_in(home));
        self.upstream.selling_first(nearest)
    }

    /// Instances of `orders`, with the region of PostgreSQL's primary first.
    pub(crate) fn orders_beside_database(&self) -> Vec<&str> {
        let guess = self.database_region.as_ref().unwrap_or(&self.region);
        self.upstream.beside_primary(self.orders_in(guess))
    }

    /// Instances of `orders`, sorted by preference: those of `first`, then this region, then the
    /// others.
    fn orders_in(&self, first: &Region) -> Vec<&str> {
        let mut all: Vec<&RegionAddress> = self.orders.iter().collect();
        all.sort_by_key(|at| (at.region != *first, at.region != self.region));
        all.into_iter().map(|at| at.address.as_str()).collect()
    }

    /// Sends a shopper's request to `orders`.
    pub async fn ask_orders(
        &self,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        // Nobody could buy these units here, and no other region could read them.
        if [paths::CART_ADD, paths::FILL_CART, paths::OPEN_PAYMENT_LINK].contains(&target.1)
            && self.upstream.is_isolated(&self.region, &self.orders)
        {
            let detail = "This region can sell nothing now. Use another region, or try again in a few seconds.";
            return Err(Problem::new(ProblemType::Unavailable).detail(detail));
        }
        let asked = (&target.0.clone(), target.1);
        let added = (target.1 == paths::CART_ADD).then(|| body.clone());
        let answer = pin!(self.ask_any_orders(context, target, headers, body));
        let answer = self.attempt_limiter.limit(asked, headers, answer).await?;
        if let Some(added) = added.filter(|_| answer.status.is_success()) {
            self.visits.added(&added, &answer.body);
        }
        Ok(answer)
    }

    /// Tells an instance when the request arrived. So one that waits there, such as in a paused process,
    /// loses against the shopper's later ones.
    pub(crate) fn with_asked_at(
        &self,
        headers: &HeaderMap,
        target: Target<'_>,
        asked_at: Instant,
    ) -> HeaderMap {
        let mut headers = headers.clone();
        match self.upstream.health(target.instance).clock_ms_at(asked_at) {
            Some(ms) => headers.insert(ASKED_AT_HEADER, ms.into()),
            None => headers.remove(ASKED_AT_HEADER),
        };
        headers
    }

    /// Asks another region only if the preferred one does not answer.
    async fn ask_any_orders(
        &self,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        let instances = match (is_about_placed_orders(target.1), &self.database_region) {
            // A webhook needs PostgreSQL and no cart, and may have to confirm a hold.
            _ if target.1.starts_with(paths::PAYMENT_WEBHOOKS) => {
                self.upstream.selling_first(self.orders_beside_database())
            }
            (true, Some(_)) => self.orders_beside_database(),
            (true, None) => self.upstream.beside_primary(self.orders_for(headers)),
            (false, _) => self.orders_for(headers),
        };
        let repeat = match target.1 {
            // A second quote only replaces the first.
            paths::QUOTE => Repeat::IfUnanswered,
            _ => Repeat::of(&target.0),
        };
        let timeout = match target.1 {
            paths::QUOTE | paths::ESTIMATE => QUOTE_TIMEOUT,
            _ => ORDERS_TIMEOUT,
        };
        let asked_at = Instant::now();
        let ask = |instance| {
            let headers = self.with_asked_at(headers, instance, asked_at);
            let target = target.clone();
            let body = body.clone();
            async move {
                self.upstream
                    .call(context, instance, target, &headers, body, timeout)
                    .await
            }
        };
        let answer = self.upstream.first_answer(&instances, repeat, ask).await;
        answer.map_err(|error| match error {
            UpstreamError::NoAnswer { .. } if repeat == Repeat::IfUnsent => {
                tracing::warn!(%error, "the outcome of a change is unknown");
                let detail = "The change may have been made. Look at the result before you repeat the request.";
                Problem::new(ProblemType::UpstreamTimeout).detail(detail)
            }
            _ => {
                let detail = "No region can take this request right now. Repeat it in a second.";
                Problem::new(ProblemType::Unavailable).detail(detail)
            }
        })
    }
}

/// These requests need no cart, but up to twenty round trips to PostgreSQL. From another continent,
/// they would pass every timeout, while the request itself crosses the distance only once.
fn is_about_placed_orders(path: &str) -> bool {
    let path = path.strip_prefix("/internal").unwrap_or(path);
    path.starts_with(paths::ORDERS) && !path.starts_with(paths::CHECKOUT)
}
