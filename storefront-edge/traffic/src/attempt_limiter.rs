//! Brute-force protection for sign-in codes, discount and gift card codes, and the postcode that
//! opens an order.
//!
//! Only wrong guesses count, and they count for who guesses: for the session, and with a higher
//! limit for the network address. So nobody can use up the attempts of the owner of an account or
//! an order.

mod shared;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use accounts_api::CLIENT_HEADER;
use http::{HeaderMap, Method, StatusCode};
use orders_api::paths;
use storefront_token::{Verifier, bearer};
use storefront_types::{Problem, ProblemType};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    limits::{
        ProtectArgs,
        rate_limit::{Bucket, Buckets, Verdict},
    },
    upstream::Answer,
};
use shared::SharedCounts;

/// The limits are for this time. A session with 10 guesses an hour gets a new one every 6 minutes.
const HOUR: Duration = Duration::from_secs(60 * 60);

/// The member of a refusal that names the secret.
pub const GUESSED: &str = "guessed";

/// The regions count apart. A client that goes from one to the next may guess this many times as
/// often, however many regions there are.
const MOST_REGIONS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Secret {
    SignInCode,
    /// Of a discount or a gift card.
    CartCode,
    /// Of the address to which an order goes.
    Postcode,
}

impl Secret {
    /// The secret that a request to a service guesses.
    fn guessed_by(method: &Method, target: &str) -> Option<Self> {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let has_postcode = || {
            serde_urlencoded::from_str::<Vec<(String, String)>>(query)
                .is_ok_and(|pairs| pairs.iter().any(|(name, _)| name == "postal_code"))
        };
        match path {
            accounts_api::paths::SIGN_IN_VERIFY | accounts_api::paths::SIGN_IN_WAYS
                if *method == Method::POST =>
            {
                Some(Self::SignInCode)
            }
            paths::COUPONS | paths::CHECK_CODE if *method == Method::POST => Some(Self::CartCode),
            _ if path.starts_with(paths::ORDERS) && has_postcode() => Some(Self::Postcode),
            _ => None,
        }
    }

    /// Returns whether a service says that the guess was wrong. An answer about a known code that
    /// does not fit the cart is no wrong guess.
    fn is_missed_in(self, answer: &Answer) -> bool {
        if !matches!(answer.status, StatusCode::FORBIDDEN | StatusCode::CONFLICT) {
            return false;
        }
        let Ok(problem) = serde_json::from_slice::<Problem>(&answer.body) else {
            return true;
        };
        match self {
            Self::SignInCode => problem.kind() == Some(ProblemType::WrongCode),
            Self::CartCode => {
                let reason = problem.members.get("reason");
                reason.is_some_and(|reason| reason["kind"] == "unknown_code")
            }
            Self::Postcode => {
                let mut params = problem.invalid_params.iter();
                params.any(|param| param.name == "postal_code")
            }
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::SignInCode => "sign-in-code",
            Self::CartCode => "cart-code",
            Self::Postcode => "postcode",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Subject {
    Session(Uuid),
    /// The pseudonym of a network address.
    Address(u64),
}

type Key = (Secret, Subject);

pub struct AttemptLimiter {
    per_session: Bucket,
    per_address: Bucket,
    buckets: Arc<Buckets<Key>>,
    created: Instant,
    verifier: Verifier,
    /// The edges of a region count together.
    shared: Option<SharedCounts>,
}

fn an_hour(attempts: u32) -> Bucket {
    Bucket {
        every: HOUR / attempts,
        burst: attempts,
    }
}

/// The share of a network address's guesses that a region allows.
fn share_of_region(per_address: u32, regions: usize) -> u32 {
    let all = usize::try_from(per_address)
        .unwrap_or(usize::MAX)
        .saturating_mul(MOST_REGIONS);
    let share = all / regions.max(MOST_REGIONS);
    u32::try_from(share).unwrap_or(per_address).max(1)
}

impl AttemptLimiter {
    /// `regions`: how many the shop has.
    pub fn new(args: &ProtectArgs, regions: usize, verifier: Verifier) -> anyhow::Result<Self> {
        let shared = args.redis.as_deref().map(SharedCounts::new).transpose()?;
        Ok(Self {
            per_session: an_hour(args.max_guesses),
            per_address: an_hour(share_of_region(args.max_guesses_per_address, regions)),
            buckets: Arc::new(Buckets::new(args.limit_clients)),
            created: Instant::now(),
            verifier,
            shared,
        })
    }

    /// The buckets from which a guess takes a token, with the rest that it must leave.
    fn buckets_of(&self, secret: Secret, headers: &HeaderMap) -> Vec<(Key, Bucket, u32)> {
        let session = bearer(headers)
            .and_then(|token| {
                let now = OffsetDateTime::now_utc();
                self.verifier.verify_signature(token, now).ok()
            })
            .map(|claims| claims.sid);
        let address = headers
            .get(CLIENT_HEADER)
            .and_then(|name| u64::from_str_radix(name.to_str().ok()?, 16).ok())
            .unwrap_or_default();
        // Programs without a session leave half of the address's guesses to browsers.
        let reserve = if session.is_some() {
            0
        } else {
            self.per_address.burst / 2
        };
        let of_session =
            session.map(|session| ((secret, Subject::Session(session)), self.per_session, 0));
        let of_address = (
            (secret, Subject::Address(address)),
            self.per_address,
            reserve,
        );
        of_session.into_iter().chain([of_address]).collect()
    }

    /// Sends a request to a service with `ask`. Refuses it if it is a guess, and too many were
    /// wrong.
    pub async fn limit(
        &self,
        (method, target): (&Method, &str),
        headers: &HeaderMap,
        ask: impl Future<Output = Result<Answer, Problem>>,
    ) -> Result<Answer, Problem> {
        let Some(secret) = Secret::guessed_by(method, target) else {
            return ask.await;
        };
        let buckets = self.buckets_of(secret, headers);
        let give_back = |taken: &[(Key, Bucket, u32)]| {
            for (key, size, _) in taken {
                self.buckets.give_back(key, *size);
            }
        };
        // Each guess takes its token before the service answers. Otherwise, a thousand simultaneous
        // ones would all pass.
        for (nth, (key, size, reserve)) in buckets.iter().enumerate() {
            let taken = self
                .buckets
                .take(key, *size, *reserve, self.created.elapsed());
            if let Verdict::Refused { retry_in } = taken {
                give_back(&buckets[..nth]);
                return Err(refused(secret, retry_in));
            }
        }
        let answer = ask.await;
        if answer
            .as_ref()
            .is_ok_and(|answer| secret.is_missed_in(answer))
        {
            metrics::counter!("edge_wrong_guesses_total", "secret" => secret.name()).increment(1);
            self.share(buckets);
        } else {
            give_back(&buckets);
        }
        answer
    }

    /// Counts a wrong guess for all edges of the region. The answer does not wait for it.
    fn share(&self, taken: Vec<(Key, Bucket, u32)>) {
        let Some(shared) = self.shared.clone() else {
            return;
        };
        let buckets = self.buckets.clone();
        let created = self.created;
        tokio::spawn(async move {
            for ((secret, subject), size, _) in taken {
                let name = match subject {
                    Subject::Session(session) => format!("{}:{session}", secret.name()),
                    Subject::Address(address) => format!("{}:{address:016x}", secret.name()),
                };
                if shared.count(&name).await >= size.burst {
                    buckets.empty(&(secret, subject), size, created.elapsed());
                }
            }
        });
    }
}

fn refused(secret: Secret, retry_in: Duration) -> Problem {
    metrics::counter!("edge_guesses_refused_total", "secret" => secret.name()).increment(1);
    let minutes = retry_in.as_secs().div_ceil(60).max(1);
    let what = match secret {
        Secret::SignInCode | Secret::CartCode => "codes",
        Secret::Postcode => "postcodes",
    };
    let detail = format!(
        "Too many {what} were wrong. Check what you enter, and try again in {minutes} min."
    );
    let wait = Duration::from_secs(retry_in.as_secs() + 1);
    Problem::new(ProblemType::TooManyRequests)
        .detail(detail)
        .retry_after(wait)
        .member(GUESSED, secret.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_regions_allow_no_more_guesses_together() {
        assert_eq!(share_of_region(100, 1), 100);
        assert_eq!(share_of_region(100, 3), 100);
        assert_eq!(share_of_region(100, 6), 50);
        assert_eq!(share_of_region(1, 6), 1);
    }

    #[test]
    fn knows_the_requests_that_guess() {
        let order = "/v1/orders/1";
        let get = Method::GET;
        let post = Method::POST;
        for (method, target, secret) in [
            (&post, "/v1/sign-in/verify", Some(Secret::SignInCode)),
            (&post, "/v1/sign-in/start", None),
            (&post, "/v1/cart/coupons", Some(Secret::CartCode)),
            (&post, "/v1/cart/add", None),
            (&get, "/track?token=x", None),
            (&get, "/track?token=x&postal_code=1", Some(Secret::Postcode)),
            (&get, "/track?postal%5Fcode=1", Some(Secret::Postcode)),
            (&post, "/cancel?postal_code=1", Some(Secret::Postcode)),
        ] {
            let target = if target.starts_with("/v1") {
                target.to_owned()
            } else {
                format!("{order}{target}")
            };
            assert_eq!(Secret::guessed_by(method, &target), secret, "{target}");
        }
    }
}
