//! Admits requests that the cache cannot answer, or refuses them: with 429 if a client sends too
//! many, and with 503 if the edge is overloaded.

mod pseudonym;

use std::{
    net::{IpAddr, Ipv4Addr},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use accounts_api::CLIENT_HEADER;
use axum::{
    body::Body,
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderName, HeaderValue, header};
use http_body_util::BodyExt;
use storefront_edge_server::{Clients, CountedClient, Peer};
use storefront_edge_traffic::{
    limits::{
        Client, ProtectArgs,
        adaptive_limit::{LagLimit, LimitSettings},
        client_limiter::{ClientLimiter, Refusal, Sender},
        concurrency::{CLASSES, Class, ConcurrencyLimit},
        rate_limit::Limit,
    },
    upstream::{Caller, count_remote_calls},
};
use storefront_service::{
    DEADLINE_HEADER, ProblemResponse,
    client_address::{self, Network},
};
use storefront_types::{Problem, ProblemType, Region};

use crate::{
    assistants::Assistants,
    front_end::{FrontEnds, KEY_HEADER},
    session::Sessions,
};
use pseudonym::Pseudonyms;

/// The edge always accepts this many requests at the same time. With fewer, a processor could be
/// idle.
const MIN_PERMITS: usize = 64;

/// One client can have this part of the permits for pages. So an overloaded edge, which has few
/// permits, still has some for others.
const SHARE_OF_CLIENT: usize = 4;

/// Interval between two measurements of the lag.
const LAG_INTERVAL: Duration = Duration::from_millis(5);

/// The interval while nothing is in flight or late. The short one would be most of an idle edge's work.
const IDLE_LAG_INTERVAL: Duration = Duration::from_millis(50);

const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// Marks a request that came with the server key.
#[derive(Clone, Copy)]
struct FromFrontEnd;

#[derive(Clone)]
pub struct AdmissionControl {
    region: HeaderValue,
    proxies: Arc<[Network]>,
    /// True once the log has named an address that looks like a forgotten proxy.
    has_warned: Arc<AtomicBool>,
    /// Only for the edge of a shop.
    shop: Option<(Pseudonyms, Arc<Sessions>)>,
    assistants: Option<Arc<Assistants>>,
    front_ends: Option<Arc<FrontEnds>>,
    connections: Option<Arc<Clients>>,
    client_limiter: Arc<ClientLimiter>,
    uploads: Arc<Clients>,
    /// Requests for pages that are in flight.
    readers: Arc<Clients>,
    created: Instant,
    /// The limit for pages falls while the edge is overloaded.
    pages: Arc<ConcurrencyLimit>,
    /// The limit for carts and checkouts is fixed, because a crowd of shoppers waits instead of
    /// being refused.
    shoppers: Arc<ConcurrencyLimit>,
    settings: LimitSettings,
    /// The limit that each thread has measured. The lowest one applies.
    measured: Arc<Mutex<Vec<usize>>>,
}

impl AdmissionControl {
    pub fn new(region: &Region, args: &ProtectArgs) -> Self {
        let settings = LimitSettings {
            fewest: MIN_PERMITS.min(args.max_requests),
            most: args.max_requests,
            slack: args.max_lag(),
        };
        Self {
            region: HeaderValue::from_str(region.as_str())
                .unwrap_or(HeaderValue::from_static("unknown")),
            proxies: args.trusted_proxies.clone().into(),
            has_warned: Arc::default(),
            shop: None,
            assistants: None,
            front_ends: None,
            connections: None,
            client_limiter: Arc::new(args.client_limiter()),
            uploads: Clients::new(args.trusted_proxies.clone(), args.max_uploads_per_client),
            readers: Clients::new(args.trusted_proxies.clone(), args.max_requests),
            created: Instant::now(),
            pages: Arc::new(ConcurrencyLimit::new(args.max_requests)),
            shoppers: Arc::new(ConcurrencyLimit::new(args.max_requests)),
            settings,
            measured: Arc::default(),
        }
    }

    /// Knows the sessions of a shop, and tells its services whose request it is.
    pub fn of_shop(self, sessions: Arc<Sessions>, assistants: Arc<Assistants>) -> Self {
        Self {
            shop: Some((Pseudonyms::new(sessions.secret()), sessions)),
            assistants: Some(assistants),
            ..self
        }
    }

    /// Lets a caller with the server key name the client.
    #[must_use]
    pub fn with_front_ends(self, front_ends: Arc<FrontEnds>) -> Self {
        Self {
            front_ends: Some(front_ends),
            ..self
        }
    }

    /// Lifts the server's limit of connections for a caller with the server key.
    #[must_use]
    pub fn with_connections(self, connections: Arc<Clients>) -> Self {
        Self {
            connections: Some(connections),
            ..self
        }
    }

    /// No service gets the key.
    fn take_key(&self, request: &mut Request) -> Result<(), Problem> {
        if let Some(front_ends) = &self.front_ends
            && let Some(key) = request.headers_mut().remove(KEY_HEADER)
        {
            front_ends.check_key(key.as_bytes())?;
            request.extensions_mut().insert(FromFrontEnd);
            if let Some(connections) = &self.connections
                && let Some(peer) = request.extensions().get::<Peer>()
            {
                connections.exempt(peer.address.ip());
            }
        }
        Ok(())
    }

    fn sender(&self, client: Client, request: &Request) -> Sender {
        // Only a valid token names a session. Checking a forged one costs less than a new
        // connection does.
        let session = self
            .shop
            .as_ref()
            .and_then(|(_, sessions)| sessions.sent(request.headers()));
        Sender {
            address: client.0,
            session: session.map(|session| session.as_u128()),
            is_new: session.is_none() && Sessions::starts(request.method(), request.uri().path()),
        }
    }

    fn client(&self, request: &Request) -> IpAddr {
        let peer = request
            .extensions()
            .get::<Peer>()
            .map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |peer| peer.address.ip());
        if request.extensions().get::<FromFrontEnd>().is_some() {
            // The front end may itself reach the edge through the shop's proxies.
            let caller = client_address::client(peer, request.headers(), &self.proxies);
            let mut trusted = self.proxies.to_vec();
            trusted.extend(caller.to_string().parse::<Network>().ok());
            return client_address::client(peer, request.headers(), &trusted);
        }
        if request.headers().contains_key("x-forwarded-for")
            && client_address::is_internal(peer)
            && !client_address::is_trusted(peer, &self.proxies)
            && !self.has_warned.swap(true, Ordering::Relaxed)
        {
            tracing::warn!(
                %peer,
                "an internal address sends X-Forwarded-For, and is not among --trusted-proxies; if it is a proxy, all its shoppers share one limit"
            );
        }
        client_address::client(peer, request.headers(), &self.proxies)
    }

    /// Counts a request with a body until the body has ended and the returned value is dropped.
    /// Refuses it if there are too many.
    pub fn count_upload(
        &self,
        request: &mut Request,
    ) -> Result<Option<Arc<CountedClient>>, Response> {
        if http_body::Body::is_end_stream(request.body()) {
            return Ok(None);
        }
        let Some(counted) = self.uploads.count(self.client(request)).map(Arc::new) else {
            metrics::counter!("edge_rate_limited_total", "class" => "upload").increment(1);
            let detail = "Your address sends too many uploads at the same time. Repeat the request when one of them has ended.";
            let problem = Problem::new(ProblemType::TooManyRequests).detail(detail);
            // The rest of the body is still on the connection, so the client would lose its next
            // request there.
            return Err(([(header::CONNECTION, "close")], ProblemResponse(problem)).into_response());
        };
        // An origin can respond before it has the whole body.
        let until_sent = counted.clone();
        let hold = move |frame| {
            let _ = &until_sent;
            frame
        };
        *request.body_mut() = Body::new(std::mem::take(request.body_mut()).map_frame(hold));
        Ok(Some(counted))
    }

    fn too_many_requests(&self, class: Class, refusal: Refusal) -> Response {
        let Refusal {
            limit,
            name,
            retry_in,
        } = refusal;
        metrics::counter!("edge_rate_limited_total", "class" => class.name()).increment(1);
        let seconds = retry_in.as_nanos().div_ceil(1_000_000_000);
        let detail = format!(
            "Repeat the request after {seconds} s. The header RateLimit-Policy names the limit."
        );
        let mut response =
            ProblemResponse(Problem::new(ProblemType::TooManyRequests).detail(detail))
                .into_response();
        response.headers_mut().insert(
            header::RETRY_AFTER,
            HeaderValue::from(u64::try_from(seconds).unwrap_or(u64::MAX)),
        );
        add_limit(&mut response, (name, limit), 0, seconds);
        response
    }

    fn overloaded(class: Class) -> Response {
        metrics::counter!("edge_shed_total", "class" => class.name()).increment(1);
        let detail = "This site has too many requests right now. Repeat the request in a second.";
        ProblemResponse(Problem::new(ProblemType::Unavailable).detail(detail)).into_response()
    }

    /// Passes the request to `next`, or refuses it.
    pub async fn run<F>(
        &self,
        class: Class,
        mut request: Request,
        next: impl FnOnce(Request) -> F,
    ) -> Response
    where
        F: Future<Output = Response>,
    {
        let permits = if class == Class::Browse {
            &self.pages
        } else {
            &self.shoppers
        };
        let Some(_permit) = permits.enter(class) else {
            return Self::overloaded(class);
        };
        if let Err(problem) = self.take_key(&mut request) {
            return ProblemResponse(problem).into_response();
        }
        let address = self.client(&request);
        let assistants = self.assistants.as_ref();
        let platform = assistants.and_then(|known| known.sender_of(request.headers()));
        let client = Client(platform.unwrap_or_else(|| client_address::number(address)));
        let remaining = match self.client_limiter.admit(
            self.sender(client, &request),
            class,
            self.created.elapsed(),
        ) {
            Ok(remaining) => remaining,
            Err(refusal) => return self.too_many_requests(class, refusal),
        };
        // Without a limit for clients, they may all have the address of one proxy.
        let is_shared = class == Class::Browse && remaining.is_some();
        let share = permits.limit().max(MIN_PERMITS) / SHARE_OF_CLIENT;
        let reader = is_shared.then(|| self.readers.count_up_to(address, share));
        if let Some(None) = reader {
            return Self::overloaded(class);
        }
        request.extensions_mut().insert(client);
        let mut response = next(request).await;
        if let Some(remaining) = remaining.filter(|_| class != Class::Browse) {
            let limit = self.client_limiter.limit(class);
            add_limit(&mut response, (class.name(), limit), remaining, 1);
        }
        response
    }
}

/// Adds `RateLimit` and `RateLimit-Policy` (draft-ietf-httpapi-ratelimit-headers-10).
fn add_limit(response: &mut Response, policy: (&str, Limit), remaining: u32, reset_s: u128) {
    let (name, limit) = policy;
    // The window is the time in which an empty bucket becomes full.
    let window_s = limit.burst.div_ceil(limit.per_second.max(1));
    let policy = format!("\"{name}\";q={};w={window_s}", limit.burst);
    let state = format!("\"{name}\";r={remaining};t={reset_s}");
    for (name, value) in [(RATE_LIMIT_POLICY, policy), (RATE_LIMIT, state)] {
        if let Ok(value) = HeaderValue::try_from(value) {
            response.headers_mut().insert(name, value);
        }
    }
}

/// Admits or refuses a request of a shopper, and tells the services whose request it is. Adds the
/// region of the edge to every response.
pub async fn admit(
    State(control): State<Arc<AdmissionControl>>,
    mut request: Request,
    next: Next,
) -> Response {
    // A client could otherwise set a short deadline, and the service would then fail for others who
    // wait for the same response.
    request.headers_mut().remove(DEADLINE_HEADER);
    let class = Class::of_request(request.method(), request.uri().path());
    let named = |mut request: Request| {
        // Only the edge may set it.
        request.headers_mut().remove(CLIENT_HEADER);
        let client = request.extensions().get::<Client>().copied();
        if let (Some((names, _)), Some(client)) = (&control.shop, client) {
            let name = names.of(client.0);
            request.headers_mut().insert(CLIENT_HEADER, name);
        }
        Caller::run_as(client, next.run(request))
    };
    let (mut response, calls) = count_remote_calls(control.run(class, request, named)).await;
    let headers = response.headers_mut();
    if calls > 0
        && let Ok(timing) = HeaderValue::try_from(format!("remote-calls;desc={calls}"))
    {
        headers.append("server-timing", timing);
    }
    headers.insert("x-edge-region", control.region.clone());
    headers.insert(
        header::X_CONTENT_TYPE_OPTIONS,
        HeaderValue::from_static("nosniff"),
    );
    response
}

/// Measures how late the timers of a runtime fire, and adapts the limit for pages. Run this once on
/// each thread that serves requests. Never ends.
///
/// A late timer means that tasks are ready to run, and wait for a processor or for their turn.
pub async fn measure_lag(control: AdmissionControl) {
    let mut lag_limit = LagLimit::new(control.settings);
    let measured = || {
        control
            .measured
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    };
    let thread = {
        let mut all = measured();
        all.push(control.settings.most);
        all.len() - 1
    };
    let mut interval = LAG_INTERVAL;
    loop {
        let began = Instant::now();
        tokio::time::sleep(interval).await;
        let lag = began.elapsed().saturating_sub(interval);
        let pages = control.pages.counts();
        let own = lag_limit.record(control.created.elapsed(), lag, pages.iter().sum());
        let limit = {
            let mut all = measured();
            all[thread] = own;
            all.iter().copied().min().unwrap_or(own)
        };
        if limit != control.pages.limit() {
            control.pages.set_limit(limit);
            metrics::gauge!("edge_places").set(limit as f64);
        }
        let shoppers = control.shoppers.counts();
        let is_idle = lag < LAG_INTERVAL && pages.iter().chain(&shoppers).all(|count| *count == 0);
        interval = if is_idle {
            IDLE_LAG_INTERVAL
        } else {
            LAG_INTERVAL
        };
        for class in CLASSES {
            let running = pages[class as usize] + shoppers[class as usize];
            metrics::gauge!("edge_requests_under_way", "class" => class.name()).set(running as f64);
        }
    }
}
