//! Fetches and caches the UCP profiles of assistants' platforms. Their URLs are untrusted.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use anyhow::Context;
use bytes::Bytes;
use http::{Request, Uri, header};
use quick_cache::sync::Cache;
use serde_json::Value;
use storefront_edge_traffic::limits::rate_limit::{Bucket, Buckets, Verdict};
use storefront_tls::PublicClient;
use ucp::{Failure, Platform};

/// A profile with all capabilities and some keys has 5 KB.
const MAX_BYTES: usize = 64 * 1024;
const TIMEOUT: Duration = Duration::from_secs(2);
const MAX_CACHED: usize = 1_000;

/// The protocol's shortest time. So a new key works, and a removed one stops, within a minute.
const CACHE_TTL: Duration = Duration::from_secs(60);

/// A copy serves this long while the platform's server does not answer.
const STALE: Duration = Duration::from_secs(24 * 60 * 60);

/// Ten fetches a second. The merchant's platforms have another ten, which strangers cannot use up.
const FETCHES: Bucket = Bucket {
    every: Duration::from_millis(100),
    burst: 10,
};

#[derive(Clone, Debug, Default, clap::Args)]
pub struct ProfileArgs {
    /// JSON object with the profiles of assistants' platforms by their addresses. The edge uses
    /// these instead of fetching them
    #[arg(long, env = "PLATFORM_PROFILES")]
    pub platform_profiles: Option<PathBuf>,
    /// Fetch no profile of a platform, and serve only those of --platform-profiles
    #[arg(long, env = "FETCH_NO_PROFILES")]
    pub fetch_no_profiles: bool,
}

type Found = Result<Arc<Platform>, Failure>;

#[derive(Clone)]
struct Cached {
    found: Found,
    fetched_at: Instant,
    /// Later than `fetched_at` if the server has not answered since.
    tried_at: Instant,
}

pub struct Profiles {
    listed: BTreeMap<String, Found>,
    may_fetch: bool,
    cache: Cache<String, Cached>,
    /// By whether the merchant knows the platform.
    fetches: Buckets<bool>,
    created: Instant,
    /// It reads the certificates of the system, which most shops never need.
    client: OnceLock<Result<PublicClient, String>>,
}

fn https(address: &str) -> Result<Uri, Failure> {
    let uri = address.parse::<Uri>().ok();
    let has_user = |uri: &Uri| uri.authority().is_none_or(|at| at.as_str().contains('@'));
    uri.filter(|uri| uri.scheme_str() == Some("https") && !has_user(uri))
        .ok_or(Failure::InvalidProfileUrl(
            "The address of a profile begins with https://.",
        ))
}

impl Profiles {
    pub fn open(args: &ProfileArgs) -> anyhow::Result<Self> {
        let mut documents: BTreeMap<String, Value> = BTreeMap::new();
        if let Some(path) = &args.platform_profiles {
            let name = path.display();
            let text = std::fs::read(path).with_context(|| format!("cannot read {name}"))?;
            documents = serde_json::from_slice(&text).with_context(|| {
                format!("{name} must be a JSON object with a profile for each address")
            })?;
        }
        let parsed = |(address, document): (String, Value)| {
            let platform = Platform::parse(document.to_string().as_bytes());
            (address, platform.map(Arc::new))
        };
        Ok(Self {
            listed: documents.into_iter().map(parsed).collect(),
            may_fetch: !args.fetch_no_profiles,
            cache: Cache::new(MAX_CACHED),
            fetches: Buckets::new(MAX_CACHED),
            created: Instant::now(),
            client: OnceLock::new(),
        })
    }

    /// `is_known`: the merchant has entered this platform.
    pub async fn get(&self, address: &str, is_known: bool) -> Found {
        if let Some(listed) = self.listed.get(address) {
            return listed.clone();
        }
        let uri = https(address)?;
        if !self.may_fetch {
            let why = "it serves only the platforms that its operator has listed";
            return Err(Failure::ProfileUnreachable(why.to_owned()));
        }
        self.cached(address, is_known, Instant::now(), self.fetch(uri))
            .await
    }

    /// Follows no redirect, and connects to no private address.
    async fn fetch(&self, uri: Uri) -> Found {
        let client = self
            .client
            .get_or_init(|| PublicClient::only_public(TIMEOUT).map_err(|error| error.to_string()));
        let client = client.clone().map_err(Failure::ProfileUnreachable)?;
        let request = Request::get(uri)
            .header(header::ACCEPT, "application/json")
            .header(header::USER_AGENT, "storefront-edge")
            .body(Bytes::new())
            .map_err(|error| Failure::ProfileUnreachable(error.to_string()))?;
        let answer = client.send_and_peek(request, MAX_BYTES + 1).await;
        // The error would tell strangers which names the private network has.
        let (status, body) = answer.map_err(|error| {
            tracing::debug!(%error, "a platform's profile cannot be fetched");
            let why = "no public server with a valid certificate answered within 2 seconds";
            Failure::ProfileUnreachable(why.to_owned())
        })?;
        if !status.is_success() {
            let why = format!("its server answered {status}");
            return Err(Failure::ProfileUnreachable(why));
        }
        if body.len() > MAX_BYTES {
            let why = "it has more than 64 KiB";
            return Err(Failure::ProfileMalformed(why.to_owned()));
        }
        // A broken connection must not replace a good copy.
        if serde_json::from_slice::<Value>(&body).is_err_and(|error| error.is_eof()) {
            let why = "its server sent only a part of it";
            return Err(Failure::ProfileUnreachable(why.to_owned()));
        }
        Platform::parse(&body).map(Arc::new)
    }

    async fn cached(
        &self,
        address: &str,
        is_known: bool,
        now: Instant,
        fetch: impl Future<Output = Found>,
    ) -> Found {
        let cached = self.cache.get(address);
        if let Some(fresh) = cached.as_ref().filter(|one| now < one.tried_at + CACHE_TTL) {
            return fresh.found.clone();
        }
        let mut usable = cached.filter(|old| old.found.is_ok() && now < old.fetched_at + STALE);
        let since_start = now.saturating_duration_since(self.created);
        if let Verdict::Refused { .. } = self.fetches.take(&is_known, FETCHES, 0, since_start) {
            let detail = "The shop fetches many profiles right now. Repeat the request.";
            return usable.map_or_else(|| Err(Failure::unavailable(detail)), |old| old.found);
        }
        // Other requests use the old copy meanwhile.
        if let Some(old) = &mut usable {
            old.tried_at = now;
            self.cache.insert(address.to_owned(), old.clone());
        }
        let found = fetch.await;
        if let (Err(Failure::ProfileUnreachable(_)), Some(old)) = (&found, usable) {
            return old.found;
        }
        let cached = Cached {
            found: found.clone(),
            fetched_at: now,
            tried_at: now,
        };
        self.cache.insert(address.to_owned(), cached);
        found
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use rustls::{ServerConfig, pki_types::PrivatePkcs8KeyDer};
    use tokio::{
        io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
        net::TcpListener,
    };
    use tokio_rustls::TlsAcceptor;

    use super::*;

    const PROFILE: &str = r#"{"ucp": {"version": "2026-04-08"}}"#;

    fn response_to(request_line: &str) -> String {
        let large = format!("{PROFILE}{}", " ".repeat(MAX_BYTES));
        let (head, length, body) = match request_line.split(' ').nth(1).unwrap() {
            "/profile" => ("200 OK", PROFILE.len(), PROFILE),
            "/cut" => ("200 OK", PROFILE.len(), &PROFILE[..10]),
            "/large" => ("200 OK", large.len(), large.as_str()),
            "/page" => ("200 OK", 6, "<html>"),
            "/moved" => ("302 Found\r\nlocation: /profile", 0, ""),
            _ => ("404 Not Found", 0, ""),
        };
        format!("HTTP/1.1 {head}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}")
    }

    /// Serves HTTPS as `localhost`, and writes its certificate to `ca`. Returns the port.
    async fn platform_server(ca: &Path) -> u16 {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        std::fs::write(ca, made.cert.pem()).unwrap();
        let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
        let provider = storefront_tls::crypto_provider();
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key.into())
            .unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let Ok(mut stream) = acceptor.accept(stream).await else {
                    continue;
                };
                let mut line = String::new();
                BufReader::new(&mut stream)
                    .read_line(&mut line)
                    .await
                    .unwrap();
                // The client hangs up when it has read enough.
                let _ = stream.write_all(response_to(&line).as_bytes()).await;
                let _ = stream.shutdown().await;
            }
        });
        port
    }

    /// An edge connects to no loopback address, so the test gives it a client that does.
    #[tokio::test]
    async fn a_profile_comes_whole_from_a_server_with_the_right_certificate() {
        let folder = tempfile::tempdir().unwrap();
        let ca = folder.path().join("ca.pem");
        let port = platform_server(&ca).await;
        let profiles = Profiles::open(&ProfileArgs::default()).unwrap();
        let client = PublicClient::trusting(Some(&ca), Duration::from_secs(30)).unwrap();
        profiles.client.set(Ok(client)).unwrap();
        for (host, path, expected) in [
            ("localhost", "profile", "found"),
            ("127.0.0.1", "profile", "valid certificate"),
            ("localhost", "moved", "302"),
            ("localhost", "gone", "404"),
            ("localhost", "cut", "only a part"),
            ("localhost", "large", "64 KiB"),
            ("localhost", "page", "not valid"),
        ] {
            let address = format!("https://{host}:{port}/{path}");
            let found = profiles.get(&address, false).await;
            let said = found.map_or_else(|why| why.to_string(), |_| "found".to_owned());
            assert!(said.contains(expected), "{address}: {said}");
        }
    }

    /// What a request at this second gets, if the platform's server is up or not.
    async fn outcome(profiles: &Profiles, address: &str, second: u64, is_up: bool) -> &'static str {
        let fetch = async {
            match is_up {
                true => Platform::parse(PROFILE.as_bytes()).map(Arc::new),
                false => Err(Failure::ProfileUnreachable(String::new())),
            }
        };
        let now = profiles.created + Duration::from_secs(second);
        let found = profiles.cached(address, address == "known", now, fetch);
        found.await.map_or_else(|why| why.kind().0, |_| "found")
    }

    #[tokio::test]
    async fn a_failure_counts_for_a_minute_and_a_copy_for_a_day() {
        let profiles = Profiles::open(&ProfileArgs::default()).unwrap();
        for (second, is_up, expected) in [
            (0, false, "profile_unreachable"),
            (59, true, "profile_unreachable"),
            (60, true, "found"),
            (86_000, false, "found"),
            (86_460, false, "profile_unreachable"),
        ] {
            assert_eq!(outcome(&profiles, "a", second, is_up).await, expected);
        }
    }

    #[tokio::test]
    async fn strangers_cannot_use_up_the_fetches_of_known_platforms() {
        let profiles = Profiles::open(&ProfileArgs::default()).unwrap();
        for stranger in 0..10 {
            let address = stranger.to_string();
            assert_eq!(outcome(&profiles, &address, 5, true).await, "found");
        }
        let refused = outcome(&profiles, "eleventh", 5, true).await;
        assert_eq!(refused, "service_unavailable");
        assert_eq!(outcome(&profiles, "known", 5, true).await, "found");
    }
}
