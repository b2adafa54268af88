//! A measured cache: a process with a private directory, a free port and its own origin.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Child, Command},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use local_servers::serve;
use rustix::{
    fs::{StatVfsMountFlags, statvfs},
    process::{Pid, Signal, kill_process},
};
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::origin::Origin;

/// Time limit for a process to stop after SIGTERM, including its children.
const STOP_LIMIT: Duration = Duration::from_secs(5);

/// A certificate with an ECDSA key, as most shops have.
pub(super) struct Certificate {
    pub(super) cert: PathBuf,
    pub(super) key: PathBuf,
    pub(super) der: CertificateDer<'static>,
}

impl Certificate {
    pub(super) fn new(name: &str, directory: &Path) -> anyhow::Result<Self> {
        let signing_key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let cert = rcgen::CertificateParams::new([name.to_owned()])?.self_signed(&signing_key)?;
        let made = rcgen::CertifiedKey { cert, signing_key };
        let cert = directory.join("cert.pem");
        let key = directory.join("key.pem");
        fs::write(&cert, made.cert.pem())?;
        fs::write(&key, made.signing_key.serialize_pem())?;
        Ok(Self {
            cert,
            key,
            der: made.cert.der().clone(),
        })
    }
}

/// A running cache. Drop stops the process and its origin, and deletes the files.
#[derive(Debug)]
pub(super) struct Server {
    pub(super) system: &'static str,
    pub(super) address: String,
    origin: Option<Origin>,
    child: Child,
    directory: PathBuf,
}

impl Server {
    /// Starts `command`, and waits until it accepts connections on `port`.
    pub(super) fn start(
        system: &'static str,
        command: Command,
        port: u16,
        origin: Option<Origin>,
        directory: PathBuf,
    ) -> anyhow::Result<Self> {
        let log = directory.join("log");
        let child = serve(command, system, port, &log).map_err(|error| {
            let said = end_of_log(&log);
            // Delete the directory now: files in memory would remain until the next boot.
            let _ = fs::remove_dir_all(&directory);
            anyhow::anyhow!("{error}; the end of its log: {said}")
        })?;
        Ok(Self {
            system,
            address: format!("127.0.0.1:{port}"),
            origin,
            child,
            directory,
        })
    }

    /// Number of requests that reached its origin.
    pub(super) fn asked(&self) -> u64 {
        self.origin.as_ref().map_or(0, Origin::asked)
    }

    pub(super) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(super) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Requests `path` until the response comes from the cache. Fails if that does not happen.
    pub(super) async fn fill(&self, path: &str) -> anyhow::Result<()> {
        let http = reqwest::Client::new();
        let url = self.url(path);
        let began = Instant::now();
        let mut kept = 0;
        while kept < FILLS {
            let answer = http.get(&url).send().await?;
            let status = answer.status();
            let headers = answer.headers().clone();
            answer.bytes().await?;
            // On a busy machine, an edge may reject requests for a moment.
            if matches!(status.as_u16(), 429 | 503) && began.elapsed() < FILL_LIMIT {
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
            ensure!(
                status == reqwest::StatusCode::OK,
                "{} answers {url} with {status}; the end of its log: {}",
                self.system,
                self.log()
            );
            if is_hit(&headers) {
                return Ok(());
            }
            kept += 1;
        }
        anyhow::bail!(
            "{} does not cache {url}; the end of its log: {}",
            self.system,
            self.log()
        )
    }

    #[cfg(test)]
    pub(super) fn directory(&self) -> &Path {
        &self.directory
    }

    /// The last lines of its log. Drop deletes the log itself.
    fn log(&self) -> String {
        end_of_log(&self.directory.join("log"))
    }
}

fn end_of_log(log: &Path) -> String {
    let said = fs::read_to_string(log).unwrap_or_default();
    let last: Vec<&str> = said.lines().rev().take(5).collect();
    last.into_iter().rev().collect::<Vec<_>>().join(" / ")
}

/// Time limit for retries after 429 or 503.
const FILL_LIMIT: Duration = Duration::from_secs(10);

/// Limit for requests until a response comes from the cache. Some caches have a separate part for
/// each processor, and each needs one request.
const FILLS: usize = 64;

/// True if the response came from the cache, according to `Cache-Status` (RFC 9211), nginx's
/// `X-Cache`, two ids in `X-Varnish`, or an `Age`.
pub(super) fn is_hit(headers: &reqwest::header::HeaderMap) -> bool {
    let of = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(status) = of("cache-status") {
        return status.split(';').any(|part| part.trim() == "hit");
    }
    if let Some(ids) = of("x-varnish") {
        return ids.split(' ').count() == 2;
    }
    of("x-cache").map_or(of("age").is_some(), |said| said.eq_ignore_ascii_case("hit"))
}

impl Drop for Server {
    fn drop(&mut self) {
        // Ignore errors: the process may have ended. nginx and Varnish stop their children when
        // they get SIGTERM.
        if let Some(pid) = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw) {
            let _ = kill_process(pid, Signal::TERM);
        }
        let began = Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) && began.elapsed() < STOP_LIMIT {
            thread::sleep(Duration::from_millis(10));
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = fs::remove_dir_all(&self.directory);
    }
}

/// Creates a private directory in memory, or below `otherwise` if no program can run there. Varnish
/// compiles its configuration into a program.
pub(super) fn private_directory(system: &str, otherwise: &Path) -> anyhow::Result<PathBuf> {
    let memory = Path::new("/dev/shm");
    let usable =
        statvfs(memory).is_ok_and(|found| !found.f_flag.contains(StatVfsMountFlags::NOEXEC));
    let directory = if usable {
        memory.join(format!("storefront-bench-{}-{system}", std::process::id()))
    } else {
        otherwise.join(system)
    };
    fs::create_dir_all(&directory).with_context(|| directory.display().to_string())?;
    Ok(directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognises_the_hits_of_each_cache() {
        let said = |name: &'static str, value: &'static str| {
            is_hit(
                &[(name, value)]
                    .into_iter()
                    .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()))
                    .collect(),
            )
        };
        assert!(
            said("cache-status", "edge; hit; ttl=5")
                && !said("cache-status", "edge; fwd=uri-miss; stored")
        );
        assert!(said("x-varnish", "32770 3") && !said("x-varnish", "32770"));
        assert!(said("x-cache", "HIT") && !said("x-cache", "MISS"));
        assert!(said("age", "1") && !said("content-type", "text/plain"));
    }
}
