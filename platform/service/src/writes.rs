//! Cancellation safety. hyper drops a handler whose client disconnects, and so does a deadline. A
//! handler that writes would then stop between two of its steps, so it continues in a task instead.

use std::time::Duration;

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use futures_util::{FutureExt, future::BoxFuture};
use storefront_types::{Problem, ProblemType};
use tokio::runtime::Handle;
use tokio_util::task::TaskTracker;

use crate::{ProblemResponse, context::in_current_trace};

/// Writes without a client, above which new ones are refused. An edge runs 128 checkouts at once.
const MAX_ABANDONED: usize = 4_096;

/// Each call of a handler has a far shorter timeout, so only a bug reaches this one.
const ABANDONED_TIMEOUT: Duration = Duration::from_secs(300);

/// Middleware. `abandoned` has the writes for which nobody waits any more.
pub(crate) async fn finish_writes(
    State(abandoned): State<TaskTracker>,
    request: Request,
    next: Next,
) -> Response {
    if request.method().is_safe() {
        return next.run(request).await;
    }
    if abandoned.len() >= MAX_ABANDONED {
        let detail = "too many earlier requests are unfinished; nothing was executed, try again in a few seconds";
        return ProblemResponse(Problem::new(ProblemType::Unavailable).detail(detail))
            .into_response();
    }
    let mut write = Write {
        handler: None,
        abandoned,
    };
    let handler = in_current_trace(next.run(request)).boxed();
    let response = write.handler.insert(handler).await;
    write.handler = None;
    response
}

/// Only a dropped write pays for a task.
struct Write {
    handler: Option<BoxFuture<'static, Response>>,
    abandoned: TaskTracker,
}

impl Drop for Write {
    fn drop(&mut self) {
        if let Some(handler) = self.handler.take()
            && !std::thread::panicking()
            && let Ok(runtime) = Handle::try_current()
        {
            let finish = async {
                if tokio::time::timeout(ABANDONED_TIMEOUT, handler)
                    .await
                    .is_err()
                {
                    tracing::error!("stopped a write that did not end after its client had left");
                }
            };
            self.abandoned.spawn_on(finish, &runtime);
        }
    }
}
