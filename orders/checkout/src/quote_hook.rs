//! Calls the merchant's service for tax and shipping rates: signed, once, and within its timeout.

use std::{
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};

use http::StatusCode;
use orders_pricing::{Cart, Rates};
use orders_settings::{CurrentSettings, HookEndpoint, OnFailure};
use storefront_failover::{BreakerSettings, Health, Outcome, ShopProblem};
use storefront_webhook::{Payload, WebhookClient};
use time::OffsetDateTime;
use tokio::{
    sync::Semaphore,
    task::JoinHandle,
    time::{Instant, timeout},
};
use uuid::Uuid;

/// 50 lines and 50 methods need less than a third of it.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;

/// Of one instance: 400 quotes per second, if the hook takes 300 ms. Further calls fail at once,
/// because waiting quotes would use up the edges' permits for carts.
const MAX_CONCURRENT_CALLS: usize = 128;

/// Longer than any timeout of a hook, which therefore ends each call.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(15);

/// The list of problems has a failure for this time, unless a later call succeeds.
const PROBLEM_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// A page repeats an abandoned quote after one round trip between regions.
const ABANDONED_LIFETIME: Duration = Duration::from_secs(5);

const CALLS: &str = "orders_quote_hook_calls_total";

/// The hook failed, and the merchant wants no quote without it.
pub(crate) struct HookFailed;

/// Cheap to clone. The default one never has a hook.
#[derive(Clone)]
pub struct QuoteHook(Arc<Shared>);

struct Shared {
    settings: Option<CurrentSettings>,
    allows_private: bool,
    /// Loads the system's certificates, which a shop without a hook may lack.
    client: OnceLock<Result<WebhookClient, String>>,
    permits: Semaphore,
    target: Mutex<Option<Arc<Target>>>,
}

/// What the calls to one URL have shown.
struct Target {
    url: String,
    health: Health,
    failure: Mutex<Option<(Instant, String)>>,
    /// At most [`MAX_CONCURRENT_CALLS`], the oldest first.
    abandoned: Mutex<Vec<Abandoned>>,
}

type Exchange = JoinHandle<Result<Vec<u8>, Failure>>;

/// A call whose quote was cancelled, as the follow-up of a batch is after half a second. The next
/// quote with this body continues it, and so waits for only one timeout.
struct Abandoned {
    body: String,
    at: Instant,
    exchange: Exchange,
}

impl Target {
    fn take_abandoned(&self, body: &str) -> Option<Exchange> {
        let mut abandoned = lock(&self.abandoned);
        abandoned.retain(|call| call.at.elapsed() < ABANDONED_LIFETIME);
        let position = abandoned.iter().position(|call| call.body == body)?;
        Some(abandoned.remove(position).exchange)
    }
}

/// Abandons the call that it has when it is dropped.
struct Waiting<'a> {
    target: &'a Target,
    body: &'a str,
    exchange: Option<Exchange>,
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        let Some(exchange) = self.exchange.take() else {
            return;
        };
        let mut abandoned = lock(&self.target.abandoned);
        if abandoned.len() >= MAX_CONCURRENT_CALLS {
            abandoned.remove(0);
        }
        abandoned.push(Abandoned {
            body: self.body.to_owned(),
            at: Instant::now(),
            exchange,
        });
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Default for QuoteHook {
    fn default() -> Self {
        Self::of(None, false)
    }
}

impl QuoteHook {
    pub fn new(settings: CurrentSettings, allows_private: bool) -> Self {
        // Otherwise, the alert would miss the first failure.
        for outcome in ["ok", "fallback", "refused"] {
            metrics::counter!(CALLS, "outcome" => outcome).increment(0);
        }
        Self::of(Some(settings), allows_private)
    }

    fn of(settings: Option<CurrentSettings>, allows_private: bool) -> Self {
        Self(Arc::new(Shared {
            settings,
            allows_private,
            client: OnceLock::new(),
            permits: Semaphore::new(MAX_CONCURRENT_CALLS),
            target: Mutex::new(None),
        }))
    }

    pub fn is_on(&self) -> bool {
        self.endpoint().is_some()
    }

    pub(crate) fn endpoint(&self) -> Option<Arc<HookEndpoint>> {
        self.0.settings.as_ref()?.hook()
    }

    /// It stops no sales, because another region would find the same hook.
    pub fn problem(&self) -> Option<ShopProblem> {
        let endpoint = self.endpoint()?;
        let target = self.target(&endpoint.url);
        let (at, reason) = lock(&target.failure).clone()?;
        let effect = match endpoint.on_failure {
            OnFailure::Fallback => "quotes use the shop's own tax and shipping rates",
            OnFailure::Refuse => "shoppers get no quote, and cannot buy without one",
        };
        let detail = format!("the quote hook failed: {reason}");
        (at.elapsed() < PROBLEM_LIFETIME)
            .then(|| ShopProblem::new("quote_hook", effect, detail, "quote-hook"))
    }

    /// A new URL begins without the failures of the old one.
    fn target(&self, url: &str) -> Arc<Target> {
        let mut target = lock(&self.0.target);
        target.take_if(|known| known.url != url);
        let new = || {
            Arc::new(Target {
                url: url.to_owned(),
                health: Health::new(BreakerSettings::default()),
                failure: Mutex::new(None),
                abandoned: Mutex::new(Vec::new()),
            })
        };
        target.get_or_insert_with(new).clone()
    }

    /// Returns the rates for a cart, or `None` if the shop's tables take their place.
    pub(crate) async fn call(
        &self,
        endpoint: &Arc<HookEndpoint>,
        body: &str,
        cart: &Cart,
    ) -> Result<Option<Rates>, HookFailed> {
        let target = self.target(&endpoint.url);
        let rates = self.response(endpoint, &target, body).await;
        let rates = rates.and_then(|response| {
            Rates::parse(&response, cart)
                .map_err(|why| Failure::Because(format!("invalid response: {why}")))
        });
        let mut last = lock(&target.failure);
        let failure = match rates {
            Ok(rates) => {
                if last.take().is_some() {
                    tracing::info!("the quote hook works again");
                }
                metrics::counter!(CALLS, "outcome" => "ok").increment(1);
                return Ok(Some(rates));
            }
            Err(failure) => failure,
        };
        if let Failure::Because(reason) = failure {
            if last.as_ref().is_none_or(|(_, known)| *known != reason) {
                tracing::warn!(%reason, "the quote hook fails");
            }
            *last = Some((Instant::now(), reason));
        }
        let (outcome, result) = match endpoint.on_failure {
            OnFailure::Fallback => ("fallback", Ok(None)),
            OnFailure::Refuse => ("refused", Err(HookFailed)),
        };
        metrics::counter!(CALLS, "outcome" => outcome).increment(1);
        result
    }

    async fn response(
        &self,
        endpoint: &Arc<HookEndpoint>,
        target: &Arc<Target>,
        body: &str,
    ) -> Result<Vec<u8>, Failure> {
        let exchange = target.take_abandoned(body).unwrap_or_else(|| {
            let hook = self.clone();
            let endpoint = Arc::clone(endpoint);
            let target = Arc::clone(target);
            let body = body.to_owned();
            tokio::spawn(async move { hook.exchange(&endpoint, &target.health, &body).await })
        });
        let mut waiting = Waiting {
            target,
            body,
            exchange: None,
        };
        let response = waiting.exchange.insert(exchange).await;
        drop(waiting.exchange.take());
        response.unwrap_or_else(|error| Err(Failure::Because(error.to_string())))
    }

    async fn exchange(
        &self,
        endpoint: &HookEndpoint,
        health: &Health,
        body: &str,
    ) -> Result<Vec<u8>, Failure> {
        let client = self.0.client.get_or_init(|| {
            WebhookClient::new(CLIENT_TIMEOUT, self.0.allows_private)
                .map_err(|error| error.to_string())
        });
        let client = client.clone().map_err(Failure::Because)?;
        let attempt = health.begin(false).ok_or(Failure::BreakerOpen)?;
        let Ok(_permit) = self.0.permits.try_acquire() else {
            let reason = format!("{MAX_CONCURRENT_CALLS} calls were running");
            return Err(Failure::Because(reason));
        };
        let now_s = OffsetDateTime::now_utc().unix_timestamp();
        let old_secret = endpoint
            .old_secret
            .as_ref()
            .filter(|(_, until)| now_s < *until);
        let id = Uuid::now_v7().to_string();
        let payload = Payload {
            id: &id,
            content_type: "application/json",
            body,
            secret: &endpoint.secret,
            old_secret: old_secret.map(|(secret, _)| secret.as_slice()),
        };
        let sent = client.send(&endpoint.url, payload, MAX_RESPONSE_BYTES + 1);
        let sent = timeout(endpoint.timeout, sent).await;
        // One shopper's odd address must not switch the hook off for the others, and many hooks answer
        // it with 500 or 502.
        let is_up = matches!(&sent, Ok(Ok((status, _))) if !matches!(status.as_u16(), 503 | 504));
        attempt.finish(if is_up {
            Outcome::Worked
        } else {
            Outcome::Failed
        });
        Err(Failure::Because(match sent {
            Ok(Ok((StatusCode::OK, body))) if body.len() <= MAX_RESPONSE_BYTES => return Ok(body),
            Ok(Ok((StatusCode::OK, _))) => format!("a response of over {MAX_RESPONSE_BYTES} bytes"),
            Ok(Ok((status, _))) => format!("status {status}"),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("no response within {:?}", endpoint.timeout),
        }))
    }
}

enum Failure {
    Because(String),
    /// Earlier calls have the reason.
    BreakerOpen,
}
