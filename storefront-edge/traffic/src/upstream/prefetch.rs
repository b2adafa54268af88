//! Prefetches the data of the page that follows a form. The form's call to another region takes the
//! page's calls along in a batch, and their answers wait here.

use std::cell::RefCell;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use orders_api::SESSION_TOKEN_HEADER;
use serde::{Deserialize, Serialize};
pub use storefront_service::batch::Call;
use storefront_service::batch::{Batch, Replies, Reply};

use super::answer::Answer;

/// Answers that wait for their calls. Each is used once, and has no headers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Prefetched(Vec<(Call, u16, String)>);

impl Prefetched {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

struct State {
    wanted: Vec<Call>,
    ready: Prefetched,
}

tokio::task_local! {
    static STATE: RefCell<State>;
}

fn with<T>(change: impl FnOnce(&mut State) -> T) -> Option<T> {
    STATE.try_with(|state| change(&mut state.borrow_mut())).ok()
}

/// Runs the work of a request. Returns its output, and the answers that it has not used.
pub async fn scope<F: Future>(ready: Prefetched, work: F) -> (F::Output, Prefetched) {
    let wanted = Vec::new();
    let work = async {
        let output = work.await;
        let left = with(|state| std::mem::take(&mut state.ready));
        (output, left.unwrap_or_default())
    };
    STATE
        .scope(RefCell::new(State { wanted, ready }), work)
        .await
}

/// Makes these the follow-ups of the request's next call, if that goes to another region. Its service
/// must know their routes.
pub fn after_next_call(calls: impl Into<Vec<Call>>) {
    with(|state| state.wanted = calls.into());
}

/// Keeps a successful answer that the edge knows already.
pub fn keep(call: Call, body: &impl Serialize) {
    if let Ok(body) = serde_json::to_string(body) {
        put(call, StatusCode::OK.as_u16(), body);
    }
}

fn put(call: Call, status: u16, body: String) {
    with(|state| {
        state.ready.0.retain(|(known, ..)| *known != call);
        state.ready.0.push((call, status, body));
    });
}

/// Returns whether a successful answer waits for this call.
pub fn has_found(call: &Call) -> bool {
    let is_found = |(known, status, _): &(Call, u16, _)| known == call && *status == 200;
    with(|state| state.ready.0.iter().any(is_found)).unwrap_or_default()
}

/// For work that outdates the answers.
pub fn discard() {
    with(|state| state.ready.0.clear());
}

pub(super) fn take(method: &Method, target: &str, body: &[u8]) -> Option<Answer> {
    let is_same = |(call, ..): &(Call, _, _)| {
        call.method == method.as_str() && call.target == target && call.body.as_bytes() == body
    };
    let (_, status, body) = with(|state| {
        let position = state.ready.0.iter().position(is_same)?;
        Some(state.ready.0.swap_remove(position))
    })??;
    Some(Answer {
        status: StatusCode::from_u16(status).ok()?,
        headers: HeaderMap::new(),
        body: body.into(),
    })
}

/// A call with its follow-ups.
pub(super) struct WithFollowUps {
    batch: Batch,
    /// The next page repeats the call itself.
    is_repeated: bool,
}

impl WithFollowUps {
    /// Takes the wanted calls, so that no later call sends them to another service.
    pub(super) fn of(method: &Method, target: &str, body: &[u8]) -> Option<Self> {
        let wanted = with(|state| std::mem::take(&mut state.wanted));
        let mut follow_ups = wanted.filter(|wanted| !wanted.is_empty())?;
        let first = Call {
            method: method.to_string(),
            target: target.to_owned(),
            body: String::from_utf8(body.to_vec()).ok()?,
        };
        let is_repeated = follow_ups.contains(&first);
        follow_ups.retain(|call| *call != first);
        let batch = Batch {
            first,
            follow_ups,
            token_header: SESSION_TOKEN_HEADER.to_owned(),
        };
        Some(Self { batch, is_repeated })
    }

    pub(super) fn body(&self) -> Bytes {
        serde_json::to_vec(&self.batch).unwrap_or_default().into()
    }

    /// Keeps the answers of the follow-ups, and returns that of the call.
    pub(super) fn unpack(self, response: &[u8]) -> Option<Answer> {
        let Replies { first, follow_ups } = serde_json::from_slice(response).ok()?;
        let repeated = self
            .is_repeated
            .then(|| (self.batch.first, Some(first.clone())));
        let answered = self.batch.follow_ups.into_iter().zip(follow_ups);
        for (call, reply) in answered.chain(repeated) {
            // After an error, the page's own call may still succeed.
            if let Some(Reply { status, body, .. }) = reply
                && matches!(status, 200 | 404)
            {
                put(call, status, body);
            }
        }
        let header = |(name, value): (String, String)| {
            let name = HeaderName::try_from(name).ok()?;
            Some((name, HeaderValue::try_from(value).ok()?))
        };
        Some(Answer {
            status: StatusCode::from_u16(first.status).ok()?,
            headers: first.headers.into_iter().filter_map(header).collect(),
            body: first.body.into(),
        })
    }
}
