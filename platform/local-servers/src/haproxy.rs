//! Runs a private HAProxy that forwards connections to the current PostgreSQL primary.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Child,
};

use crate::{
    programs,
    spawn::{ServerError, guarded, serve},
};

/// Limit of open connections. PostgreSQL accepts 300 of them (`max_connections`).
const MAX_CONNECTIONS: u32 = 2_000;

/// A PostgreSQL server. The REST API of its Patroni reports whether it is the primary.
#[derive(Clone, Debug)]
pub struct Upstream {
    pub name: String,
    pub port: u16,
    pub rest: u16,
}

#[derive(Clone, Debug)]
pub struct Haproxy {
    pub directory: PathBuf,
    pub port: u16,
    /// Port of `/readyz`, `/livez` and `/metrics`.
    pub admin: u16,
    pub upstreams: Vec<Upstream>,
}

/// Returns when `port` accepts connections.
pub(crate) fn start(
    directory: &Path,
    configuration: &str,
    port: u16,
    log: &Path,
) -> Result<Child, ServerError> {
    let file = directory.join("haproxy.cfg");
    let written = fs::create_dir_all(directory).and_then(|()| fs::write(&file, configuration));
    written.map_err(|source| ServerError::File {
        path: file.clone(),
        source,
    })?;
    let mut command = guarded(&programs::haproxy(), None, "TERM");
    command.args(["-db", "-f"]).arg(&file);
    serve(command, "haproxy", port, log)
}

impl Haproxy {
    /// Returns when the proxy accepts connections. `/readyz` responds with 200 when the proxy has
    /// found the primary.
    pub fn start(&self, log: &Path) -> Result<Child, ServerError> {
        let local = "127.0.0.1";
        let configuration = self.configuration(local, |_| local.to_owned(), 1);
        start(&self.directory, &configuration, self.port, log)
    }

    /// The text of `haproxy.cfg`. `host_of` returns the host of an upstream.
    ///
    /// `shutdown-sessions` closes the connections to a former primary, so that connection pools
    /// reconnect to the new one. HAProxy counts every server as up until its first check. Therefore
    /// `/readyz` requires that exactly one is up.
    pub fn configuration(
        &self,
        host: &str,
        host_of: impl Fn(&Upstream) -> String,
        timeout_s: u64,
    ) -> String {
        let Self { port, admin, .. } = self;
        let server = |upstream: &Upstream| {
            let Upstream { name, port, rest } = upstream;
            format!(
                "    server {name} {}:{port} port {rest}\n",
                host_of(upstream)
            )
        };
        let servers: String = self.upstreams.iter().map(server).collect();
        format!(
            "global
    maxconn {MAX_CONNECTIONS}
    log stdout format raw daemon notice
defaults
    mode tcp
    log global
    retries 1
    timeout connect {timeout_s}s
    timeout check {timeout_s}s
    timeout client 1h
    timeout server 1h
listen postgres
    bind {host}:{port}
    option httpchk
    http-check send meth OPTIONS uri /primary
    http-check expect status 200
    default-server check inter 1s fastinter 300ms downinter 500ms rise 1 fall 2 on-marked-down shutdown-sessions
{servers}frontend admin
    mode http
    bind {host}:{admin}
    timeout client 5s
    acl one_primary nbsrv(postgres) eq 1
    monitor-uri /readyz
    monitor fail unless one_primary
    http-request return status 200 if {{ path /livez }}
    http-request use-service prometheus-exporter if {{ path /metrics }}
    http-request return status 404
"
        )
    }
}
