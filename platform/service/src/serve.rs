//! Serves the ports of a process until its shutdown.

use std::time::Duration;

use axum::{Router, middleware};
use futures_util::{
    FutureExt,
    future::{BoxFuture, select},
};
use tokio::{net::TcpListener, time::timeout};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    Listeners, Readiness, admin,
    connections::{HttpService, PortAccess, routed, serve_connections, serve_routes},
    install_metrics, spans, with_request_context,
    writes::finish_writes,
};

/// Default time limit for open requests after a shutdown signal. It exceeds every request deadline.
/// Streams end at this limit.
pub const DRAIN_LIMIT: Duration = Duration::from_secs(10);

/// Serves the routes of a service and its admin port until `shutdown`, then waits up to 10 s for
/// open requests. Each request has a context with its ids. A request that writes runs to its end,
/// also if its client leaves.
///
/// The admin port stays open during that time, so that operators can watch it. It needs no
/// certificate, because probes have none.
///
/// The future is boxed for the same reason as that of [`serve_routes`].
pub fn serve(
    access: PortAccess,
    listeners: Listeners,
    routes: Router,
    readiness: Readiness,
    shutdown: CancellationToken,
) -> BoxFuture<'static, anyhow::Result<()>> {
    let abandoned = TaskTracker::new();
    let app = routed(complete(routes, &readiness, &abandoned));
    serve_and_drain(access, listeners, app, readiness, shutdown, abandoned).boxed()
}

/// Like [`serve`], for a further port that only the shop's services may call.
pub fn serve_peers(
    listener: TcpListener,
    routes: Router,
    readiness: &Readiness,
    shutdown: CancellationToken,
) -> BoxFuture<'static, ()> {
    let abandoned = TaskTracker::new();
    let routes = complete(routes, readiness, &abandoned);
    let server = serve_routes(
        listener,
        PortAccess::of_services(),
        routes,
        shutdown.clone(),
    );
    let server = server.then(|()| async move {
        abandoned.close();
        abandoned.wait().await;
    });
    let drained = shutdown
        .cancelled_owned()
        .then(|()| tokio::time::sleep(DRAIN_LIMIT));
    select(server.boxed(), drained.boxed()).map(drop).boxed()
}

fn complete(routes: Router, readiness: &Readiness, abandoned: &TaskTracker) -> Router {
    let finish = middleware::from_fn_with_state(abandoned.clone(), finish_writes);
    with_request_context(routes.merge(readiness.service_routes()).layer(finish))
}

/// Like [`serve`], for a service that reads its requests itself.
pub async fn serve_http(
    access: PortAccess,
    listeners: Listeners,
    app: impl HttpService,
    readiness: Readiness,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    serve_and_drain(
        access,
        listeners,
        app,
        readiness,
        shutdown,
        TaskTracker::new(),
    )
    .await
}

async fn serve_and_drain(
    access: PortAccess,
    listeners: Listeners,
    app: impl HttpService,
    readiness: Readiness,
    shutdown: CancellationToken,
    abandoned: TaskTracker,
) -> anyhow::Result<()> {
    tracing::info!(http = %listeners.http_addr()?, "listening");
    let server = serve_connections(
        listeners.http,
        access,
        app,
        shutdown.clone().cancelled_owned(),
    )
    .then(|()| async move {
        abandoned.close();
        abandoned.wait().await;
        Ok(())
    });
    serve_with_admin_port(listeners.admin, readiness, shutdown, server).await
}

/// Like [`serve_with_admin_routes`], without further routes and with [`DRAIN_LIMIT`].
pub async fn serve_with_admin_port(
    admin: TcpListener,
    readiness: Readiness,
    shutdown: CancellationToken,
    server: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    let no_routes = Router::new();
    serve_with_admin_routes(no_routes, DRAIN_LIMIT, admin, readiness, shutdown, server).await
}

/// Serves the admin port next to a server that ends by itself after `shutdown`. `more` adds routes
/// to it. Stops the server after `drain_limit`.
pub async fn serve_with_admin_routes(
    more: Router,
    drain_limit: Duration,
    admin: TcpListener,
    readiness: Readiness,
    shutdown: CancellationToken,
    server: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    install_metrics();
    tracing::info!(admin = %admin.local_addr()?, "listening");
    let admin_done = CancellationToken::new();
    let admin_server = tokio::spawn(serve_routes(
        admin,
        PortAccess::Public,
        admin::router(readiness).merge(more),
        admin_done.clone(),
    ));
    let drained = async {
        shutdown.cancelled().await;
        tokio::time::sleep(drain_limit).await;
    };
    let served = tokio::select! {
        served = server => served,
        () = admin::upkeep() => Ok(()),
        () = drained => {
            tracing::warn!(limit_s = drain_limit.as_secs(), "closed open requests at the end of the shutdown period");
            Ok(())
        }
    };
    admin_done.cancel();
    // The admin port serves only short requests. One second is enough, and a stuck scrape cannot
    // delay the exit.
    let _ = timeout(Duration::from_secs(1), admin_server).await;
    spans::finish().await;
    served
}
