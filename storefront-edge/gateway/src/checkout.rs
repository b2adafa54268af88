//! Forwards a checkout to `orders`, through the waiting room.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use orders_api::{EARLIER_ATTEMPT_HEADER, paths};
pub use storefront_edge_traffic::checkout_retries::DEADLINE;
use storefront_edge_traffic::{
    checkout_retries::{self, Attempt, Unanswered},
    upstream::{Answer, Target},
    waiting_room::Deferred,
};
use storefront_failover::HasStatus;
use storefront_service::in_current_context;
use storefront_types::{CallContext, Problem, ProblemType};

use crate::storefront::Storefront;

/// The header in which a client returns the ticket of its slot in the queue.
pub const WAITING_TICKET: HeaderName = HeaderName::from_static("waiting-ticket");

/// A running checkout looks this often whether its region has been cut off.
const ISOLATION_POLL: Duration = Duration::from_millis(200);

/// Waits in the queue, and then runs the checkout to its end, even if the client hangs up.
pub async fn checkout(
    shop: &Arc<Storefront>,
    context: CallContext,
    mut headers: HeaderMap,
    body: Bytes,
) -> Result<Answer, Problem> {
    let Some(session) = shop.sessions.of(&headers) else {
        let detail =
            "Put something into a cart first, and send the session token of that response.";
        return Err(Problem::new(ProblemType::Unauthenticated).detail(detail));
    };
    headers.remove(EARLIER_ATTEMPT_HEADER);
    let asked_at = Instant::now();
    let ticket = headers.remove(WAITING_TICKET);
    let turn = match shop
        .waiting_room
        .wait(
            session.sid,
            ticket.as_ref().and_then(|ticket| ticket.to_str().ok()),
        )
        .await
    {
        Ok(turn) => turn,
        Err(deferred) => return Ok(waiting_room_response(&deferred)),
    };
    let session = session.sid;
    let work = {
        let shop = shop.clone();
        async move {
            let answered = send(&shop, &context, &headers, body, asked_at).await;
            match answered.as_ref().ok().and_then(pause_of) {
                Some(pause_s) => Ok(waiting_room_response(&turn.refused(session, pause_s))),
                None => answered,
            }
        }
    };
    let answered = shop.work.spawn(in_current_context(Box::pin(work))).await;
    let answered = answered.unwrap_or_else(|_| Err(Problem::new(ProblemType::Internal)));
    let status = answered
        .as_ref()
        .map_or_else(|problem| problem.status, |answer| answer.status.as_u16());
    metrics::counter!("edge_checkouts_total", "status" => status.to_string()).increment(1);
    answered
}

/// The seconds for which `orders` can take no further checkout, because the payment provider takes no
/// further payment.
fn pause_of(answer: &Answer) -> Option<u64> {
    if answer.status != StatusCode::TOO_MANY_REQUESTS {
        return None;
    }
    let named = answer.headers.get(header::RETRY_AFTER);
    let named = named.and_then(|value| value.to_str().ok()?.parse().ok());
    Some(named.unwrap_or(1))
}

fn waiting_room_response(Deferred { estimate, ticket }: &Deferred) -> Answer {
    let detail = format!(
        "Repeat the same request in {} s with the header Waiting-Ticket. The ticket keeps your place in the line.",
        estimate.retry_after_s
    );
    let problem = Problem::new(ProblemType::WaitingLine).detail(detail);
    let problem = problem
        .member("position", estimate.position)
        .member("ticket", ticket);
    let headers = [
        (
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/problem+json"),
        ),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
        (
            header::RETRY_AFTER,
            HeaderValue::from(estimate.retry_after_s),
        ),
    ];
    let body = serde_json::to_vec(&problem).unwrap_or_default().into();
    Answer {
        status: StatusCode::TOO_MANY_REQUESTS,
        headers: HeaderMap::from_iter(headers),
        body,
    }
}

/// An answer, as the retries see it.
struct Attempted(Answer);

impl HasStatus for Attempted {
    /// A failure of the quote hook is as final as another price: the inventory has refused the request,
    /// and each retry would call the hook again.
    fn status(&self) -> StatusCode {
        let Self(answer) = self;
        let is_about_hook = |problem: Problem| {
            let reason = problem.members.get("reason");
            reason.is_some_and(|reason| reason == "quote_hook")
        };
        if answer.status == StatusCode::SERVICE_UNAVAILABLE
            && serde_json::from_slice(&answer.body).is_ok_and(is_about_hook)
        {
            return StatusCode::CONFLICT;
        }
        answer.status
    }
}

async fn send<'a>(
    shop: &'a Storefront,
    context: &CallContext,
    headers: &HeaderMap,
    body: Bytes,
    asked_at: Instant,
) -> Result<Answer, Problem> {
    let ask = |instance: Target<'a>, attempt: Attempt| {
        let body = body.clone();
        async move {
            let mut headers = shop.with_asked_at(headers, instance, asked_at);
            if attempt.follows_another {
                headers.insert(EARLIER_ATTEMPT_HEADER, HeaderValue::from(1));
            }
            let target = (Method::POST, paths::CHECKOUT);
            let call =
                shop.upstream
                    .call(context, instance, target, &headers, body, attempt.timeout);
            tokio::select! {
                biased;
                answer = Box::pin(call) => answer.map(Attempted),
                lost = shop.upstream.until_lost(instance.instance, &shop.orders) => Err(lost),
            }
        }
    };
    let targets = || shop.upstream.targets(&shop.orders_for(headers));
    // The sooner a shopper hears it, the sooner another region gets the request.
    let is_isolated = || shop.upstream.is_isolated(&shop.region, &shop.orders);
    let isolation = async {
        if is_isolated() {
            return Unanswered::Unsent;
        }
        loop {
            tokio::time::sleep(ISOLATION_POLL).await;
            if is_isolated() {
                return Unanswered::Unknown;
            }
        }
    };
    let answer = tokio::select! {
        biased;
        unanswered = isolation => Err(unanswered),
        answer = checkout_retries::send(targets, ask) => answer,
    };
    let answer = answer.map(|Attempted(answer)| answer);
    answer.map_err(|unanswered| match unanswered {
        Unanswered::Unknown => Problem::new(ProblemType::UnknownOutcome).detail(
            "The order may have been placed. Repeat the same request: it cannot create a second order.",
        ),
        Unanswered::Unsent => Problem::new(ProblemType::Unavailable).detail(
            "This region cannot take the order, and reaches no other that can. Nothing was bought. Repeat the same request in a moment.",
        ),
    })
}
