//! Forwards a checkout to `orders`, through the waiting room.
//!
//! The request names the cart that it buys, and `orders` buys a cart at most once. So the edge can
//! send it again if there is no answer.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use orders_api::paths;
use storefront_edge_traffic::{
    upstream::{Answer, Repeat},
    waiting_room::Deferred,
};
use storefront_service::in_current_context;
use storefront_types::{CallContext, Problem, ProblemType};

use crate::storefront::Storefront;

/// The header in which a client returns the ticket of its slot in the queue.
pub const WAITING_TICKET: HeaderName = HeaderName::from_static("waiting-ticket");

/// Timeout of all attempts together. It does not include the wait in the queue.
pub const DEADLINE: Duration = Duration::from_secs(15);

/// Applies while no attempt may have bought the cart, so that the shopper soon learns what to do.
const DEADLINE_IF_REFUSED: Duration = Duration::from_secs(4);

/// Timeout of one attempt. `orders` waits several seconds for a new leader of the inventory. The
/// rest of [`DEADLINE`] is enough for another region.
const ATTEMPT: Duration = Duration::from_secs(9);

/// With the pauses between them, six attempts take at least 1.5 s. An election is over by then.
const ATTEMPTS: u32 = 6;
const FIRST_PAUSE: Duration = Duration::from_millis(50);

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
            let answered = send(&shop, &context, &headers, body).await;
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

/// Repeats the request if no region answered, or if the answer was `503` or `504`.
async fn send(
    shop: &Storefront,
    context: &CallContext,
    headers: &HeaderMap,
    body: Bytes,
) -> Result<Answer, Problem> {
    let began = Instant::now();
    let instances = shop.orders_for(headers);
    let ask = |instance| {
        let left = DEADLINE.saturating_sub(began.elapsed()).min(ATTEMPT);
        let target = (Method::POST, paths::CHECKOUT);
        shop.upstream
            .call(context, instance, target, headers, body.clone(), left)
    };
    let mut may_have_bought = false;
    let mut refusal = None;
    for attempt in 0..ATTEMPTS {
        let pause = if attempt == 0 {
            Duration::ZERO
        } else {
            FIRST_PAUSE * 2_u32.pow(attempt - 1)
        };
        let deadline = if may_have_bought {
            DEADLINE
        } else {
            DEADLINE_IF_REFUSED
        };
        if began.elapsed() + pause >= deadline {
            break;
        }
        // Even a pause of zero would last until the timer's next millisecond.
        if !pause.is_zero() {
            tokio::time::sleep(pause).await;
        }
        let answer = shop
            .upstream
            .first_answer(&instances, Repeat::IfUnanswered, ask)
            .await;
        match answer {
            Ok(answer) if answer.status == StatusCode::GATEWAY_TIMEOUT => may_have_bought = true,
            Ok(answer) if answer.status == StatusCode::SERVICE_UNAVAILABLE => {
                refusal = Some(answer)
            }
            Ok(answer) => return Ok(answer),
            Err(error) => may_have_bought |= !error.is_unsent(),
        }
    }
    match refusal {
        _ if may_have_bought => {
            let detail = "The order may have been placed. Repeat the same request: it cannot create a second order.";
            Err(Problem::new(ProblemType::UnknownOutcome).detail(detail))
        }
        Some(answer) => Ok(answer),
        None => {
            let detail = "No region can take the order right now. Nothing was bought. Repeat the same request in a moment.";
            Err(Problem::new(ProblemType::Unavailable).detail(detail))
        }
    }
}
