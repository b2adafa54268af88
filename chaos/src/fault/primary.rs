//! Finds PostgreSQL's primary.

use std::time::Duration;

use deploy_api::{Process, ProcessKind, Topology};
use futures_util::future::join_all;

/// A paused Patroni does not respond.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The name of its process.
pub(crate) async fn find(topology: &Topology) -> Option<String> {
    let servers = topology.processes.iter();
    let servers =
        servers.filter(|server| server.kind == ProcessKind::Postgres && server.pid.is_some());
    let asked = servers.map(async |server| is_primary(server).await.then(|| server.name.clone()));
    join_all(asked).await.into_iter().flatten().next()
}

async fn is_primary(server: &Process) -> bool {
    // A single server has no Patroni.
    let Some(patroni) = &server.admin else {
        return true;
    };
    let request = reqwest::Client::new().get(format!("http://{patroni}/primary"));
    let response = request.timeout(TIMEOUT).send().await;
    response.is_ok_and(|response| response.status().is_success())
}
