//! A private instance of Debian's nginx, configured as a cache.

use std::{fs, path::Path};

use anyhow::Context;
use local_servers::{Packaged, free_port, guarded};

use super::{
    origin::Origin,
    server::{Certificate, Server, private_directory},
};

pub(super) const PACKAGE: Packaged = Packaged {
    program: "/usr/sbin/nginx",
    name: "nginx",
    package: "nginx",
};

/// How nginx sends responses. Which mode is the fastest for plaintext depends on the size of the
/// object.
pub(super) enum Mode<'a> {
    Sendfile,
    NoSendfile,
    /// HTTP/2 over TLS 1.3.
    Tls(&'a Certificate),
}

/// A configuration for speed: one worker for each processor with its own listening socket,
/// persistent connections, no access log, open files kept in memory, and the cache on a file system
/// in memory, if there is one.
fn configuration(
    port: u16,
    origin: &str,
    directory: &Path,
    workers: usize,
    mode: &Mode<'_>,
) -> String {
    let sendfile = if matches!(mode, Mode::NoSendfile) {
        "off"
    } else {
        "on"
    };
    let (options, tls) = match mode {
        Mode::Tls(Certificate { cert, key, .. }) => {
            let files = format!(
                "ssl_certificate {};\n    ssl_certificate_key {};\n",
                cert.display(),
                key.display()
            );
            (
                " ssl http2",
                format!("    ssl_protocols TLSv1.3;\n    {files}"),
            )
        }
        _ => ("", String::new()),
    };
    let directory = directory.display();
    // The private directory belongs to the current user, so workers of another user could not write
    // to it.
    let user = if rustix::process::geteuid().is_root() {
        "user root;\n"
    } else {
        ""
    };
    format!(
        "{user}daemon off;\nworker_processes {workers};\nworker_cpu_affinity auto;\nworker_rlimit_nofile 65536;\n\
         pid {directory}/pid;\nerror_log {directory}/log warn;\n\
         events {{\n  worker_connections 16384;\n  multi_accept on;\n}}\n\
         http {{\n  access_log off;\n  sendfile {sendfile};\n  tcp_nopush on;\n  tcp_nodelay on;\n  server_tokens off;\n\
         \x20 keepalive_timeout 600s;\n  keepalive_requests 1000000000;\n\
         \x20 open_file_cache max=100000 inactive=600s;\n  open_file_cache_valid 600s;\n  open_file_cache_min_uses 1;\n\
         \x20 client_body_temp_path {directory}/body;\n  proxy_temp_path {directory}/proxy;\n  fastcgi_temp_path {directory}/fastcgi;\n\
         \x20 uwsgi_temp_path {directory}/uwsgi;\n  scgi_temp_path {directory}/scgi;\n\
         \x20 proxy_cache_path {directory}/cache levels=1:2 keys_zone=all:64m max_size=512m inactive=1h use_temp_path=off;\n\
         \x20 upstream origin {{\n    server {origin};\n    keepalive 64;\n  }}\n\
         \x20 server {{\n    listen 127.0.0.1:{port} reuseport backlog=4096{options};\n{tls}    location / {{\n      proxy_pass http://origin;\n\
         \x20     proxy_http_version 1.1;\n      proxy_set_header Connection \"\";\n      proxy_cache all;\n      proxy_cache_lock on;\n\
         \x20     add_header X-Cache $upstream_cache_status;\n    }}\n  }}\n}}\n"
    )
}

pub(super) fn start(origin: Origin, otherwise: &Path, mode: Mode<'_>) -> anyhow::Result<Server> {
    let system = if matches!(mode, Mode::NoSendfile) {
        "nginx-no-sendfile"
    } else {
        "nginx"
    };
    let port = free_port()?;
    let directory = private_directory(system, otherwise)?;
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    let file = directory.join("nginx.conf");
    let text = configuration(
        port,
        &origin.address().to_string(),
        &directory,
        workers,
        &mode,
    );
    fs::write(&file, text).with_context(|| file.display().to_string())?;
    let mut command = guarded(Path::new(PACKAGE.program), None, "TERM");
    command
        .arg("-p")
        .arg(&directory)
        .arg("-c")
        .arg(&file)
        .arg("-e")
        .arg(directory.join("log"));
    Server::start(system, command, port, Some(origin), directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uses_only_the_private_directory_and_the_loopback_interface() {
        let text = configuration(
            12345,
            "127.0.0.1:23456",
            Path::new("/private"),
            2,
            &Mode::Sendfile,
        );
        assert!(
            text.contains("listen 127.0.0.1:12345 reuseport")
                && text.contains("server 127.0.0.1:23456;"),
            "{text}"
        );
        assert!(
            text.contains("worker_processes 2;")
                && text.contains("access_log off;")
                && text.contains("proxy_cache all;")
        );
        let paths = text.lines().filter(|line| {
            line.contains("_path ") || line.starts_with("pid") || line.starts_with("error_log")
        });
        assert_eq!(
            paths
                .map(|line| assert!(line.contains(" /private/"), "{line}"))
                .count(),
            8
        );
        assert_eq!(text.matches('{').count(), text.matches('}').count());
    }
}
