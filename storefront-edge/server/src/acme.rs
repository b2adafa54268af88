//! Gets the certificate of the public port from an authority such as Let's Encrypt (ACME, RFC
//! 8555), and renews it.
//!
//! To verify a domain, the authority sends a request to its port 80, and any edge may receive it.
//! The expected response depends only on the account's key. All edges derive this key from the key
//! for guests' tokens, so each of them can respond.

use std::{
    fs::{self, OpenOptions},
    io::Write,
    net::SocketAddr,
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    pin::Pin,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use anyhow::Context;
use axum::body::Body;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode, Uri, header};
use http_body_util::Full;
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, Error, Identifier,
    Key, NewOrder, OrderStatus, RetryPolicy,
};
use p256::{SecretKey, pkcs8::EncodePrivateKey};
use sha2::{Digest, Sha256};
use storefront_service::{jobs::Job, shared_listener};
use storefront_tls::{Connector, HttpClient, PublicTls};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, pem::PemObject};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{Clients, Handler, Peer, Settings, SimpleRequest, serve};

const CHALLENGES: &str = "/.well-known/acme-challenge/";

/// Time limits for a connection to the authority, and for a whole order.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ORDER_TIMEOUT: Duration = Duration::from_secs(300);

/// Let's Encrypt allows five failures of an account in an hour, and up to five edges share the
/// account.
const RETRY_PAUSE: Duration = Duration::from_secs(60 * 60);

/// The system clock may change, so the edge checks the certificate at least this often.
const CHECK_INTERVAL: Duration = Duration::from_secs(60 * 60);

/// Connections to port 80. Browsers use it only for the first request.
const MAX_CONNECTIONS: usize = 10_000;

#[derive(Clone, Debug, clap::Args)]
pub struct AcmeArgs {
    /// Domains of the shop, separated by commas. The edge gets a certificate for them from
    /// --acme-url, and renews it. By using this option, you agree to the terms of the authority
    #[arg(
        long,
        env = "ACME_DOMAINS",
        value_delimiter = ',',
        requires = "acme_folder",
        conflicts_with = "tls_cert"
    )]
    pub acme_domains: Vec<String>,
    /// Folder for the certificate and its private key. Keep it over restarts, because authorities
    /// limit the number of certificates
    #[arg(long, env = "ACME_FOLDER")]
    pub acme_folder: Option<PathBuf>,
    /// Directory URL of the certificate authority
    #[arg(
        long,
        env = "ACME_URL",
        default_value = "https://acme-v02.api.letsencrypt.org/directory"
    )]
    pub acme_url: String,
    /// CA certificates (PEM) for connections to the authority; default: those of the operating
    /// system
    #[arg(long, env = "ACME_CA")]
    pub acme_ca: Option<PathBuf>,
    /// Address for plaintext HTTP. The edge answers the authority there, and redirects browsers to
    /// HTTPS
    #[arg(long, env = "ACME_LISTEN", default_value = "0.0.0.0:80")]
    pub acme_listen: SocketAddr,
}

pub struct Acme {
    args: AcmeArgs,
    account_key: SecretKey,
    thumbprint: String,
    /// Contains the private key and the certificates.
    pub file: PathBuf,
}

/// The thumbprint of the account's public key (RFC 7638).
fn thumbprint(key: &SecretKey) -> String {
    let point = key.public_key().to_sec1_bytes();
    let coordinate =
        |from: usize| BASE64_URL_SAFE_NO_PAD.encode(point.get(from..from + 32).unwrap_or_default());
    let json = format!(
        r#"{{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}}"#,
        coordinate(1),
        coordinate(33)
    );
    BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(json))
}

/// Replaces the file as a whole, so that key and certificate always belong together.
fn store(file: &Path, pem: &str) -> std::io::Result<()> {
    let new = file.with_extension("new");
    let mut options = OpenOptions::new();
    options
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&new)?
        .write_all(pem.as_bytes())?;
    fs::rename(new, file)
}

impl Acme {
    /// Returns `None` if the command line has no domains. Without a certificate, the edge begins
    /// with an expired one.
    pub fn open(args: &AcmeArgs, guest_key: &Path) -> anyhow::Result<Option<Arc<Self>>> {
        let Some(folder) = args
            .acme_folder
            .as_ref()
            .filter(|_| !args.acme_domains.is_empty())
        else {
            return Ok(None);
        };
        let secret = fs::read(guest_key).with_context(|| guest_key.display().to_string())?;
        let seed = blake3::derive_key("storefront-edge 2026 key of the ACME account", &secret);
        let account_key = SecretKey::from_slice(&seed)
            .context("cannot derive a key for the certificate authority")?;
        fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
        let file = folder.join(format!("{}.pem", args.acme_domains.join("+")));
        if PublicTls::open(&file, &file).is_err() {
            let mut params = rcgen::CertificateParams::new(args.acme_domains.clone())?;
            params.not_after = rcgen::date_time_ymd(2000, 1, 1);
            // The default, P-384, makes each handshake many times as slow.
            let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
            store(
                &file,
                &(key.serialize_pem() + &params.self_signed(&key)?.pem()),
            )
            .with_context(|| file.display().to_string())?;
        }
        Ok(Some(Arc::new(Self {
            args: args.clone(),
            thumbprint: thumbprint(&account_key),
            account_key,
            file,
        })))
    }

    /// Returns the time until a third of the certificate's validity is left.
    fn time_to_renewal(&self) -> Duration {
        let due_s = || {
            let certificate = CertificateDer::from_pem_file(&self.file).ok()?;
            let (_, parsed) = x509_parser::parse_x509_certificate(&certificate).ok()?;
            let from = parsed.validity().not_before.timestamp();
            let until = parsed.validity().not_after.timestamp();
            u64::try_from(until - (until - from) / 3).ok()
        };
        let now = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        Duration::from_secs(due_s().unwrap_or_default()).saturating_sub(now)
    }

    /// Renews the certificate whenever it is due. Never ends. The server loads the new file by
    /// itself.
    pub async fn renew(self: Arc<Self>, job: Job) {
        loop {
            let pause = self.time_to_renewal();
            if !pause.is_zero() {
                job.succeeded();
                job.pause(pause.min(CHECK_INTERVAL)).await;
                continue;
            }
            let ordered = tokio::time::timeout(ORDER_TIMEOUT, self.order()).await;
            match ordered
                .unwrap_or_else(|_| Err(anyhow::anyhow!("no certificate within {ORDER_TIMEOUT:?}")))
            {
                Ok(()) => {
                    tracing::info!(domains = ?self.args.acme_domains, "got a new certificate")
                }
                Err(error) => {
                    job.failed(error);
                    job.pause(RETRY_PAUSE).await;
                }
            }
        }
    }

    async fn order(&self) -> anyhow::Result<()> {
        let connector = Connector::public(self.args.acme_ca.as_deref())?.within(CONNECT_TIMEOUT);
        let key = PrivatePkcs8KeyDer::from(self.account_key.to_pkcs8_der()?.as_bytes().to_vec());
        let key = (Key::from_pkcs8_der(key.clone_key())?, key.into());
        let account = Account::builder_with_http(Box::new(Client(HttpClient::new(connector))));
        let (account, _) = account
            .create_from_key(key, self.args.acme_url.clone())
            .await?;
        let identifiers: Vec<Identifier> = self
            .args
            .acme_domains
            .iter()
            .cloned()
            .map(Identifier::Dns)
            .collect();
        let mut order = account.new_order(&NewOrder::new(&identifiers)).await?;
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status != AuthorizationStatus::Valid {
                let challenge = authorization.challenge(ChallengeType::Http01);
                challenge
                    .context("the authority does not support HTTP-01")?
                    .set_ready()
                    .await?;
            }
        }
        let status = order
            .poll_ready(&RetryPolicy::default().timeout(ORDER_TIMEOUT))
            .await?;
        anyhow::ensure!(
            status == OrderStatus::Ready,
            "the authority could not verify the domains"
        );
        let key = order.finalize().await?;
        let chain = order
            .poll_certificate(&RetryPolicy::default().timeout(ORDER_TIMEOUT))
            .await?;
        Ok(store(&self.file, &(key + &chain))?)
    }

    /// Serves port 80 until `shutdown`.
    pub fn serve_plaintext(
        self: Arc<Self>,
        clients: Arc<Clients>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<impl Future<Output = anyhow::Result<()>>> {
        let address = self.args.acme_listen;
        let listener = shared_listener(address)
            .with_context(|| format!("cannot listen on {address}; choose another --acme-listen"))?;
        let settings = Settings {
            name: "http",
            threads: 1,
            max_connections: MAX_CONNECTIONS,
            clients,
            stall_limit: CONNECT_TIMEOUT,
            work: TaskTracker::new(),
            tls: None,
        };
        Ok(serve(
            settings,
            listener,
            move || Plaintext(self.clone()),
            shutdown,
        ))
    }

    /// Proves that the edge serves the domain, or redirects to HTTPS.
    fn respond(&self, uri: &Uri, headers: &HeaderMap) -> Response<Full<Bytes>> {
        if let Some(token) = uri.path().strip_prefix(CHALLENGES) {
            return Response::new(Full::from(format!("{token}.{}", self.thumbprint)));
        }
        let host = headers
            .get(header::HOST)
            .and_then(|host| host.to_str().ok())
            .unwrap_or_default();
        let host = host.split(':').next().unwrap_or_default();
        let domains = &self.args.acme_domains;
        let domain = domains
            .iter()
            .find(|domain| domain.eq_ignore_ascii_case(host))
            .or(domains.first());
        let target = uri.path_and_query().map_or("/", |target| target.as_str());
        let location = format!("https://{}{target}", domain.map_or("", String::as_str));
        let mut response = Response::new(Full::default());
        *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
        response.headers_mut().insert(
            header::LOCATION,
            HeaderValue::try_from(location).unwrap_or(HeaderValue::from_static("/")),
        );
        response
    }
}

/// Responds on port 80.
struct Plaintext(Arc<Acme>);

impl Handler for Plaintext {
    type Body = Full<Bytes>;

    fn write_cached(&self, _: &SimpleRequest<'_>, _: &mut Vec<u8>) -> Option<Bytes> {
        None
    }

    fn cached<B>(&self, request: &Request<B>) -> Option<Response<Full<Bytes>>> {
        Some(self.0.respond(request.uri(), request.headers()))
    }

    async fn handle(&self, request: Request<Body>, _: Peer) -> Response<Full<Bytes>> {
        self.0.respond(request.uri(), request.headers())
    }
}

/// Connects to the authority.
struct Client(HttpClient<BodyWrapper<Bytes>>);

impl instant_acme::HttpClient for Client {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let http = self.0.clone();
        Box::pin(async move {
            http.send(request)
                .await
                .map(BytesResponse::from)
                .map_err(|error| Error::Other(error.into()))
        })
    }
}
