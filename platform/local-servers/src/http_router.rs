//! Runs a private HAProxy as an HTTP proxy that forwards only to known loopback ports.

use std::{
    path::{Path, PathBuf},
    process::Child,
};

use crate::{haproxy, spawn::ServerError};

#[derive(Clone, Debug)]
pub struct HttpRouter {
    pub directory: PathBuf,
    /// Port of `/readyz`.
    pub admin: u16,
    /// Each port of the proxy, with the port that gets the requests for each `Host`.
    pub routes: Vec<(u16, Vec<(String, u16)>)>,
}

impl HttpRouter {
    pub fn start(&self, log: &Path) -> Result<Child, ServerError> {
        haproxy::start(&self.directory, &self.configuration(), self.admin, log)
    }

    /// Responses may be endless streams, so nothing waits for more bytes.
    fn configuration(&self) -> String {
        let mut text = format!(
            "global
    maxconn 500
defaults
    mode http
    option http-no-delay
    option abortonclose
    http-reuse never
    retries 0
    timeout connect 1s
    timeout client 1m
    timeout server 1m
frontend admin
    bind 127.0.0.1:{}
    http-request return status 200
",
            self.admin
        );
        for (port, hosts) in &self.routes {
            text += &format!("frontend from{port}\n    bind 127.0.0.1:{port}\n");
            for (host, to) in hosts {
                text += &format!("    use_backend to{to} if {{ req.hdr(host) {host} }}\n");
            }
            for (_, to) in hosts {
                text += &format!("backend to{to}\n    server link 127.0.0.1:{to}\n");
            }
        }
        text
    }
}
