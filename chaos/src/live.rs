//! The live page: the regions of a running shop, with optional buttons for faults.
//!
//! The token is in the fragment of the page's URL, and the script sends it as a header. So no other
//! website can use the page, whether by a form or by DNS rebinding.

mod action;
mod outcome;
mod status;
mod tasks;
mod timeline;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use axum::{
    Router,
    extract::{self, Request, State},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::{get, post},
};
use http::{StatusCode, header};
use serde_json::{Value, json};
use storefront_service::{ProblemResponse, StrictJson, private};
use storefront_token::bearer;
use storefront_types::{Problem, ProblemType};
use subtle::ConstantTimeEq;
use tokio::sync::Mutex;

use crate::{drill::DRILLS, fault::Injector};
use action::Action;
use status::Monitor;
use tasks::Kind;
pub(crate) use tasks::Tasks;

/// A report has its styles inline.
const POLICY: &str =
    "default-src 'self'; style-src 'self' 'unsafe-inline'; base-uri 'none'; frame-ancestors 'none'";

const FILES: [(&str, &str); 7] = [
    ("/", include_str!("../assets/live.html")),
    ("/live.css", include_str!("../assets/live.css")),
    ("/live.js", include_str!("../assets/live.js")),
    ("/chart.js", include_str!("../assets/chart.js")),
    ("/map.js", include_str!("../assets/map.js")),
    ("/story.js", include_str!("../assets/story.js")),
    ("/svg.js", include_str!("../assets/svg.js")),
];

struct Live {
    token: String,
    controls: Option<Duration>,
    topology_file: PathBuf,
    injector: Injector,
    monitor: Monitor,
    tasks: Tasks,
    drills: Vec<Value>,
    /// The region of the primary before the page's last evacuation.
    former_primary: Mutex<Option<String>>,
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
    let mut drills = Vec::new();
    for drill in DRILLS {
        let expects = drill.experiment(&BTreeMap::new())?.hypothesis;
        drills.push(json!({"name": drill.name, "expects": expects}));
    }
    let live = Arc::new(Live {
        token: token.to_owned(),
        controls,
        topology_file: topology_file.canonicalize()?,
        monitor: Monitor::new(injector.clone(), topology_file).await?,
        injector,
        tasks,
        drills,
        former_primary: Mutex::default(),
    });
    let mut router = Router::new()
        .route("/status", get(status))
        .route("/reports/{task}", get(report))
        .route("/actions", post(act))
        .route_layer(from_fn_with_state(live.clone(), require_token))
        .with_state(live);
    for (path, content) in FILES {
        let kind = match path.rsplit_once('.') {
            Some((_, "js")) => "text/javascript",
            Some((_, "css")) => "text/css",
            _ => "text/html; charset=utf-8",
        };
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
        .map(|_| json!({"drills": live.drills, "tasks": live.tasks.list()}));
    Ok(private(
        StatusCode::OK,
        &json!({"shop": *shop, "controls": controls}),
    ))
}

/// Only of the runs that this page has started.
async fn report(State(live): State<Arc<Live>>, extract::Path(task): extract::Path<u64>) -> Answer {
    let gone = || Problem::new(ProblemType::NotFound).detail("The page has no such report.");
    let html = tokio::fs::read_to_string(live.tasks.report(task).ok_or_else(gone)?).await;
    Ok(private(StatusCode::OK, &html.map_err(|_| gone())?))
}

async fn act(State(live): State<Arc<Live>>, StrictJson(action): StrictJson<Action>) -> Answer {
    let Some(fault_time) = live.controls else {
        let advice = "This page is read-only. `chaos live --controls` serves one with buttons.";
        return Err(Problem::new(ProblemType::Forbidden).detail(advice).into());
    };
    if let Action::Evacuate { .. } = action {
        let shop = live.monitor.status().await;
        let shop = shop.map_err(|error| unavailable(&error))?;
        live.former_primary.lock().await.clone_from(&shop.primary);
    }
    let former_primary = live.former_primary.lock().await.clone();
    let task = action.task(&live.topology_file, fault_time, former_primary.as_deref());
    let task =
        task.map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(error.to_string()))?;
    let done = match (task, action) {
        (Some(task), _) => live.tasks.start(task),
        (None, Action::Heal) => {
            let injects = |kind| matches!(kind, Kind::Story | Kind::Drill | Kind::Fault);
            live.tasks.interrupt(injects);
            live.injector.heal_all().await
        }
        (None, _) => {
            live.tasks.interrupt(Kind::is_run);
            Ok(())
        }
    };
    done.map_err(|error| unavailable(&error))?;
    Ok(private(StatusCode::ACCEPTED, &json!({})))
}
