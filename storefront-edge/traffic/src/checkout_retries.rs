//! Sends a checkout to one region after the other, until the answer is clear or the time is up.
//!
//! The request names the cart that it buys, and `orders` buys a cart at most once. So the edge can
//! send it again if there is no answer.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use http::StatusCode;
use storefront_failover::{Failure, HasStatus, Reached, Repeat, Target, first_answer};
use tokio::time::Instant;

/// Timeout of all attempts together. It does not include the wait in the queue.
pub const DEADLINE: Duration = Duration::from_secs(15);

/// Applies while no attempt may have bought the cart, so that the shopper soon learns what to do.
const DEADLINE_IF_REFUSED: Duration = Duration::from_secs(4);

/// The same if another instance is preferred by now, because the first one cannot reach the leader. It
/// leaves the time for a whole attempt.
const DEADLINE_IF_REROUTED: Duration = DEADLINE.saturating_sub(ATTEMPT);

/// Timeout of one attempt. `orders` waits several seconds for a new leader of the inventory. The
/// rest of [`DEADLINE`] is enough for another region.
const ATTEMPT: Duration = Duration::from_secs(9);

/// With the pauses between them, six rounds take at least 1.5 s. An election is over by then.
const ROUNDS: u32 = 6;
const FIRST_PAUSE: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    pub timeout: Duration,
    /// An earlier attempt may have bought the cart, or may still do so.
    pub follows_another: bool,
}

#[derive(Debug)]
pub enum Unanswered {
    /// No instance got the request.
    Unsent,
    /// There may be an order.
    Unknown,
}

/// Repeats the request if no region answered, or if the answer was `503` or `504`. `targets` returns
/// the instances in the order in which they get it.
pub async fn send<I, T, E, F>(
    targets: impl Fn() -> Vec<Target<I>>,
    ask: impl Fn(Target<I>, Attempt) -> F,
) -> Result<T, Unanswered>
where
    I: Copy + PartialEq,
    T: HasStatus,
    E: Failure,
    F: Future<Output = Result<T, E>>,
{
    let began = Instant::now();
    let may_have_bought = &AtomicBool::new(false);
    let ask = |target| {
        let attempt = Attempt {
            timeout: DEADLINE.saturating_sub(began.elapsed()).min(ATTEMPT),
            follows_another: may_have_bought.load(Ordering::Relaxed),
        };
        let answer = ask(target, attempt);
        async move {
            let answer = answer.await;
            let is_unclear = match &answer {
                Ok(answer) => answer.status() == StatusCode::GATEWAY_TIMEOUT,
                Err(error) => error.reached() == Reached::Unknown,
            };
            may_have_bought.fetch_or(is_unclear, Ordering::Relaxed);
            answer
        }
    };
    let mut refusal = None;
    let mut preferred = None;
    let first = |targets: &[Target<I>]| targets.first().map(|target| target.instance);
    for round in 0..ROUNDS {
        if round > 0 {
            let pause = FIRST_PAUSE * 2_u32.pow(round - 1);
            let deadline = match may_have_bought.load(Ordering::Relaxed) {
                true => DEADLINE,
                false if first(&targets()) != preferred => DEADLINE_IF_REROUTED,
                false => DEADLINE_IF_REFUSED,
            };
            if began.elapsed() + pause >= deadline {
                break;
            }
            tokio::time::sleep(pause).await;
        }
        let targets = targets();
        preferred = first(&targets);
        let answer = first_answer(targets, Repeat::IfUnanswered, ask, || true).await;
        match answer.and_then(Result::ok) {
            Some(answer) if answer.status() == StatusCode::SERVICE_UNAVAILABLE => {
                refusal = Some(answer);
            }
            Some(answer) if answer.status() != StatusCode::GATEWAY_TIMEOUT => return Ok(answer),
            Some(_) | None => {}
        }
    }
    if may_have_bought.load(Ordering::Relaxed) {
        return Err(Unanswered::Unknown);
    }
    refusal.ok_or(Unanswered::Unsent)
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use http::Response;

    use super::*;
    use crate::upstream::UpstreamError;

    /// The home region is silent, and the other one has this status.
    async fn with_silent_home(status: u16) -> (Result<StatusCode, Unanswered>, Vec<bool>) {
        let follows = Mutex::new(Vec::new());
        let target = |instance| Target {
            instance,
            is_last_resort: false,
        };
        let ask = |target: Target<&str>, attempt: Attempt| {
            follows.lock().unwrap().push(attempt.follows_another);
            std::future::ready(match target.instance {
                "home" => Err(UpstreamError::NoAnswer {
                    address: "home".to_owned(),
                    timeout: attempt.timeout,
                }),
                _ => Ok(Response::builder().status(status).body(()).unwrap()),
            })
        };
        let answer = send(|| vec![target("home"), target("other")], ask).await;
        (
            answer.map(|answer| answer.status()),
            follows.into_inner().unwrap(),
        )
    }

    #[tokio::test(start_paused = true)]
    async fn the_next_region_learns_of_an_unanswered_attempt() {
        let (answer, follows) = with_silent_home(409).await;
        assert_eq!(answer.unwrap(), 409);
        assert_eq!(follows, [false, true]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_region_that_bought_nothing_does_not_speak_for_a_silent_one() {
        let (answer, _) = with_silent_home(503).await;
        assert!(matches!(answer, Err(Unanswered::Unknown)), "{answer:?}");
    }
}
