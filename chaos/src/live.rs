//! The live page: the regions of a running shop, with optional buttons for faults.
//!
//! The token is in the fragment of the page's URL, and the script sends it as a header. So no other
//! website can use the page, whether by a form or by DNS rebinding.

mod action;
mod status;
mod tasks;

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use axum::{
    Router,
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::{get, post},
};
use http::{StatusCode, header};
use serde_json::json;
use storefront_service::{ProblemResponse, StrictJson, private};
use storefront_token::bearer;
use storefront_types::{Problem, ProblemType};
use subtle::ConstantTimeEq;

use crate::{drill::DRILLS, fault::Injector};
use action::{Action, Effect};
use status::Monitor;
pub(crate) use tasks::Tasks;

const POLICY: &str = "default-src 'self'; base-uri 'none'; frame-ancestors 'none'";

const FILES: [(&str, &str, &str); 3] = [
    (
        "/",
        "text/html; charset=utf-8",
        include_str!("../assets/live.html"),
    ),
    ("/live.css", "text/css", include_str!("../assets/live.css")),
    (
        "/live.js",
        "text/javascript",
        include_str!("../assets/live.js"),
    ),
];

struct Live {
    token: String,
    controls: Option<Duration>,
    topology_file: PathBuf,
    injector: Injector,
    monitor: Monitor,
    tasks: Tasks,
}

type Answer = Result<Response, ProblemResponse>;

/// `controls` is the duration of the buttons' faults. `None` makes the page read-only.
pub(crate) async fn router(
    topology_file: &Path,
    token: &str,
    controls: Option<Duration>,
    tasks: Tasks,
) -> anyhow::Result<Router> {
    let injector = Injector::open(topology_file).await?;
    let live = Arc::new(Live {
        token: token.to_owned(),
        controls,
        topology_file: topology_file.canonicalize()?,
        monitor: Monitor::new(injector.clone(), topology_file).await?,
        injector,
        tasks,
    });
    let mut router = Router::new()
        .route("/status", get(status))
        .route("/actions", post(act))
        .route_layer(from_fn_with_state(live.clone(), require_token))
        .with_state(live);
    for (path, kind, content) in FILES {
        let headers = [
            (header::CONTENT_TYPE, kind),
            (header::CONTENT_SECURITY_POLICY, POLICY),
        ];
        router = router.route(path, get((headers, content)));
    }
    Ok(router)
}

async fn require_token(State(live): State<Arc<Live>>, request: Request, next: Next) -> Answer {
    let sent = bearer(request.headers()).unwrap_or_default();
    if sent.as_bytes().ct_ne(live.token.as_bytes()).into() {
        let advice = "Open the whole URL that the command printed, with the token after #.";
        return Err(Problem::new(ProblemType::Unauthenticated)
            .detail(advice)
            .into());
    }
    Ok(next.run(request).await)
}

fn unavailable(error: &anyhow::Error) -> ProblemResponse {
    Problem::new(ProblemType::Unavailable)
        .detail(format!("{error:#}"))
        .into()
}

async fn status(State(live): State<Arc<Live>>) -> Answer {
    let shop = live
        .monitor
        .status()
        .await
        .map_err(|error| unavailable(&error))?;
    let controls = live
        .controls
        .map(|_| json!({"drills": DRILLS.map(|drill| drill.name), "tasks": live.tasks.list()}));
    Ok(private(
        StatusCode::OK,
        &json!({"shop": *shop, "controls": controls}),
    ))
}

async fn act(State(live): State<Arc<Live>>, StrictJson(action): StrictJson<Action>) -> Answer {
    let Some(fault_time) = live.controls else {
        let advice = "This page is read-only. `chaos live --controls` serves one with buttons.";
        return Err(Problem::new(ProblemType::Forbidden).detail(advice).into());
    };
    let effect = action.effect(&live.topology_file, fault_time);
    let effect = effect
        .map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(error.to_string()))?;
    let done = match effect {
        Effect::Start(task) => live.tasks.start(*task),
        Effect::Stop(id) => {
            live.tasks.interrupt(|task| task.id == id);
            Ok(())
        }
        Effect::Heal => {
            live.tasks.interrupt(|task| task.injects);
            live.injector.heal_all().await
        }
    };
    done.map_err(|error| unavailable(&error))?;
    Ok(private(StatusCode::ACCEPTED, &json!({})))
}
